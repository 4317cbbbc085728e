// The file `recovery` holds a CRC-32C (4 bytes), then the last recovery that the node has taken.
//
//     save_recovery() ──► the node ends ──► finish_recovery(): new directory, then new identity
//
// It is pending while the identity names the former cluster, so a crash only repeats the work. The
// file stays, because other survivors may still need the same recovery.
#pragma once

#include "node/joining/identity.h"
#include "node/recovery/recovery.h"

namespace distkv::node {

Task<Result<void>> save_recovery(World& world, Recovery recovery);
Task<Result<std::optional<Recovery>>> load_recovery(World& world);

// Call it at each start of a member, before run(). Returns the identity to run with.
Task<Result<Identity>> finish_recovery(World& world, Identity identity);

}  // namespace distkv::node
