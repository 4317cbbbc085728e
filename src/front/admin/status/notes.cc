// The sentences that `cluster status` adds to its verdict. The first are about healing and racks.
#include "admin/keyspaces/history_text.h"
#include "admin/status/cluster_status.h"
#include "control/reconcile/healing.h"
#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "directory/splits.h"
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

// What status says about stamps that are ahead of the time (decision 61).

namespace {

std::string cure_of(const directory::State& state, const directory::Branch& branch) {
    const directory::Keyspace& keyspace = *state.find(branch.keyspace);
    if (!branch.rules().has_peers || keyspace.regions.size() < 2) {
        return fmt::format(
            " Change feeds, backups and transactions of keyspace '{}' may stall meanwhile. Wait, "
            "or copy its keys to a new keyspace.",
            keyspace.name);
    }
    return fmt::format(
        " Wait, or run `distkv region drop {} --keyspace {} --yes`, resolve its orphans, and add "
        "the region again.",
        state.cluster().regions.at(branch.region).name, keyspace.name);
}

}  // namespace

std::string stamps_ahead(const ClusterStatus& status) {
    control::StampsAhead all;
    std::string nodes;
    for (const auto& [node, seen] : status.nodes) {
        all.join(seen.ahead);
        if (seen.ahead.of_clock != Hlc{} ||
            (status.is_up(node) && seen.alarms.has(control::Condition::kAhead))) {
            nodes += fmt::format("{}node {}", nodes.empty() ? "" : " and ", node);
        }
    }
    const directory::Branch* const branch = status.directory.find(all.group);
    if (nodes.empty() && branch == nullptr) {
        return "";
    }
    // Below feature level 2, other nodes do not say how far they are ahead.
    const Hlc until = std::max(all.of_clock, all.of_group);
    std::string text = fmt::format("A wrong clock has left timestamps ahead of the time, until {}.",
                                   until == Hlc{} ? "a moment that the status on that node names"
                                                  : time::to_string(until.physical()));
    if (branch != nullptr) {
        text += cure_of(status.directory, *branch);
    }
    if (!nodes.empty()) {
        text += fmt::format(
            " Until then no home, standby or new copy goes to {}. To end that sooner, {}replace "
            "each such node by one with an empty disk: distkv cluster add, drain and remove.",
            nodes, branch != nullptr ? "go on to " : "");
    }
    return text;
}

// What status says about keyspaces that change their mode, or split.

std::string changes_of_keyspaces(const directory::State& state) {
    const auto partitions = [](std::uint64_t count) {
        return fmt::format("{} {}", count, count == 1 ? "partition" : "partitions");
    };
    std::string text;
    const auto add = [&text](const std::string& one) { text += (text.empty() ? "" : "; ") + one; };
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        const std::size_t left = directory::changing_partitions(state, id);
        if (left > 0 && keyspace.state == directory::KeyspaceState::kLive) {
            add(fmt::format("'{}' is becoming {}, {} to go", keyspace.name,
                            rules_of(keyspace.wanted_mode()).name, partitions(left)));
        }
        if (const auto homes = homes_to_split(state, id); !homes.empty()) {
            add(fmt::format("'{}' has {} and is splitting, because {}", keyspace.name,
                            partitions(keyspace.partitions),
                            explain(cause_of_split(state, *state.find(homes.front())))));
        } else if (keyspace.growth == directory::Growth::kAuto &&
                   keyspace.split_trouble == directory::SplitTrouble::kCrossing) {
            add(fmt::format("'{}' keeps its one partition, because {}", keyspace.name,
                            explain(keyspace.split_trouble)));
        }
    }
    return text;
}

}  // namespace distkv::admin
