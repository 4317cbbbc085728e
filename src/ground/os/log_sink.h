// Log lines go to the standard error stream, each prefixed with the time and the reactor.
//
//     2026-11-20T10:15:00.123456Z 7.0 info became_leader group=7 term=42
#pragma once

#include "base/log.h"
#include "world/network.h"

namespace distkv::os {

// Puts the machine's wall clock and `who` before each line and passes it on to `lines`.
base::Log::Sink stamped_sink(const world::Address& who, base::Log::Sink lines);

}  // namespace distkv::os
