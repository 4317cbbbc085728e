// What the operating system says about this process.
#pragma once

#include <optional>

#include "service/service.h"

namespace distkv::cli {

std::optional<service::ProcessFacts> ask_process();

}  // namespace distkv::cli
