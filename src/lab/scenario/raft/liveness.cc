// Checks liveness: after the healing, every group that can make progress does so, even if a link or
// a minority stays cut off.

#include "scenario/raft/cluster.h"

namespace distkv::scenario {

using raft::ReplicaId;

namespace {

// A write must have succeeded within this time. The clients may have been quiet for half of it.
constexpr Duration kFresh = 10s;

}  // namespace

bool RaftCluster::hears(NodeId a, NodeId b) const {
    return !planet_->fabric().is_cut(a, b) && !planet_->fabric().is_cut(b, a);
}

// Returns whether a possible leader reaches enough replicas, in enough regions, to commit. Replicas
// under repair do not count.
bool RaftCluster::can_work(GroupId id) const {
    const multiraft::GroupView* newest = nullptr;
    std::map<ReplicaId, NodeId> well;
    for (const auto& [node, running] : running_) {
        const multiraft::GroupView* group = running->host.find(id);
        if (group == nullptr || !planet_->node(node).up()) {
            continue;
        }
        if (!group->core.is_repairing()) {
            well[group->replica] = node;
        }
        if (newest == nullptr || group->core.membership_index() > newest->core.membership_index()) {
            newest = group;
        }
    }
    if (newest == nullptr) {
        return false;
    }
    const raft::Membership& members = newest->core.membership();
    // The leader's log must already be the newest. It cannot catch up from a replica that cannot
    // lead.
    std::pair<std::uint64_t, std::uint64_t> newest_log;
    const auto log_of = [this, id](NodeId node) {
        const raft::Position last = running_.at(node)->host.find(id)->core.log().last();
        return std::pair(last.term, last.index);
    };
    for (const auto& [replica, node] : well) {
        newest_log = std::max(newest_log, log_of(node));
    }
    return std::ranges::any_of(well, [&](const auto& leader) {
        return members.is_voter(leader.first) && log_of(leader.second) == newest_log &&
               members.committed([&](ReplicaId other) -> std::uint64_t {
                   const auto found = well.find(other);
                   const bool counts = found != well.end() && (found->second == leader.second ||
                                                               hears(leader.second, found->second));
                   return counts ? 1 : 0;
               }) > 0;
    });
}

void RaftCluster::check_alive() {
    for (std::uint64_t g = 1; g <= groups_; ++g) {
        const GroupId id{g};
        if (can_work(id) && now() - last_write_[id] > kFresh) {
            violated(fmt::format(
                "group {}: nothing was written since {} ms, although a quorum is healthy", g,
                last_write_[id].time_since_epoch() / 1ms));
        }
    }
}

}  // namespace distkv::scenario
