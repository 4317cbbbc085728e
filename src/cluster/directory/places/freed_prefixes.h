// A dropped child takes the past of its prefix along. A shared setting notes when that was, so that
// coordinator/execute.cc can refuse to read an earlier moment in the parent:
//
//     freed-prefix:<id of the parent>:<prefix>    the stamp of the drop, as text
#pragma once

#include "base/prelude.h"

namespace distkv::directory {

inline constexpr std::string_view kFreedPrefix = "freed-prefix:";

}  // namespace distkv::directory
