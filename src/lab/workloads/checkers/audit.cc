// The checks at the end of a run: replicas hold the same data, and the cluster is as the directory
// wants it.
#include <algorithm>

#include "directory/branch.h"
#include "partition/sum.h"
#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::GroupId;
using base::NodeId;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kAuditBefore = 5s;  // Before the end of the run.

// Describes the replicas as the directory lists them.
std::string replicas_of(const directory::Branch& branch) {
    std::string text;
    for (const auto& [id, replica] : branch.replicas) {
        text += " " + to_string(id) + " on node " + to_string(replica.node) + " (role " +
                std::to_string(static_cast<int>(replica.role)) +
                (replica.is_wanted() ? ", wanted" : "") + (replica.lost ? ", lost" : "") +
                (replica.destroyed ? ", destroyed)" : ")");
    }
    return text;
}

std::string text_of(const storage::Checksum& sum) {
    return std::to_string(sum.high) + "." + std::to_string(sum.low) + " of " +
           std::to_string(sum.keys) + " keys";
}

}  // namespace

// Computes the checksum of each replica near the end of the run, when the writes have stopped.
Task<void> ClusterPlanet::audit(node::Running& running) {
    const std::int64_t begins = (run_.length - kAuditBefore).count();
    co_await running.world.sleep_for(time::Duration(std::max<std::int64_t>(0, begins - now())));
    if (running.world.node() == spoiled_ && !planet_->nemesis().broken_for_ever().empty()) {
        co_return;  // The replica was corrupted, and too few may be left to detect that.
    }
    std::vector<GroupId> groups;
    for (const auto& [group, machine] : running.store.machines()) {
        groups.push_back(group);
    }
    for (const GroupId group : groups) {
        const partition::StoreMachine* machine = running.store.find(group);
        // Skip a replica that is being loaded. Also skip one that has crashed and has no leader
        // yet: its store may hold rows of later states.
        if (machine == nullptr || !machine->now().state.is_decided() ||
            machine->now().mark.at.index == 0 || !machine->is_exact()) {
            continue;
        }
        const partition::Record record = machine->now();
        const auto snapshot = running.store.engine().snapshot();
        const auto sum =
            co_await partition::sum_up(running.store, record.state, record.seen, *snapshot, {});
        if (!sum) {
            violate("a state cannot be summed: " + to_string(sum.error()));
            co_return;
        }
        // Replicas at the same index have removed the same expired keys.
        sums_[{group, record.mark.at.index}][running.world.node()] =
            text_of(*sum) + ", " + std::to_string(record.counts.keys) + " counted";
        if (static_cast<std::int64_t>(sum->keys) != record.counts.keys) {
            violate("group " + to_string(group) + " counts " + std::to_string(record.counts.keys) +
                    " keys, and has " + std::to_string(sum->keys));
        }
        if (run_.branches) {
            co_await read_all(running, group);
        }
    }
}

void ClusterPlanet::finish() {
    judge_clocks();
    for (const auto& [state, by_node] : sums_) {
        for (const auto& [node, sum] : by_node) {
            ++counts_.states_compared;
            if (sum != by_node.begin()->second) {
                violate("group " + to_string(state.group) + " at " + std::to_string(state.index) +
                        ": node " + to_string(node) + " has " + sum + ", node " +
                        to_string(by_node.begin()->first) + " has " + by_node.begin()->second);
            }
        }
    }
    compare_branches();
    judge_ledger();
    judge_rest();
    if (run_.applications) {
        judge_applications();
    }
    if (counts_.lossy_failovers > 0) {
        judge_cut();
        return;  // Clients have seen writes vanish, as the policy allowed.
    }
    // `skew` covers the distance between two clocks that count as correct, plus how far a new
    // leader may start ahead of its own clock. A single node cannot detect that its clock is wrong.
    const bool erred = planet_->stage().walls_erred();
    const std::int64_t skew = time::Duration(erred ? 1500ms : 800ms).count();
    const bool knew_the_time = !erred || (keeps_time() && !misled_);
    const auto verdict = users_.history().judge(knew_the_time ? std::optional(skew) : std::nullopt);
    violations_.insert(violations_.end(), verdict.violations.begin(), verdict.violations.end());
    const auto broken = travellers_.judge();
    violations_.insert(violations_.end(), broken.begin(), broken.end());
    counts_.levels_judged = travellers_.answers();
    counts_.operations_judged = verdict.judged;
    counts_.undecided = verdict.undecided;
}

