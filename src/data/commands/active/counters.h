// BCOUNTER: escrow counters (crdt/types/bounded_counter.h). Each is a hidden key. Otherwise a DEL
// could take one region's sales, and another's gift to it would count again.
#pragma once

#include "commands/workspace.h"
#include "model/journal.h"

namespace distkv::commands {

// Takes the counter's next step for no client. Once it is at rest, it leaves EscrowState::open.
Result<void> tend_counter(Workspace& keys, OpenKey& key);

// Answers the frozen units of a dropped region, and releases them if they are at most `agreed`. It
// needs feature level 2, and works only in the keyspace's region with the least id.
model::Op release_frozen(ByteView name, model::RegionId region, std::int64_t agreed);
[[nodiscard]] bool releases_frozen(const model::Op& op);
Result<std::int64_t> frozen_units_in(const model::OpReply& reply);

// For copies (copies/pieces.h), in any mode. The second grants what is missing.
Result<void> copy_counter(Workspace& keys, const OpenKey& key, model::Change& into);
Result<void> fill_counter(Workspace& keys, OpenKey& key, const model::Change& from);

}  // namespace distkv::commands
