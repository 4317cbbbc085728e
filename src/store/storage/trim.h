// Collection as part of the write, for keys whose past may not be read: the versions that a change
// supersedes are removed in the same batch. A key that is written a million times takes one row,
// and a removed key takes none.
//
// The evaluator calls this, because only it has the key loaded; replicas apply the result.
#pragma once

#include "crdt/key_state.h"
#include "model/version_vector.h"
#include "storage/change_set.h"

namespace distkv::storage {

// Merges the effects into the loaded state of a key. Afterwards `effects` has the cells that the
// store must get: those that are not new there are left out.
void merge_effects(crdt::KeyState& state, crdt::Effects& effects);

// Does the same, and returns the versions that the effects replaced and the cells that no longer
// show anything; those also leave `state`. `settled` is as in crdt::garbage(). It must cover the
// state and the effects, so this is for keys that only one region writes.
std::vector<RowName> merge_and_trim(crdt::KeyState& state, crdt::Effects& effects,
                                    const model::VersionVector& settled);

}  // namespace distkv::storage
