// Runs a request in a workspace. This is the only loop over operations: writes, reads, reads of the
// past, transactions and the level `none` all come here, and differ only in their Source.
//
// The loop goes on after an operation has missed something, so that all that is missing is brought
// in together. Otherwise a request for 1,000 cold keys would take 1,000 attempts. So a caller must
// ask Source::is_complete() before it believes the reply, or an error.
#pragma once

#include "commands/workspace.h"
#include "model/request.h"

namespace distkv::commands {

// Checks the watched keys, and then adds an answer for each operation to the reply. The request of
// a pipeline may end early. After an error the workspace must be thrown away. Give all attempts of
// a request the same seed: otherwise each draws other elements, and finds those missing from memory
// in turn.
Result<void> evaluate(Workspace& keys, const model::Request& request, std::uint64_t seed,
                      model::Reply& reply);

// Runs the operations alone. Each has a seed of its own, counted from `first_seed`, so it makes the
// same choices whether it runs alone or with the others.
Result<void> evaluate(Workspace& keys, std::span<const model::Op> ops, std::uint64_t first_seed,
                      model::Reply& reply);

}  // namespace distkv::commands
