#include "admin/status/cluster_status.h"

#include "admin/status/availability.h"
#include "control/reconcile/healing.h"
#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "directory/overview.h"
#include "directory/pins.h"
#include "directory/voters.h"

namespace distkv::admin {

namespace {

// "node 2", "nodes 2 and 3".
std::string names_of(const std::vector<NodeId>& nodes) {
    std::string names = nodes.size() == 1 ? "node " : "nodes ";
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        names += i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ";
        names += to_string(nodes[i]);
    }
    return names;
}

std::string capital(std::string text) {
    text[0] = static_cast<char>(text[0] - 'a' + 'A');
    return text;
}

std::string many(std::size_t count, const std::string& what) {
    return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

std::vector<NodeId> those(const ClusterStatus& status, const std::function<bool(NodeId)>& are) {
    std::vector<NodeId> found;
    for (const auto& [node, seen] : status.nodes) {
        if (are(node)) {
            found.push_back(node);
        }
    }
    return found;
}

// These say what is wrong, and what to do. The worst comes first: operators read one sentence.

std::string hanging_disks(const ClusterStatus& status) {
    const auto hung = those(status, [&](NodeId node) { return status.nodes.at(node).disk_hangs; });
    return hung.empty() ? ""
                        : "The disk of " + names_of(hung) +
                              " hangs or has failed a write, and other nodes take over where they "
                              "can. Check the device, and restart the node if the device is well.";
}

std::string stuck_directory(const ClusterStatus& status) {
    const auto is_up = [&](NodeId node) { return status.is_up(node); };
    const auto full =
        those(status, [&](NodeId node) { return status.nodes.at(node).disk_is_full; });
    const auto appends = [&](NodeId node) {
        return is_up(node) && !std::ranges::binary_search(full, node);
    };
    if (!is_directory_majority(status.directory, status.directory_group, is_up) ||
        is_directory_majority(status.directory, status.directory_group, appends)) {
        return "";
    }
    const auto silent = those(status, [&](NodeId node) { return !is_up(node); });
    return "The disk of " + names_of(full) +
           " is full, so the cluster's metadata cannot change, and no failover can finish. Free "
           "some space" +
           (silent.empty() ? "." : ", or start " + names_of(silent) + " again.");
}

std::string short_disks(const ClusterStatus& status) {
    const auto full = those(status, [&](NodeId node) {
        const auto& disk = status.nodes.at(node).disk;
        return disk && disk->is_short && status.is_up(node);
    });
    return full.empty() ? ""
                        : capital(names_of(full)) + (full.size() == 1 ? " has" : " have") +
                              " too little disk space for writes; they resume when space is freed.";
}

std::string silent_nodes(const ClusterStatus& status) {
    const auto silent = those(status, [&](NodeId node) { return !status.is_up(node); });
    if (silent.empty()) {
        return "";
    }
    const bool one = silent.size() == 1;
    const std::string lost = status.leaderless == 0
                                 ? std::string()
                                 : ", and " + many(status.leaderless, "partition") +
                                       (status.leaderless == 1 ? " has" : " have") +
                                       " no leader: keys there cannot be written";
    const bool has_majority = is_directory_majority(
        status.directory, status.directory_group, [&](NodeId node) { return status.is_up(node); });
    const std::string otherwise = has_majority
                                      ? "if a disk is lost for good, or so old that its node stops "
                                        "again: distkv cluster remove " +
                                            to_string(silent.front()) + " --dead."
                                      : "the metadata group has no majority until then. The last "
                                        "resort: distkv cluster recover.";
    if (const std::string advice = failover_advice(status); has_majority && !advice.empty()) {
        return capital(names_of(silent)) + (one ? " is" : " are") + " silent. " + advice;
    }
    return capital(names_of(silent)) + (one ? " is" : " are") + " silent" + lost + ". Start " +
           (one ? "it" : "them") + " again; " + otherwise;
}

// A silent node does not hide a full disk: the disk may be what stops the writes.
std::string silent_or_short(const ClusterStatus& status) {
    const std::string silent = silent_nodes(status);
    const std::string disks = short_disks(status);
    return silent + (silent.empty() || disks.empty() ? "" : " ") + disks;
}

std::string forgotten_decisions(const ClusterStatus& status) {
    const auto nodes =
        those(status, [&](NodeId node) { return status.directory.find(node)->knows_more; });
    return nodes.empty() ? ""
                         : fmt::format(
                               "The cluster has lost changes of keyspaces, users or nodes, as "
                               "after a start on an old disk, and may have lost writes. They are "
                               "still on {}, which must stay off. Check the users, and see \"Disks "
                               "that fail\" in docs/operate/failover.md.",
                               names_of(nodes));
}

// A node that comes back with an empty disk joins under a new number.
std::string replaced_nodes(const ClusterStatus& status) {
    const auto address = [&](NodeId node) {
        return status.directory.find(node)->info.endpoints.peer;
    };
    for (const NodeId old : those(status, [&](NodeId node) { return !status.is_up(node); })) {
        const auto heirs = those(status, [&](NodeId node) {
            return node > old && status.is_up(node) && address(node) == address(old);
        });
        if (!heirs.empty()) {
            return fmt::format(
                "Node {} has joined with an empty disk at the address of node {}, which is silent. "
                "If the old disk is lost for good: distkv cluster remove {} --dead. Its replicas "
                "are then rebuilt.",
                to_string(heirs.front()), old, old);
        }
    }
    return "";
}

// After a start, two nodes need a moment to hear each other, and the rest another to learn of it.
constexpr Duration kSettled = std::chrono::seconds(5);

std::string cut_links(const ClusterStatus& status) {
    const auto misses = [&status](const NodeStatus& seen, NodeId other) {
        return status.is_large ? seen.misses.contains(other) : !seen.hears.contains(other);
    };
    for (const auto& [one, seen] : status.nodes) {
        for (const auto& [other, seen_too] : status.nodes) {
            if (one < other && std::min(seen.hears_for, seen_too.hears_for) >= kSettled &&
                (misses(seen, other) || misses(seen_too, one)) && status.is_up(one) &&
                status.is_up(other)) {
                return capital(names_of({one, other})) +
                       " do not hear each other, though both are up: check the network between "
                       "them." +
                       (status.leaderless == 0 ? ""
                                               : " There is no leader for " +
                                                     many(status.leaderless, "partition") + ".");
            }
        }
    }
    return "";
}

std::string lost_partitions(const directory::Overview& overview) {
    for (const directory::KeyspaceOverview& keyspace : overview.keyspaces) {
        if (keyspace.lost_majority > 0) {
            return many(keyspace.lost_majority, "partition") + " of keyspace '" + keyspace.name +
                   "' lost most replicas for good, so keys there cannot be written. Read what is "
                   "left with level=eventual, then drop the keyspace.";
        }
    }
    return "";
}

std::string troubled_nodes(const ClusterStatus& status) {
    const auto off = those(status, [&](NodeId node) { return status.nodes.at(node).clock_is_off; });
    if (!off.empty()) {
        const auto refusing = those(status, [&](NodeId node) {
            return status.is_up(node) &&
                   status.nodes.at(node).alarms.has(control::Condition::kRefusesWrites);
        });
        return "The clock of " + names_of(off) +
               " disagrees with the others: repair its time service." +
               (refusing.empty() ? ""
                                 : " Its messages come faster than light, so its writes are "
                                   "refused on " +
                                       names_of(refusing) + ".");
    }
    for (const auto& [node, seen] : status.nodes) {
        if (const std::string why = why_it_stays(status, node); !why.empty()) {
            return capital(why) + ".";
        }
    }
    return "";
}

std::string alarms_of_regions(const ClusterStatus& status) {
    using enum control::Condition;
    constexpr std::pair<control::Condition, std::string_view> kAlarms[] = {
        {kOutdated,
         "An active keyspace has lost data on {}, as after a start on an old disk, and serves "
         "nothing there. Run `distkv region drop` for that region, then add it again."},
        {kDiverged,
         "A Raft group has lost entries that are still on {}, as after a start on an old disk. "
         "Keep that data: lost writes are listed as orphans while their partition has a leader."},
        {kRegionsDiffer,
         "Regions differ although they have the same writes. The log of {} names the keys, "
         "under regions_differ. For an active keyspace, see `distkv conflicts list`."},
        {kDamageStays,
         "A replica is damaged, and cannot be replaced until enough sound ones are up. The log of "
         "{} names it, under replica_differs. If none is sound, restore a backup."},
        {kFutureStamps,
         "Writes of another region have timestamps over a minute ahead, and wait to be merged on "
         "{}. Check that region's clocks."},
        {kUnsigned,
         "Writes of an audited keyspace have waited over two minutes to be signed on {}. If it is "
         "not just catching up, its log says why, under journal_not_signed."}};
    for (const auto& [alarm, text] : kAlarms) {
        const auto nodes = those(status, [&](NodeId node) {
            return status.is_up(node) && status.nodes.at(node).alarms.has(alarm);
        });
        if (nodes.empty()) {
            continue;
        }
        // Such a replica may not vote, so a group of two voters has lost its majority with it.
        const bool has_stalled = alarm == kDiverged && status.leaderless > 0;
        return fmt::format(fmt::runtime(text), names_of(nodes)) +
               (has_stalled ? fmt::format(" Now {} no leader, so keys there cannot be written.",
                                          many(status.leaderless, "partition") +
                                              (status.leaderless == 1 ? " has" : " have"))
                            : "");
    }
    return "";
}

std::string waiting_homes(const ClusterStatus& status) {
    const auto leaders =
        those(status, [&](NodeId node) { return status.nodes.at(node).home_waits; });
    return leaders.empty()
               ? ""
               : "Some partitions led by " + names_of(leaders) +
                     " take no writes: they wait for their replicas, another region or the "
                     "metadata group. If that lasts, see the logs and `distkv region status`.";
}

std::string stopped_commit_waits(const ClusterStatus& status) {
    const std::string missing = missing_clock_bounds(status);
    for (const auto& [id, keyspace] : status.directory.contents().keyspaces) {
        if (!missing.empty() && keyspace.commit_wait &&
            keyspace.state == directory::KeyspaceState::kLive) {
            return fmt::format(
                "Keyspace '{}' has commit-wait and may refuse writes, because {}; or set "
                "commit_wait=false.",
                keyspace.name, missing);
        }
    }
    return "";
}

// Counts the nodes that can be given replicas, once they are up and have joined.
std::size_t takers(const ClusterStatus& status, directory::RegionId region = {}) {
    return those(status,
                 [&](NodeId node) {
                     const directory::Member& member = *status.directory.find(node);
                     return member.state != directory::MemberState::kDraining &&
                            !directory::holds_no_data(member) &&
                            (region == directory::RegionId{} || member.region == region);
                 })
        .size();
}

std::string missing_replicas(const ClusterStatus& status, const directory::Overview& overview) {
    const std::size_t nodes = takers(status);
    for (const directory::KeyspaceOverview& keyspace : overview.keyspaces) {
        if (keyspace.short_of > 0 && keyspace.replication_factor > nodes) {
            return fmt::format(
                "Keyspace '{}' needs {} replicas, and there {}{}: one more failure may stop "
                "writes. Add a node: distkv cluster add.",
                keyspace.name, keyspace.replication_factor, nodes == 1 ? "is " : "are ",
                many(nodes, "node"));
        }
    }
    return "";
}

}  // namespace

bool ClusterStatus::is_up(NodeId node) const {
    return node == here || std::ranges::any_of(nodes, [node](const auto& at) {
               return at.second.hears.contains(node) ||
                      (at.first == node && at.second.is_heard_by_voters);
           });
}

ClusterStatus gather_status(const directory::State& directory, const control::Probes& probes) {
    const NodeId here = probes.here();
    ClusterStatus status{.directory = directory, .here = here, .nodes = {}};
    status.directory_group = probes.directory_group();
    status.is_large = probes.is_large();
    status.now = Hlc::at(probes.wall_now());
    const control::Sight sight = control::sight_of(directory, probes);
    for (const auto& [node, member] : directory.contents().members) {
        if (member.is_removed()) {
            continue;
        }
        NodeStatus& seen = status.nodes[node];
        const control::AddressGossip::Last* const last = probes.gossip().last_of(node);
        if (last != nullptr) {
            seen.lacks_clock_bound = last->news.lacks_clock_bound;
        }
        seen.disk = sight.disk_of(node);
        // If a node is silent, it is unknown which nodes it hears now.
        seen.is_heard_by_voters = probes.is_hearsay(node) && probes.is_up(node);
        if (last != nullptr && probes.is_up(node) && !seen.is_heard_by_voters) {
            seen.misses = last->news.misses;
            seen.hears = {last->news.hears.begin(), last->news.hears.end()};
            seen.hears_for = probes.now() - last->hears_since;
        }
        seen.heard_ago = seen.is_heard_by_voters ? std::nullopt : probes.heard_ago(node);
        seen.disk_hangs = probes.reports(node, control::Condition::kDiskHangs);
        seen.disk_is_full = probes.reports(node, control::Condition::kDiskFull);
        seen.home_waits = probes.reports(node, control::Condition::kHomeWaits);
        seen.alarms = probes.conditions_of(node);
        seen.ahead = probes.stamps_ahead_on(node);
        seen.clock_is_off = probes.clocks().off().contains(node);
    }
    for (const auto& [group, branch] : directory.contents().branches) {
        if (probes.leader_of(group) == NodeId{} && !branch.is_twin() &&
            directory.find(branch.keyspace)->state == directory::KeyspaceState::kLive) {
            ++(branch.is_sole_home() ? status.leaderless : status.leaderless_branches);
            status.without_leader.insert(group);
        }
    }
    return status;
}

std::string missing_clock_bounds(const ClusterStatus& status) {
    const auto lacking = those(status, [&](NodeId node) {
        return status.nodes.at(node).lacks_clock_bound && status.is_up(node);
    });
    return lacking.empty() ? ""
                           : "the clock error of " + names_of(lacking) +
                                 " has no bound within the limit: run chrony or ClockBound there, "
                                 "or set clock.error_ms (`distkv clock` tells more)";
}

std::string why_it_stays(const ClusterStatus& status, NodeId node) {
    const directory::Member* const member = status.directory.find(node);
    if (member == nullptr || member->state != directory::MemberState::kDraining) {
        return "";
    }
    for (const GroupId group : status.directory.branches_on(node)) {
        const directory::Branch& branch = *status.directory.find(group);
        const directory::Keyspace& keyspace = *status.directory.find(branch.keyspace);
        const std::size_t others = takers(status, branch.region);
        const std::uint64_t wanted = status.directory.replicas_wanted(branch);
        if (wanted > others) {
            return fmt::format(
                "node {} cannot be drained: keyspace '{}' needs {}, and without it only {} could "
                "hold them. Add a node (distkv cluster add), and draining continues; or let it "
                "stay: distkv cluster undrain {}",
                node, keyspace.name, many(wanted, "replica"), many(others, "node"), node);
        }
    }
    return "";
}

namespace {

Verdict verdict_on_the_present(const ClusterStatus& status) {
    const directory::Overview overview = directory::describe(status.directory, 0);
    const std::string modes = changes_of_keyspaces(status.directory);
    const std::string ahead = stamps_ahead(status);  // It may last for days, and hides nothing.
    for (const std::string& wrong :
         {hanging_disks(status), stuck_directory(status), forgotten_decisions(status),
          lost_branches(status.directory), lost_partitions(overview), replaced_nodes(status),
          alarms_of_regions(status), silent_or_short(status), cut_links(status),
          narrow_spans(status.directory), troubled_nodes(status), stopped_homes(status.directory),
          stopped_commit_waits(status), waiting_homes(status), missing_replicas(status, overview),
          ahead}) {
        if (!wrong.empty()) {
            std::string text = wrong;
            text += ahead.empty() || wrong == ahead ? "" : " " + ahead;
            text += modes.empty() ? "" : fmt::format(" Meanwhile {}.", modes);
            return {.healthy = false, .text = text};
        }
    }
    if (status.leaderless > 0) {
        return {.healthy = false,
                .text = many(status.leaderless, "partition") +
                        (status.leaderless == 1 ? " has" : " have") +
                        " no leader right now: an election takes a second or two."};
    }
    if (status.leaderless_branches > 0) {
        return {.healthy = false,
                .text =
                    "Some copies in other regions have no leader right now: an election takes a "
                    "second or two."};
    }
    // This may last for days, so it hides nothing else.
    for (const auto& [id, keyspace] : status.directory.contents().keyspaces) {
        if (const Result<void> open = check_access(keyspace); !open) {
            return {.healthy = false, .text = capital(open.error().detail)};
        }
    }
    std::size_t changing = 0;
    std::size_t short_of = 0;
    for (const directory::KeyspaceOverview& keyspace : overview.keyspaces) {
        changing += keyspace.changing;
        short_of += keyspace.short_of;
    }
    std::string moving = changing == 0 ? std::string()
                                       : "; " + many(changing, "partition") +
                                             (changing == 1 ? " is" : " are") + " moving";
    if (changing == 0 && short_of > 0) {  // Between two rounds of moves.
        moving += "; replicas are still to come for " + many(short_of, "partition");
    }
    moving += modes.empty() ? "" : "; " + modes;
    for (const auto& [id, keyspace] : status.directory.contents().keyspaces) {
        if (!keyspace.unconfirmed.empty() && keyspace.state == directory::KeyspaceState::kLive &&
            !directory::unconfirmed_nodes(status.directory, keyspace).empty()) {
            moving += "; keyspace '" + keyspace.name + "' is pinning";
        }
    }
    return {.healthy = true,
            .text = "Healthy: " + many(status.nodes.size(), "node") + " up" + moving + "."};
}

}  // namespace

bool takes_all_writes(const ClusterStatus& status) {
    const directory::State& state = status.directory;
    const auto appends = [&status](NodeId node) {
        const auto seen = status.nodes.find(node);
        return seen != status.nodes.end() && status.is_up(node) && !seen->second.disk_hangs &&
               !(seen->second.disk && seen->second.disk->is_short);
    };
    const directory::Member* const here = state.find(status.here);
    for (const auto& [group, branch] : state.contents().branches) {
        const directory::Keyspace& keyspace = *state.find(branch.keyspace);
        // In an active keyspace, the clients of this node write to its own region.
        const bool takes_writes =
            branch.is_sole_home() ||
            (!keyspace.rules().has_home && here != nullptr && branch.region == here->region);
        if (keyspace.state == directory::KeyspaceState::kLive && takes_writes &&
            !branch.is_twin() &&
            (!control::has_live_majority({appends, {}}, branch) || !check_access(keyspace))) {
            return false;
        }
    }
    const auto outdated = those(status, [&](NodeId node) {
        return status.is_up(node) &&
               status.nodes.at(node).alarms.has(control::Condition::kOutdated);
    });
    return status.leaderless == 0 && outdated.empty() && stopped_homes(state).empty() &&
           stopped_commit_waits(status).empty() && waiting_homes(status).empty();
}

// No other trouble may hide a loss.
Verdict verdict_on(const ClusterStatus& status) {
    Verdict verdict = verdict_on_the_present(status);
    verdict.text += forgotten_writes(status);
    return verdict;
}

}  // namespace distkv::admin
