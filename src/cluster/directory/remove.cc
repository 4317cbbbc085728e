// How a node leaves, for good or until it is heard again.

#include "directory/state.h"

namespace distkv::directory {

Result<Answer> State::run(const SetHealing& command) {
    Healing& healing = contents_.cluster.healing;
    const Healing next{.after_s = command.after_s.value_or(healing.after_s),
                       .is_paused = command.is_paused.value_or(healing.is_paused)};
    if (next.after_s < 1 || next.after_s > kHealAfterSecondsMax) {
        return fail(Errc::kInvalid,
                    "healing begins after 1 second to 30 days; to switch it off, pause it");
    }
    return Answer{.changed = std::exchange(healing, next) != next};
}

Result<Answer> State::run(const SetDead& command) {
    Member& member = *TRY(member_at(command.node));
    return Answer{.changed = std::exchange(member.is_dead, command.is_dead) != command.is_dead};
}

Result<Answer> State::run(const Remove& command) {
    const auto found = contents_.members.find(command.node);
    if (found == contents_.members.end()) {
        // If the node ever existed, its tombstone has been dropped.
        return command.node < cluster().next_node && command.node != kNoNode
                   ? Result<Answer>(Answer{})
                   : fail(Errc::kNotFound, "there is no node " + to_string(command.node));
    }
    Member& member = found->second;
    if (member.is_removed()) {
        return Answer{};
    }
    const std::size_t held = branches_on(command.node).size();
    if (held > 0 && !command.forced) {
        return fail(Errc::kRetry,
                    "node {} still has replicas of {} partitions: drain "
                    "it and wait, or force it if it is dead",
                    command.node, held);
    }
    const auto voters = std::ranges::count_if(
        contents_.members, [](const auto& at) { return at.second.directory_voter; });
    if (member.directory_voter && voters == 1) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) +
                        " is the last voter of the metadata group: let another one vote first");
    }
    if (!has_room_for_tombstone()) {
        return fail(Errc::kRetry, "partitions that have lost their majority still name " +
                                      std::to_string(kTombstonesMax) +
                                      " removed nodes: drop their keyspaces first");
    }
    member.state = MemberState::kRemoved;
    member.is_dead = false;
    member.directory_voter = false;
    member.directory_replica = raft::kNobody;
    give_up(command.node);
    drop_tombstone();
    return Answer{.changed = true};
}

// Marks the node's replicas as lost and destroyed, since it will never report that. If the node is
// alive after all, it still keeps its promises, so its votes remain valid.
void State::give_up(NodeId node) {
    const std::set<GroupId> groups = branches_on(node);
    for (const GroupId group : groups) {
        Branch& branch = contents_.branches.at(group);
        for (auto& [id, replica] : branch.replicas) {
            if (replica.node != node) {
                continue;
            }
            if (replica.is_wanted()) {
                ++branch.change;
                set_gone(branch, id);
            }
            replica.lost = true;
            replica.destroyed = true;
        }
        settle(group);
    }
}

bool State::is_forgettable(NodeId node, const Member& member) const {
    return member.is_removed() && branches_on(node).empty();
}

std::size_t State::tombstones() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        contents_.members, [](const auto& at) { return at.second.is_removed(); }));
}

bool State::has_room_for_tombstone() const {
    return tombstones() < kTombstonesMax ||
           std::ranges::any_of(
               contents_.members,
               [this](const auto& at) { return is_forgettable(at.first, at.second); });
}

// If there are too many tombstones, drops the oldest that no partition refers to.
void State::drop_tombstone() {
    if (tombstones() <= kTombstonesMax) {
        return;
    }
    const auto oldest = std::ranges::find_if(
        contents_.members, [this](const auto& at) { return is_forgettable(at.first, at.second); });
    CHECK(oldest != contents_.members.end());
    contents_.members.erase(oldest);
}

}  // namespace distkv::directory
