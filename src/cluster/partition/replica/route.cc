#include "partition/replica/route.h"

#include "commands/coordination/sagas.h"
#include "commands/copies/fill.h"
#include "commands/table.h"
#include "consistency/need.h"

namespace distkv::partition {

using model::Request;

Result<void> check_route(const GroupState& state, KeyspaceId keyspace,
                         std::uint64_t policy_version) {
    if (!state.is_decided()) {
        return fail(Errc::kRetry, "the partition is not configured yet");
    }
    if (state.keyspace != keyspace) {
        return fail(Errc::kRedirect, "the group holds keyspace " + to_string(state.keyspace));
    }
    if (state.policy_version != policy_version) {
        return fail(Errc::kRedirect, "the policy has version {}, not {}", state.policy_version,
                    policy_version);
    }
    return {};
}

Result<void> check_reign(const Reigns& reigns, std::uint64_t epoch) {
    if (epoch > 0 && epoch < reigns.last().epoch) {
        return fail(Errc::kRetry,
                    "the partition has a new home, and this node's copy of the cluster's "
                    "metadata is out of date");
    }
    return {};
}

Result<void> check_takes_writes(const GroupState& state) {
    if (!state.is_home()) {
        return fail(Errc::kRedirect, "the group follows group " + to_string(state.follows));
    }
    if (state.sealed && !MUTANT(partition_ignores_the_seal)) {
        return fail(Errc::kRetry, "the home of the partition is moving, or its mode is changing");
    }
    return {};
}

// A request without an id is upkeep. No client's FLUSHDB reaches a closed keyspace.
Result<void> check_access(const GroupState& state, const Request& request) {
    const bool fills = !request.ops.empty() && std::ranges::all_of(request.ops, commands::is_fill);
    if (state.access == model::Access::kReadWrite) {
        return fills
                   ? fail(Errc::kInvalid, "the keyspace is open to writers, so it cannot be filled")
                   : Result<void>();
    }
    if (fills || request.id.sequence == 0 ||
        (request.clears && state.access == model::Access::kClosed)) {
        return {};
    }
    return fail(Errc::kInvalid,
                "READONLY the keyspace takes no writes until it has access=readwrite");
}

Result<void> check_slot(const GroupState& state, SlotId slot) {
    return state.holds(slot)
               ? Result<void>()
               : fail(Errc::kRedirect, "slot " + to_string(slot) + " is not in this group");
}

Result<void> check_prefix(const GroupState& state, ByteView key) {
    return state.prefixes.is_set() && !MUTANT(partition_takes_ceded_keys)
               ? state.prefixes.check(key)
               : Result<void>();
}

bool has_key_for_slot(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    if (call == nullptr) {
        return false;
    }
    const commands::Command* const row = commands::row_for(call->words);
    return row != nullptr && (row->flags & commands::flag::kHidden) != 0;
}

Result<void> check_route(const GroupState& state, const Request& request) {
    TRY(check_route(state, request.context.keyspace, request.policy_version));
    if (request.writes() || consistency::need_of(request.context).needs_home()) {
        TRY(check_takes_writes(state));
    }
    if (obeys_prefixes(state, request)) {
        for (const model::Op& op : request.ops) {
            if (model::is_wide(op) || !has_key_for_slot(op)) {  // An evaluation checks the others.
                for (const ByteView key : commands::keys_named_by(op)) {
                    TRY(check_prefix(state, key));
                }
                for (const Bytes& key : commands::keys_of_saga_steps(op)) {
                    TRY(check_prefix(state, key));
                }
            }
        }
    }
    const std::optional<SlotId> slot = request.slot();
    return slot ? check_slot(state, *slot) : Result<void>();
}

}  // namespace distkv::partition
