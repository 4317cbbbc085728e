// The software's version, as reported to people, clients and metrics.
#pragma once

#include "base/prelude.h"

namespace distkv::base {

inline constexpr std::string_view kVersion = "1.1.0";

}  // namespace distkv::base
