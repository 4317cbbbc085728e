// Checks that a request has come to the right group. kRedirect: the sender's copy of the directory
// is out of date, or this group's state is. kRetry: the group cannot serve the request yet.
#pragma once

#include "model/request.h"
#include "partition/state/group_state.h"
#include "partition/state/reigns.h"

namespace distkv::partition {

Result<void> check_route(const GroupState& state, const model::Request& request);
Result<void> check_route(const GroupState& state, KeyspaceId keyspace,
                         std::uint64_t policy_version);
Result<void> check_access(const GroupState& state, const model::Request& request);
Result<void> check_slot(const GroupState& state, SlotId slot);
// kInvalid: the key belongs to the parent or to a child of the keyspace (model/prefixes.h).
Result<void> check_prefix(const GroupState& state, ByteView key);
// Whether the request must obey that. Upkeep removes expired keys that a parent has from before.
[[nodiscard]] inline bool obeys_prefixes(const GroupState& state, const model::Request& request) {
    return state.prefixes.is_set() && (request.id.sequence != 0 || !request.writes());
}
// Whether the operation may name its key only to reach the slot of a hidden one.
[[nodiscard]] bool has_key_for_slot(const model::Op& op);

// Fails if a home after that epoch has the branch's data now (model::Request::epoch).
Result<void> check_reign(const Reigns& reigns, std::uint64_t epoch);

// Fails unless the group is the home, and not sealed for another branch to take over.
Result<void> check_takes_writes(const GroupState& state);

}  // namespace distkv::partition
