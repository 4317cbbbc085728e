// How a partition is halved while it serves (decision 75).
//
// A split is like the move of a home, except that the old home stays too. Each branch first gets a
// *twin*: a new group on the same nodes, which copies the whole partition and then follows the
// home. When all of them have the home's whole log, each branch has an equal beside it. The old
// groups keep the lower slots, the twins become a partition with the upper ones, and each group
// removes the rows of the other half.
//
//                    BeginSplit                    Split
//     one partition ────────────► it has twins ───────────► two partitions, in a new epoch
//           ▲                          │
//           └──────────────────────────┘
//            GiveUpSplit, or anything else that changes its epoch, its policy or its regions
//
// Until Split, a twin serves no client and protects no write, so it can be dropped at any time.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

[[nodiscard]] constexpr std::uint64_t width_of(model::SlotRange slots) {
    return slots.until.value - slots.from.value;
}
[[nodiscard]] constexpr model::SlotRange upper_half(model::SlotRange slots) {
    return {{slots.from.value + (width_of(slots) / 2)}, slots.until};
}

// Returns how many partitions a sharded keyspace has at least: one for each reactor of the largest
// region, as a power of two from 2 to 64.
[[nodiscard]] std::uint64_t partitions_for_machines(const State& state);

// Returns why the home's partition should split; kNone if it should not.
[[nodiscard]] SplitCause cause_of_split(const State& state, const Branch& home);
// Returns the homes that have such a cause, the widest first.
[[nodiscard]] std::vector<GroupId> homes_to_split(const State& state, KeyspaceId id);

// Fails, in an operator's words, if no split of that home can begin now.
[[nodiscard]] Result<void> check_can_split(const State& state, GroupId home);

[[nodiscard]] std::string_view name_of(Growth growth);
[[nodiscard]] std::string_view name_of(SplitCause cause);
// Both continue a sentence after "because".
[[nodiscard]] std::string_view explain(SplitCause cause);
[[nodiscard]] std::string_view explain(SplitTrouble trouble);

// Refuses the settings that need equal partitions that stay, while the keyspace may still split.
[[nodiscard]] Result<void> check_growth(const Policy& policy, std::uint64_t partitions);
// Checks a new Policy::growth or Policy::partitions_wanted.
[[nodiscard]] Result<void> check_new_number(const State& state, KeyspaceId id, const Policy& next);

}  // namespace distkv::directory
