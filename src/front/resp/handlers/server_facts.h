// What this node says about itself.
#pragma once

#include "base/bytes.h"

namespace distkv::gateway {

// The version of Redis whose commands are served. Clients decide by it what they may ask.
inline constexpr base::ByteView kRedisVersion = "7.2.0";

}  // namespace distkv::gateway
