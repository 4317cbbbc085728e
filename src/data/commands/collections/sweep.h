// Frees the space of deleted collections. Deleting a key writes one cell that hides all its
// elements. A sweep then removes them along the old index: a small collection at once, a large one
// in further requests (model::Reap). The key's *debris* cell names the nodes that are left.
//
// In an active keyspace a sweep removes no element. It moves those that the deletion has not seen
// to the new index, and absorbs amounts if the deletion was made here.
//
//     byte    version, 1
//     varint  the last number that was given to a node; a new index goes on from it
//     of each node: byte type of its collection, varint number
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

// `deleted` names the trees of the collection that was just deleted, if any. `bytes` is what the
// request has swept so far; the sweep stops when that reaches a limit.
Result<void> sweep(Workspace& keys, OpenKey& key, std::span<const crdt::Type> deleted,
                   std::size_t& bytes);

// Removes expired fields of a hash, within the same limit.
Result<void> sweep_expired_fields(Workspace& keys, OpenKey& key, std::size_t& bytes);

// Removes the element if it belongs to a deleted collection.
Result<void> sweep_element(Workspace& keys, OpenKey& key, Part& part);

Result<std::uint64_t> last_number_of_debris(const OpenKey& key);

}  // namespace distkv::commands
