// What `cluster status` says when the silent nodes are, or were, the home of a keyspace.
#include "admin/status/cluster_status.h"
#include "admin/status/safety.h"
#include "control/reconcile/healing.h"
#include "directory/global.h"

namespace distkv::admin {

namespace {

// Each is worse than the one before.
enum class Fate : std::uint8_t { kUntouched, kFailedOver, kFailsOver, kWaits };

struct Advice {
    Fate fate = Fate::kUntouched;
    std::string text;
};

bool lacks_majority(const ClusterStatus& status, GroupId group) {
    const control::Sight sight{[&status](NodeId node) { return status.is_up(node); }, {}};
    return !control::has_live_majority(sight, *status.directory.find(group));
}

Advice advise_on_home(const Safety& safety, GroupId home) {
    const directory::State& state = safety.state;
    const directory::Branch& branch = *state.find(home);
    if (!safety.is_silent(home) || state.cluster().regions.size() == 1) {
        return {};
    }
    const directory::Keyspace& keyspace = *state.find(branch.keyspace);
    const directory::FailoverRule rule = keyspace.protection.failover;
    const std::string& region = state.cluster().regions.at(branch.region).name;
    if (std::ranges::all_of(state.followers_of(home), safety.is_silent)) {
        return {Fate::kWaits, "Keyspace '" + keyspace.name + "' takes no writes without " + region +
                                  ", and no other region can take over. Start it again."};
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
                              " (`failover plan " + region + "` says what that loses)."};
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
        std::string first;  // What must happen before the copy can be rebuilt.
        for (const directory::RegionId region : keyspace.regions) {
            const std::vector<GroupId> groups = state.branches_in(id, region);
            const bool is_lost = std::ranges::any_of(groups, [&](GroupId group) {
                return directory::has_lost_majority(*state.find(group));
            });
            if (std::ranges::any_of(groups, [&](GroupId group) {
                    const directory::Branch& branch = *state.find(group);
                    return branch.is_sole_home() && directory::has_lost_majority(branch);
                })) {
                first = "its home has moved (distkv failover run " +
                        state.cluster().regions.at(region).name + ") and ";
            }
            if (!groups.empty()) {
                std::string& names = is_lost ? lost : whole;
                names += (names.empty() ? "" : ",") + state.cluster().regions.at(region).name;
            }
        }
        if (!lost.empty() && !whole.empty() && keyspace.state == directory::KeyspaceState::kLive) {
            return ("Keyspace '" + keyspace.name + "' has lost its copy in ")
                .append(lost)
                .append(". It is rebuilt once " + first + "a node is up there ")
                .append("(distkv cluster add). To give up the copy: distkv keyspace set ")
                .append(keyspace.name + " regions=" + whole + " --yes");
        }
    }
    return "";
}

}  // namespace distkv::admin