void ClusterPlanet::judge_applications() {
    std::ranges::copy(applications_.damage(), std::back_inserter(violations_));
    if (counts_.lossy_failovers > 0) {
        return;  // The models do not know which writes have vanished.
    }
    const bool all_healed =
        planet_->nemesis().broken_for_ever().empty() && (!run_.disasters || dead_.empty());
    queues_.judge(all_healed);
    listeners_.judge(all_healed);
    std::ranges::copy(applications_.violations(), std::back_inserter(violations_));
    counts_.applications = applications_.judged();
}

void ClusterPlanet::judge_rest() {
    const auto leads = std::ranges::find_if(
        up_, [](const auto& at) { return at.second->directory.leads_in_term() != 0; });
    if (leads == up_.end()) {
        std::string replicas;
        for (const auto& [node, running] : up_) {
            if (const auto* const group = running->host.find(directory::kDirectoryGroup)) {
                raft::Status status = group->core.status();
                status.terms.clear();
                replicas += "; node " + to_string(node) + " " + to_json(status);
            }
        }
        miss("nobody leads the directory" + replicas);
        return;
    }
    if (counts_.after_healing == 0) {
        miss("nothing was answered after the healing");
    }
    const directory::State& state = leads->second->directory.state();
    for (const auto& [node, member] : state.contents().members) {
        if (!member.is_removed() && member.state != directory::MemberState::kActive) {
            miss("node " + to_string(node) + " is not active");
        }
    }
    const directory::Member* leaver = state.find(leaver_);
    if (leaver_ != NodeId{} && (leaver == nullptr || !leaver->is_removed())) {
        miss("node " + to_string(leaver_) + " has not been removed");
    }
    judge_upgrade(state);
    if (run_.branches && (!run_.disasters || dead_.empty())) {
        judge_regions(state);
    }
    if (run_.disasters) {
        judge_health();
        judge_protection(state);
        judge_voters(*leads->second);
        judge_rebuilt(state);
    }
    for (const auto& [group, branch] : state.contents().branches) {
        if (!is_lost(branch) && (branch.is_home() || !is_lost(*state.find(branch.follows)))) {
            judge_partition(state, group, branch);
        }
    }
}

void ClusterPlanet::judge_partition(const directory::State& state, GroupId group,
                                    const directory::Branch& branch) {
    const std::string name = "group " + to_string(group);
    const std::size_t wanted = replicas_wanted();
    // An outgoing replica stays if its successor has died and every other node already has a
    // replica.
    const bool nobody_can_come = std::ranges::all_of(state.contents().members, [&](const auto& at) {
        return at.second.is_removed() || directory::holds_any(branch, at.first) ||
               (branch.region != directory::RegionId{} && branch.region != at.second.region);
    });
    if ((directory::is_changing(branch) && !nobody_can_come) || branch.replicas.size() != wanted) {
        miss(name + " is still changing:" + replicas_of(branch));
    }
    std::set<NodeId> nodes;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && !nodes.insert(replica.node).second) {
            violate(name + " has two replicas on node " + to_string(replica.node));
        }
    }
    const auto leaders = std::ranges::count_if(up_, [&](const auto& at) {
        const multiraft::GroupView* here = at.second->host.find(group);
        return here != nullptr && here->is_leader();
    });
    if (leaders != 1) {
        miss(name + " has " + std::to_string(leaders) + " leaders");
    }
    if (run_.branches) {
        judge_branch(state, group, branch);
    }
}

}  // namespace distkv::scenario
