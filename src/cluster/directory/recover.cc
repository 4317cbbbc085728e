#include "directory/recover.h"

#include "directory/branch.h"
#include "directory/splits.h"

namespace distkv::directory {
namespace {

void distrust(Contents& last) {
    last.cluster.next_group.value += kRecoveryGap;
    last.cluster.next_replica.value += kRecoveryGap;
    last.cluster.next_keyspace.value += kRecoveryGap;
    for (auto& [id, keyspace] : last.keyspaces) {
        keyspace.policy_version += kRecoveryGap;
    }
    std::erase_if(last.branches, [](const auto& at) { return at.second.is_twin(); });
    for (auto& [group, branch] : last.branches) {
        branch.epoch += kRecoveryGap;
        // The home may have dropped its standby since, and acknowledged writes alone.
        branch.standbys.confirmed.clear();
    }
}

// A replica may have logged a split that no survivor's directory has. Its twins are then the only
// copies of the upper half, and would be dropped with the next epoch.
Result<Contents> with_logged_splits(const Contents& last, const LoggedSlots& logged, Hlc now) {
    State state = TRY(State::decode(last.encode()));
    for (const auto& [group, slots] : logged) {
        const Branch* const branch = state.find(group);
        if (branch == nullptr || width_of(slots) >= width_of(branch->slots)) {
            continue;
        }
        const GroupId home = branch->is_home() ? group : branch->follows;
        if (const std::set<GroupId>& twins = state.twins_of(home); !twins.empty()) {
            static_cast<void>(TRY(state.apply(Split{.group = home,
                                                    .epoch = branch->epoch,
                                                    .twins = {twins.begin(), twins.end()},
                                                    .after = now})));
        }
    }
    return state.contents();
}

}  // namespace

Result<Contents> recovered(Contents last, const std::set<NodeId>& survivors, ClusterId id, Hlc now,
                           const LoggedSlots& logged) {
    last = TRY(with_logged_splits(last, logged, now));
    last.cluster.id = id;
    distrust(last);
    bool has_voter = false;
    for (auto& [node, member] : last.members) {
        member.directory_voter = !has_voter && survivors.contains(node) && !member.is_removed() &&
                                 member.state != MemberState::kJoining;
        has_voter = has_voter || member.directory_voter;
    }
    if (!has_voter) {
        return fail(Errc::kInvalid,
                    "no survivor had finished joining, so none has data to recover");
    }
    State state = TRY(State::decode(last.encode()));
    for (const auto& [node, member] : last.members) {
        if (!survivors.contains(node)) {
            static_cast<void>(TRY(state.apply(Remove{.node = node, .forced = true})));
        }
    }
    const auto lives = [&state](GroupId group) { return !has_lost_majority(*state.find(group)); };
    FailOver depose{.cause = FailoverCause::kForced, .at = now};
    for (const auto& [group, branch] : state.contents().branches) {
        if (!lives(group) && std::ranges::any_of(state.followers_of(group), lives)) {
            depose.homes[group] = branch.epoch;
        }
    }
    if (!depose.homes.empty()) {
        static_cast<void>(TRY(state.apply(depose)));
    }
    return state.contents();
}

}  // namespace distkv::directory
