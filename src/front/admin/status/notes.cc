// The sentences that `cluster status` adds to its verdict. The first are about healing and racks.
#include "admin/keyspaces/history_text.h"
#include "admin/status/cluster_status.h"
#include "admin/status/safety.h"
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

bool lacks_majority(const ClusterStatus& status, GroupId group) {
    const control::Sight sight{[&status](NodeId node) { return status.is_up(node); }, {}};
    return !control::has_live_majority(sight, *status.directory.find(group));
}

// Only a leader reports a group's voters. So a changing group without one may have others than the
// directory shows. It counts as without a majority while any of its future voters is silent.
bool may_lack_majority(const ClusterStatus& status, GroupId group) {
    const directory::Branch& branch = *status.directory.find(group);
    const auto is_silent = [&](const auto& at) {
        return at.second.is_wanted() && !status.is_up(at.second.node);
    };
    return lacks_majority(status, group) ||
           (status.without_leader.contains(group) && directory::is_changing(branch) &&
            std::ranges::any_of(branch.replicas, is_silent));
}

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
        const bool is_stalled = may_lack_majority(status, group);
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.node == node && replica.is_wanted()) {
                ++counts[of_region    ? of_region
                         : is_stalled ? control::Obstacle::kNoMajority
                                      : control::obstacle_to(state, sight, branch, node)];
            } else if (replica.node == node && replica.votes()) {  // It is leaving.
                if (is_stalled) {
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

// What `cluster status` says when the silent nodes are, or were, the home of a keyspace.

namespace {

// Each is worse than the one before.
enum class Fate : std::uint8_t { kUntouched, kFailedOver, kFailsOver, kWaits };

struct Advice {
    Fate fate = Fate::kUntouched;
    std::string text;
};

// A home that has resigned, as on an old disk, waits for the only region that is sure to have all
// its writes. The rule `always` lets it, or another region, go on without them.
Advice advise_on_standby(const Safety& safety, GroupId home) {
    const directory::State& state = safety.state;
    const directory::Branch& branch = *state.find(home);
    const std::vector<GroupId>& standbys = branch.standbys.confirmed;
    if (branch.deposed == directory::Deposed::kNo || state.may_lose(branch) || standbys.empty() ||
        !safety.standbys_of(home).empty() || state.find(standbys.front()) == nullptr) {
        return {};
    }
    return {
        Fate::kWaits,
        fmt::format(
            "Keyspace '{0}' takes no writes: its home has resigned, and waits for {1}. Start {1} "
            "again, or accept a loss of writes: distkv keyspace set {0} failover=always --yes.",
            state.find(branch.keyspace)->name,
            state.cluster().regions.at(state.find(standbys.front())->region).name)};
}

Advice advise_on_home(const Safety& safety, GroupId home) {
    const directory::State& state = safety.state;
    const directory::Branch& branch = *state.find(home);
    if (!safety.is_silent(home) || state.cluster().regions.size() == 1) {
        return advise_on_standby(safety, home);
    }
    const directory::Keyspace& keyspace = *state.find(branch.keyspace);
    // The first copy of a view may not have reached another region, so its failover may be refused.
    const std::string rebuild =
        keyspace.view.empty() || keyspace.name.starts_with(directory::kViewPrefix)
            ? ""
            : " A view can also be built again: distkv view rebuild " + keyspace.name + ".";
    const directory::FailoverRule rule = keyspace.protection.failover;
    const std::string& region = state.cluster().regions.at(branch.region).name;
    if (std::ranges::all_of(state.followers_of(home), safety.is_silent)) {
        return {Fate::kWaits, "Keyspace '" + keyspace.name + "' takes no writes without " + region +
                                  ", and no other region can take over. Start it again." + rebuild};
    }
    const bool has_standby = !safety.standbys_of(home).empty() || keyspace.protection.strong_only;
    const bool is_automatic = rule == directory::FailoverRule::kAlways || state.may_lose(branch) ||
                              (has_standby && (rule == directory::FailoverRule::kLossless ||
                                               branch.deposed != directory::Deposed::kNo));
    if (is_automatic) {
        return {Fate::kFailsOver, "Keyspace '" + keyspace.name + "' is failing over from " +
                                      region + "; that takes some seconds."};
    }
    return {Fate::kWaits, "Keyspace '" + keyspace.name + "' takes no writes without " + region +
                              ". Start it again, or: distkv failover run " + region +
                              " (`failover plan " + region + "` says what that loses)." + rebuild};
}

Advice advise_on_past(const Safety& safety, KeyspaceId id) {
    const directory::Keyspace& keyspace = *safety.state.find(id);
    if (keyspace.failovers.empty()) {
        return {};
    }
    const directory::Failover& last = keyspace.failovers.back();
    if (last.to == last.from ||
        std::ranges::none_of(safety.state.branches_in(id, last.from), safety.is_silent)) {
        return {};
    }
    const auto& regions = safety.state.cluster().regions;
    const std::string& from = regions.at(last.from).name;
    return {Fate::kFailedOver, "Keyspace '" + keyspace.name + "' has failed over from " + from +
                                   " to " + regions.at(last.to).name +
                                   " (distkv failover report). Start " + from +
                                   " again, and it catches up."};
}

}  // namespace

std::string failover_advice(const ClusterStatus& status) {
    const Safety safety{status.directory,
                        [&status](GroupId group) { return lacks_majority(status, group); }};
    Advice worst;
    const auto consider = [&worst](Advice one) {
        if (one.fate > worst.fate) {
            worst = std::move(one);
        }
    };
    for (const auto& [id, keyspace] : status.directory.contents().keyspaces) {
        if (has_safety(keyspace) && !keyspace.regions.empty()) {
            consider(advise_on_past(safety, id));
            for (const GroupId home : status.directory.branches_in(id)) {
                consider(advise_on_home(safety, home));
            }
        }
    }
    return worst.text;
}

std::string stopped_homes(const directory::State& state) {
    for (const auto& [group, home] : state.contents().branches) {
        const directory::Keyspace& keyspace = *state.find(home.keyspace);
        if (keyspace.state != directory::KeyspaceState::kLive || !home.is_sole_home()) {
            continue;
        }
        const bool is_sync = keyspace.protection.acknowledge == directory::Acknowledge::kSync;
        if (state.followers_of(group).empty()) {
            if (is_sync && keyspace.regions.size() > 1) {
                return "Keyspace '" + keyspace.name +
                       "' takes no writes: it is sync, and no other region has a copy. Start a "
                       "node in one of its regions, or set acknowledge=semi-sync.";
            }
            continue;
        }
        if (home.deposed != directory::Deposed::kNo) {
            return "Keyspace '" + keyspace.name +
                   "' takes no writes until its failover has ended: distkv failover report.";
        }
        const auto is_paused = [&](GroupId each) { return state.is_paused(*state.find(each)); };
        if (is_sync && std::ranges::all_of(state.followers_of(group), is_paused)) {
            return "Keyspace '" + keyspace.name +
                   "' takes no writes: it is sync, and all other regions are paused. Resume one: "
                   "distkv region resume.";
        }
        if (is_sync && home.standbys.confirmed.empty()) {
            return "Keyspace '" + keyspace.name +
                   "' takes no writes until another region has caught up, because it is sync.";
        }
    }
    return "";
}

std::string narrow_spans(const directory::State& state) {
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.is_global() && keyspace.state == directory::KeyspaceState::kLive &&
            directory::seats_of(state, keyspace).empty()) {
            return fmt::format(
                "Keyspace '{0}' is global, and needs an active node in three of its regions. Add "
                "one (distkv cluster add), or name others: distkv keyspace set {0} regions=...",
                keyspace.name);
        }
    }
    return "";
}

