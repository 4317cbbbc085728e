// Begins a group anew from a given state, while no host runs on the disk.
#pragma once

#include "multiraft/host.h"

namespace distkv::multiraft {

// The replica forgets its log and its promises, and starts from what `machine` holds now. All
// members must be given the same state, and must never hear the former group again. After an error
// or a crash this must be repeated before a host opens the log.
Task<Result<void>> refound(World& world, GroupSpec spec, Machine& machine);

}  // namespace distkv::multiraft
