// BCOUNTER: escrow counters (crdt/types/bounded_counter.h). Each is a hidden key, so that clients
// cannot delete it. A DEL could erase one region's sales while the rights that another region gave
// it survive, and those units would be sold twice.
#pragma once

#include "commands/workspace.h"
#include "model/journal.h"

namespace distkv::commands {

// Does the counter's background work, such as passing rights to a region that asks for them. When
// nothing is left to do, the counter is removed from EscrowState::open.
Result<void> tend_counter(Workspace& keys, OpenKey& key);

// Returns the operation that reports the frozen units of a dropped region, and releases them if
// they are at most `agreed`. It needs feature level 2, and runs only in the keyspace's region with
// the lowest id.
model::Op release_frozen(ByteView name, model::RegionId region, std::int64_t agreed);
[[nodiscard]] bool releases_frozen(const model::Op& op);
Result<std::int64_t> frozen_units_in(const model::OpReply& reply);

// These two read and write a counter for backups (copies/pieces.h), in any mode. fill_counter()
// grants only the units that are missing, so it can be repeated.
Result<void> copy_counter(Workspace& keys, const OpenKey& key, model::Change& into);
Result<void> fill_counter(Workspace& keys, OpenKey& key, const model::Change& from);

}  // namespace distkv::commands
