// Reads of one key over HTTP, at the level that the context says.
#pragma once

#include <vector>

#include "gateway/service.h"

namespace distkv::gateway {

// All answers are of one moment. The service must outlive the task.
world::Task<base::Result<model::Reply>> http_read(Service& service, model::Context context,
                                                  std::vector<model::Op> ops);

}  // namespace distkv::gateway
