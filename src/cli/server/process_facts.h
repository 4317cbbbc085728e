// What the operating system says about this process.
#pragma once

#include <optional>

#include "gateway/service.h"

namespace distkv::cli {

std::optional<gateway::ProcessFacts> ask_process();

}  // namespace distkv::cli
