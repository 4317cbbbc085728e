// The director adds, promotes, demotes, replaces and removes members through each group's leader.
// It orders a replica destroyed once it is certain that the replica is no longer a member.

#include "scenario/raft/cluster.h"
#include "world/deadline.h"

namespace distkv::scenario {

using multiraft::Host;
using raft::Change;
using raft::Member;
using raft::Membership;
using raft::ReplicaId;

namespace {

constexpr Duration kEvery = 2s;
constexpr Duration kChangeTimeout = 5s;

// A new replica is spared for so long, because it may not have been added to its group yet.
constexpr Duration kLonely = 15s;

}  // namespace

Task<void> RaftCluster::director(World& world, Host& host) {
    for (;;) {
        co_await world.sleep_for(kEvery / 2 +
                                 Duration(world.rng().between(0, Duration(kEvery).count())));
        for (const GroupId id : host.groups()) {
            const multiraft::GroupView* group = host.find(id);
            if (group != nullptr && group->is_leader()) {
                co_await direct(world, host, id);
            }
        }
    }
}

Task<void> RaftCluster::direct(World& world, Host& host, GroupId id) {
    const auto by = [&world] { return world.mono_now() + kChangeTimeout; };
    const multiraft::GroupView* group = host.find(id);
    const std::vector<Member>& voters = group->core.membership().voters;
    if (world.rng().below(5) == 0 && !planet_->nemesis().healed()) {
        const ReplicaId to = voters[world.rng().below(voters.size())].id;
        static_cast<void>(
            co_await world::with_deadline(world.scheduler(), by(), host.transfer(id, to)));
        co_return;
    }
    if (const auto change = choose_change(world.rng(), *group)) {
        const auto done =
            co_await world::with_deadline(world.scheduler(), by(), host.change(id, *change));
        changes_ += done ? 1 : 0;
    }
    const auto cleared = [](RaftCluster& cluster, Host& its, GroupId of) -> Task<Result<void>> {
        co_await cluster.clear_away(its, of);
        co_return Result<void>();
    };
    static_cast<void>(
        co_await world::with_deadline(world.scheduler(), by(), cleared(*this, host, id)));
}

std::optional<Change> RaftCluster::choose_change(base::Rng& rng,
                                                 const multiraft::GroupView& group) {
    const Membership& now_in = group.core.membership();
    Change change;
    if (now_in.is_joint()) {
        if (now_in.auto_leave) {
            return std::nullopt;
        }
        change.leave = true;
        return change;
    }
    for (const ReplicaId id : now_in.everyone()) {
        if (directory_.at({group.id, id}).dead) {
            change.remove.push_back(id);
            return change;
        }
    }
    if (now_in.voters.size() + now_in.learners.size() < run_.voters) {
        return add_member(rng, group);
    }
    if (!run_.members_change || planet_->nemesis().healed() || rng.below(2) == 0) {
        return std::nullopt;
    }
    change.joint = rng.below(4) == 0;
    change.auto_leave = rng.below(3) != 0;
    const Member& voter = now_in.voters[rng.below(now_in.voters.size())];
    switch (rng.below(5)) {
        case 0:
            return add_member(rng, group);
        case 1:  // Swap a voter for a learner.
            if (now_in.learners.empty()) {
                return std::nullopt;
            }
            change.add_voters = {now_in.learners.front()};
            change.remove = {voter.id};
            return change;
        case 2:
            if (now_in.learners.empty() || now_in.voters.size() > run_.voters) {
                return std::nullopt;
            }
            change.add_voters = {now_in.learners.front()};
            return change;
        case 3:
            if (now_in.voters.size() < run_.voters || now_in.voters.size() == 1) {
                return std::nullopt;
            }
            if (rng.below(2) == 0) {
                change.add_learners = {voter};
            } else {
                change.remove = {voter.id};
            }
            return change;
        default:
            change.regions_min = rng.below(3);
            return change;
    }
}

// Adds a replica on a node that has none of this group. It is a learner, or may be a voter if
// voters are missing.
std::optional<Change> RaftCluster::add_member(base::Rng& rng, const multiraft::GroupView& group) {
    std::set<NodeId> taken;
    for (const auto& [replica, known] : directory_) {
        if (replica.first == group.id && !known.dead) {
            taken.insert(known.node);
        }
    }
    std::vector<NodeId> free;
    for (const auto& node : planet_->nodes()) {
        if (!taken.contains(node->id()) &&
            !planet_->nemesis().broken_for_ever().contains(node->id())) {
            free.push_back(node->id());
        }
    }
    if (free.empty()) {
        return std::nullopt;
    }
    const NodeId node = free[rng.below(free.size())];
    const Member member = new_replica(group.id, node);
    orders_[node].push_back(
        {.create = {.group = group.id, .replica = member.id, .membership = {}}});
    Change change;
    if (group.core.membership().voters.size() < run_.voters && rng.below(2) == 0) {
        change.add_voters = {member};
    } else {
        change.add_learners = {member};
    }
    return change;
}

// A deposed leader would not know the newest members, and would destroy them. So the leader first
// confirms that it still leads, and then decides without waiting.
Task<void> RaftCluster::clear_away(Host& host, GroupId id) {
    const multiraft::GroupView* group = host.find(id);
    if (group == nullptr || !co_await host.read(id, multiraft::ReadKind::kReadIndex)) {
        co_return;
    }
    group = host.find(id);
    if (group == nullptr || !group->is_leader() || group->core.membership().is_joint() ||
        group->core.log().change_above(group->core.membership_index())) {
        co_return;
    }
    const std::vector<ReplicaId> members = group->core.membership().everyone();
    for (auto& [replica, known] : directory_) {
        const bool stays = replica.first != id || known.dead ||
                           std::ranges::binary_search(members, replica.second) ||
                           now() - known.made < kLonely;
        if (!stays) {
            known.dead = true;
            orders_[known.node].push_back(
                {.create = {.group = id, .replica = replica.second, .membership = {}},
                 .destroys = true});
        }
    }
}

}  // namespace distkv::scenario
