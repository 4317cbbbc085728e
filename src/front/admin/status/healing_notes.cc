// What the status says about healing and racks.

#include "admin/keyspaces/history_text.h"
#include "admin/status/cluster_status.h"
#include "control/reconcile/healing.h"
#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "placement/planner.h"

namespace distkv::admin {

namespace {

constexpr std::size_t kHealingNotesMax = 20;  // A dead region may have hundreds of nodes.

// In the order of control::Obstacle.
constexpr std::string_view kObstacles[] = {
    "healing needs feature level 2. Upgrade all nodes, or remove this one",
    "healing is paused. To go on: distkv cluster heal --resume",
    "its whole region is silent",
    "the silent nodes of its region are neither one node nor one rack. Start or remove some",
    "their partitions have no majority that is up",
    "no other node of its region can take them. Add one: distkv cluster add",
    "the disks that could take them have too little room"};
static_assert(std::size(kObstacles) == std::to_underlying(control::Obstacle::kNoRoom) + 1);

void add_notes_on(const ClusterStatus& status, const control::Sight& sight, NodeId node,
                  std::vector<std::string>& notes) {
    const directory::State& state = status.directory;
    const directory::Member& member = *state.find(node);
    const std::optional<control::Obstacle> of_region =
        control::obstacle_in(state, sight, member.region);
    std::map<std::optional<control::Obstacle>, std::size_t> counts;
    for (const GroupId group : state.branches_on(node)) {
        const directory::Branch& branch = *state.find(group);
        if (state.find(branch.keyspace)->state != directory::KeyspaceState::kLive) {
            continue;
        }
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.node == node && replica.is_wanted()) {
                ++counts[of_region ? of_region : control::obstacle_to(state, sight, branch, node)];
            } else if (replica.node == node && replica.votes()) {  // It is leaving.
                if (!control::has_live_majority(sight, branch)) {
                    ++counts[control::Obstacle::kNoMajority];
                } else if (directory::is_adding(branch)) {
                    ++counts[std::nullopt];  // Its successor is catching up.
                }
            }
        }
    }
    for (const auto& [obstacle, count] : counts) {
        const std::string subject =
            fmt::format("{} {} of node {} {}", count, count == 1 ? "replica" : "replicas", node,
                        count == 1 ? "is" : "are");
        if (obstacle) {
            notes.push_back(fmt::format("{} not made again: {}.", subject,
                                        kObstacles[std::to_underlying(*obstacle)]));
        } else if (member.is_dead) {
            notes.push_back(subject + " being made again on other nodes.");
        } else {
            notes.push_back(fmt::format("{} made again on other nodes if it stays silent for {}.",
                                        subject,
                                        history_text(state.cluster().healing.after_s * 1000)));
        }
    }
    if (counts.empty() && member.is_dead) {
        notes.push_back(fmt::format(
            "No partition needs node {} any more. It gets replicas again if it returns.", node));
    }
}

// Smaller groups survive no loss at all, and global ones survive that of a whole region.
bool stops_with_one_rack(const directory::State& state, const directory::Branch& branch) {
    std::map<std::string_view, std::size_t> in_rack;
    std::size_t voters = 0;
    std::size_t most = 0;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.role == directory::Role::kVoter || replica.role == directory::Role::kIncoming) {
            ++voters;
            most = std::max(most, ++in_rack[state.find(replica.node)->info.rack]);
        }
    }
    return voters >= placement::kRacksEnough && 2 * most >= voters &&
           state.find(branch.keyspace)->state == directory::KeyspaceState::kLive &&
           !directory::must_span(state, branch) && !directory::has_outliers(state, branch);
}

}  // namespace

std::vector<std::string> notes_on_healing(const ClusterStatus& status) {
    const control::Sight sight{[&status](NodeId node) { return status.is_up(node); },
                               [&status](NodeId node) {
                                   const auto seen = status.nodes.find(node);
                                   return seen == status.nodes.end() ? std::nullopt
                                                                     : seen->second.disk;
                               }};
    std::vector<std::string> notes;
    for (const auto& [node, seen] : status.nodes) {
        if (notes.size() < kHealingNotesMax && !status.is_up(node)) {
            add_notes_on(status, sight, node, notes);
        }
    }
    return notes;
}

std::vector<std::string> notes_on_racks(const directory::State& state) {
    std::map<directory::RegionId, std::multiset<std::string_view>> racks;
    for (const auto& [node, member] : state.contents().members) {
        if (directory::takes_replicas(member) && !member.is_dead) {
            racks[member.region].insert(member.info.rack);
        }
    }
    std::map<directory::RegionId, std::size_t> exposed;
    for (const auto& [group, branch] : state.contents().branches) {
        exposed[state.find(branch.replicas.begin()->second.node)->region] +=
            stops_with_one_rack(state, branch) ? 1 : 0;
    }
    std::vector<std::string> notes;
    for (const auto& [region, of_nodes] : racks) {
        const std::string& name = state.cluster().regions.at(region).name;
        const std::size_t count = std::set(of_nodes.begin(), of_nodes.end()).size();
        if (count == 1 && of_nodes.contains("")) {
            if (of_nodes.size() >= placement::kRacksEnough) {
                notes.push_back(name + " names no racks (node.rack), so one may stop partitions.");
            }
        } else if (count < placement::kRacksEnough) {
            notes.push_back(fmt::format(
                "{} has living nodes in {}, and needs three to survive the loss of one.", name,
                count == 1 ? "one rack" : "two racks"));
        } else if (exposed[region] > 0) {
            notes.push_back(fmt::format(
                "{} has enough racks, but the loss of one would still stop {} of its partitions.",
                name, exposed[region]));
        }
    }
    return notes;
}

}  // namespace distkv::admin
