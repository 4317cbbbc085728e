// The nodes of a region fail one after the other, and some runs lose a region's disks for ever.
// Machines with empty disks may then come, and join as new nodes. This file checks:
//
//  - In the end the directory's voters are those that it wants, and no dead one could be replaced.
//  - A region whose nodes were replaced has its copy again, if the home has survived.
//
// All choices come from `losses_rng_`, so they do not shift those of the other disasters.
#include <algorithm>

#include "directory/branch.h"
#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::NodeId;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kLossesEvery = 5;        // Seeds. One replaces disks, another does not.
constexpr time::Duration kLongGapMax = 6s;       // Longer than a node takes to count as silent.
constexpr time::Duration kShortGapMax = 1s;      // So several are dead before the first counts.
constexpr time::Duration kReplacedWithin = 12s;  // After the last death.

time::Duration at_most(base::Rng& rng, time::Duration longest) {
    return time::Duration(rng.between(0, longest.count()));
}

const raft::Membership* voters_at(const node::Running& running) {
    const multiraft::GroupView* const group = running.host.find(directory::kDirectoryGroup);
    return group == nullptr || !group->is_leader() ? nullptr : &group->core.membership();
}

}  // namespace

// In a region of three, one node may keep its disk. It is no majority.
std::size_t ClusterPlanet::empty_disks() const {
    if (!run_.disasters || !run_.random_disasters || run_.seed % kLossesEvery != 0) {
        return 0;
    }
    const std::size_t all = run_.nodes / run_.regions.size();
    return all == 3 && run_.seed / 10 % 2 == 0 ? 2 : all;
}

// Returns the node of the doomed region with this number, counted from 0.
NodeId ClusterPlanet::doomed(std::size_t number) const {
    const std::size_t regions = run_.regions.size();
    return {1 + run_.seed / kLossesEvery % regions + number * regions};
}

// Returns the node itself, or the one whose place a later machine takes.
NodeId ClusterPlanet::stands_like(NodeId node) const {
    if (node.value <= run_.nodes) {
        return node;
    }
    return run_.disasters ? doomed(node.value - run_.nodes - 1) : leaver_;
}

// Calls `act` for each node, in any order and with gaps. Returns the time until the last call.
time::Duration ClusterPlanet::in_turn(const std::set<NodeId>& nodes,
                                      const std::function<void(NodeId)>& act) {
    const time::Duration gap_max = losses_rng_.below(2) == 0 ? kShortGapMax : kLongGapMax;
    std::vector<NodeId> left(nodes.begin(), nodes.end());
    for (time::Duration at{};; at += at_most(losses_rng_, gap_max)) {
        std::swap(left[losses_rng_.below(left.size())], left.back());
        planet_->stage().events.schedule_in(at, [act, node = left.back()] { act(node); });
        left.pop_back();
        if (left.empty()) {
            return at;
        }
    }
}

// Returns false if it leaves the victims to a disaster that strikes all at once.
bool ClusterPlanet::strike_in_turn(const std::set<NodeId>& victims) {
    if (run_.nodes == run_.regions.size() || victims.empty() || losses_rng_.below(3) != 0) {
        return false;
    }
    const bool cuts = losses_rng_.below(2) == 0;
    const time::Duration length = at_most(losses_rng_, 2 * kLongGapMax);
    in_turn(victims, [this, cuts, length](NodeId node) {
        cuts ? cut_off({node}, length) : black_out({node}, length);
    });
    return true;
}

void ClusterPlanet::plan_loss() {
    const bool stays_dead = run_.nodes > run_.regions.size() && run_.seed % kLossesEvery == 4;
    if (run_.random_disasters && (stays_dead || empty_disks() > 0)) {
        planet_->stage().events.schedule_in(run_.length / 4 + at_most(losses_rng_, run_.length / 6),
                                            [this] { lose_region(); });
    }
}

// Waits for a moment at which the directory can do without the region.
void ClusterPlanet::lose_region() {
    std::set<NodeId> victims;
    while (victims.size() < (empty_disks() > 0 ? empty_disks() : replicas_wanted())) {
        victims.insert(doomed(victims.size()));
    }
    const bool can_be_spared = std::ranges::any_of(up_, [&](const auto& at) {
        const raft::Membership* const voters = voters_at(*at.second);
        return voters != nullptr && voters->is_quorum([&](raft::ReplicaId id) {
            const auto where =
                at.second->directory.addresses().address_of(directory::kDirectoryGroup, id);
            return where && !victims.contains(where->node);
        });
    });
    if (!dead_.empty() || now() > (run_.length / 2).count()) {
        return;
    }
    if (!can_be_spared || enrolled_.size() < run_.nodes) {
        planet_->stage().events.schedule_in(1s, [this] { lose_region(); });
        return;
    }
    ++counts_.disasters;
    const time::Duration last = time::Duration(now()) + in_turn(victims, [this](NodeId node) {
                                    tell({node}, "have lost their disks");
                                    bury(node);
                                });
    if (empty_disks() > 0) {
        empty_disks_come_at_ = last + at_most(losses_rng_, kReplacedWithin);
        dead_are_removed_at_ = last + at_most(losses_rng_, kReplacedWithin);
    }
}

// The operator removes the dead nodes, before or after the new ones have joined.
Task<void> ClusterPlanet::remove_the_dead(node::Running& running) {
    for (; empty_disks() > 0; co_await running.world.sleep_for(500ms)) {
        const auto dead = std::ranges::find_if(dead_, [&running](NodeId node) {
            const directory::Member* const member = running.directory.state().find(node);
            return member != nullptr && !member->is_removed();
        });
        if (dead != dead_.end() && now() > dead_are_removed_at_.count() &&
            running.directory.leads_in_term() != 0) {
            const auto removed = co_await running.directory.submit(
                directory::Remove{.node = *dead, .forced = true},
                time::Budget::starting(running.world.mono_now(), 3s));
            counts_.buried += removed && removed->changed ? 1 : 0;
        }
    }
}

bool ClusterPlanet::are_disks_replaced() const {
    return now() > empty_disks_come_at_.count();
}

void ClusterPlanet::judge_voters(const node::Running& leader) {
    const raft::Membership& group = *voters_at(leader);
    const auto& members = leader.directory.state().contents().members;
    std::map<directory::RegionId, std::size_t> votes;
    for (const auto& [node, member] : members) {
        votes[member.region] += member.directory_voter ? 1 : 0;
        if (member.directory_voter != group.is_voter(member.directory_replica)) {
            miss("the directory has not got its way about the vote of node " + to_string(node));
        }
    }
    for (const NodeId dead : dead_) {
        for (const auto& [node, member] : members) {
            // No region may get half of the votes.
            const bool has_room = member.region == members.at(dead).region ||
                                  votes[member.region] < group.voters.size() / 2;
            if (members.at(dead).directory_voter && !member.directory_voter && has_room &&
                !dead_.contains(node)) {
                miss("node " + to_string(dead) + " is dead and votes, and node " + to_string(node) +
                     " could do that");
            }
        }
    }
}

void ClusterPlanet::judge_rebuilt(const directory::State& state) {
    for (const auto& [group, branch] : state.contents().branches) {
        if (are_disks_replaced() && !branch.is_home() && is_lost(branch) &&
            !is_lost(*state.find(branch.follows))) {
            miss("group " + to_string(group) + " has lost its disks, and is not rebuilt");
        }
    }
}

}  // namespace distkv::scenario