std::string forgotten_writes(const ClusterStatus& status) {
    const auto is_news = [&](const directory::Failover& one) {
        return one.cause == directory::FailoverCause::kOldDisk && one.lossy > 0 &&
               status.now < one.decided.ahead_by(std::chrono::days(1));
    };
    std::string text;
    for (const auto& [id, keyspace] : status.directory.contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive &&
            std::ranges::any_of(keyspace.failovers, is_news)) {
            // A home that was deposed has lost writes only if it took some after its start.
            const bool is_sure = std::ranges::any_of(keyspace.failovers, [&](const auto& one) {
                return is_news(one) && one.is_of_forgotten_writes();
            });
            text += fmt::format(
                " Keyspace '{}' {} lost writes, because a node was started on an old disk: see "
                "`distkv failover report` and `distkv orphans list`.",
                keyspace.name, is_sure ? "has" : "may have");
        }
    }
    return text;
}

std::string lost_branches(const directory::State& state) {
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        std::string lost;
        std::string whole;
        std::string first;      // What must happen before the copy can be rebuilt.
        bool has_home = false;  // A region that still has a home cannot be given up.
        for (const directory::RegionId region : keyspace.regions) {
            const std::vector<GroupId> groups = state.branches_in(id, region);
            const bool is_lost = std::ranges::any_of(groups, [&](GroupId group) {
                return directory::has_lost_majority(*state.find(group));
            });
            for (const GroupId group : groups) {
                const directory::Branch& branch = *state.find(group);
                has_home = has_home || (is_lost && branch.is_sole_home());
                if (branch.is_sole_home() && directory::has_lost_majority(branch)) {
                    first = "its home has moved (distkv failover run " +
                            state.cluster().regions.at(region).name + ") and ";
                }
            }
            if (!groups.empty()) {
                std::string& names = is_lost ? lost : whole;
                names += (names.empty() ? "" : ",") + state.cluster().regions.at(region).name;
            }
        }
        if (!lost.empty() && !whole.empty() && keyspace.state == directory::KeyspaceState::kLive) {
            const std::string text = fmt::format(
                "Keyspace '{}' has lost its copy in {}. It is rebuilt once {}a node is up there "
                "(distkv cluster add).",
                keyspace.name, lost, first);
            return has_home ? text
                            : fmt::format(
                                  "{} To give up the copy: distkv keyspace set {} regions={} --yes",
                                  text, keyspace.name, whole);
        }
    }
    return "";
}

}  // namespace distkv::admin
