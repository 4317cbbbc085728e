// Reads of one key over HTTP, at the level that the context says.
#pragma once

#include "http/problem.h"
#include "service/service.h"

namespace distkv::http {

// All answers are of one moment. The service must outlive the task.
Task<Result<model::Reply>> http_read(service::Service& service, model::Context context,
                                     std::vector<model::Op> ops);

// The answer for a key that exists, if its model::Get has failed.
HttpReply no_single_string(const model::KeyInfo& info, const model::OpReply& got);

}  // namespace distkv::http
