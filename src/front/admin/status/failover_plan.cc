#include "admin/status/failover_plan.h"

#include <algorithm>
#include <utility>

#include "control/directory_copy.h"
#include "control/failover/standbys.h"

namespace distkv::node {

using base::GroupId;
using directory::FailoverCause;
using directory::KeyspaceId;
using directory::RegionId;
using directory::State;
using wire::Json;

namespace {

constexpr const char* kWayNames[] = {"planned", "lossless", "forced", "undecided", "impossible"};
constexpr const char* kCauseNames[] = {"silence", "forced", "planned", "old disk", "cannot write"};

// Two commands of the directory, and about two round trips between the branches.
constexpr std::uint64_t kFailoverRoundTrips = 4;
// A rough estimate of how long successors list and take back the writes above their cut.
constexpr std::uint64_t kCutTakesMs = 1000;

std::pair<FailoverWay, RegionId> plan_home(const Safety& safety, GroupId home,
                                           const control::Survivors& survivors) {
    const State& state = safety.state;
    const directory::Branch& home_branch = *state.find(home);
    std::vector<GroupId> others;
    std::ranges::copy_if(state.followers_of(home), std::back_inserter(others),
                         [&](GroupId branch) { return survivors.contains(branch); });
    control::sort_as_standbys(state, home, others);
    const auto to = [&](FailoverWay way, auto branch) {
        return branch == others.end() ? std::pair(FailoverWay::kImpossible, RegionId{})
                                      : std::pair(way, state.find(*branch)->region);
    };
    if (home_branch.deposed == directory::Deposed::kNo) {
        const bool is_heard = std::ranges::any_of(others, [&](GroupId branch) {
            return survivors.at(branch).silence < control::kFailoverSilence;
        });
        // A home that cannot write may be unable to seal its log, so it is deposed like a dead one.
        const bool can_write = safety.can_write(home);
        if (can_write && survivors.contains(home)) {
            return to(FailoverWay::kPlanned, std::ranges::find_if(others, [&](GroupId branch) {
                          return !state.is_paused(*state.find(branch)) && safety.can_write(branch);
                      }));
        }
        if (can_write && (is_heard || !safety.is_silent(home))) {
            return to(FailoverWay::kUndecided, std::ranges::find_if(others, safety.can_write));
        }
    }
    // A full standby still vouches for the writes, but the home ends up in a region with room.
    const auto is_confirmed = [&](GroupId branch) {
        return std::ranges::binary_search(home_branch.standbys.confirmed, branch);
    };
    const bool has_standby = std::ranges::any_of(others, is_confirmed);
    const auto standby = std::ranges::find_if(
        others, [&](GroupId branch) { return is_confirmed(branch) && safety.can_write(branch); });
    return to(has_standby ? FailoverWay::kLossless : FailoverWay::kForced,
              standby != others.end() ? standby : std::ranges::find_if(others, safety.can_write));
}

Json region_named(const State& state, RegionId region) {
    return region == RegionId{} ? Json() : Json(state.cluster().regions.at(region).name);
}

// Estimates the time from the decision to the new home.
std::uint64_t takes_ms(bool is_forced, const RegionReports& reports) {
    std::uint64_t longest_us = 0;
    for (const auto& [node, report] : reports) {
        for (const auto& [other, us] : report.round_trips_us) {
            longest_us = std::max(longest_us, us);
        }
    }
    constexpr std::uint64_t kPermissionMs =
        control::kDirectoryPermission / std::chrono::milliseconds(1);
    return (is_forced ? kPermissionMs + kCutTakesMs : 0) + kFailoverRoundTrips * longest_us / 1000;
}

Json keyspace_plan_json(const Safety& safety, const KeyspacePlan& plan,
                        const RegionReports& reports) {
    const directory::Keyspace& keyspace = *safety.state.find(plan.keyspace);
    std::vector<GroupId> homes;
    bool is_exposed = false;
    for (const auto& [home, way] : plan.homes) {
        homes.push_back(home);
        is_exposed = is_exposed || safety.standbys_of(home).empty();
    }
    const directory::FailoverRule rule = keyspace.protection.failover;
    const bool is_automatic = rule == directory::FailoverRule::kAlways ||
                              (rule == directory::FailoverRule::kLossless && !is_exposed);
    // A paused region takes no hand-over, but it can succeed a home that has died.
    const Rpo rpo = safety.rpo_of(homes, reports);
    const bool can = plan.way != FailoverWay::kImpossible || rpo.us.has_value();
    constexpr std::uint64_t kSilenceMs = control::kFailoverSilence / std::chrono::milliseconds(1);
    Json::Object json{{"keyspace", keyspace.name},
                      {"partitions", homes.size()},
                      {"way", kWayNames[std::to_underlying(plan.way)]},
                      {"to", region_named(safety.state, plan.to)},
                      {"takes_ms", plan.way < FailoverWay::kUndecided
                                       ? Json(takes_ms(plan.way == FailoverWay::kForced, reports))
                                       : Json()},
                      {"automatic", can && is_automatic},
                      {"rto_ms", can ? Json(kSilenceMs + takes_ms(is_exposed, reports)) : Json()}};
    if (keyspace.protection.acknowledge == directory::Acknowledge::kSync &&
        keyspace.regions.size() == 2) {
        json.emplace_back("lacks_standby", true);
    }
    if (!plan.obstacle.empty()) {
        json.emplace_back("obstacle", plan.obstacle);
    }
    rpo.add_to(json);
    return json;
}

// Only voters that have just answered count as left.
Json majority_json(const State& state, RegionId region, const RegionReports& reports,
                   const raft::Membership& group) {
    std::uint64_t voters = 0;
    std::uint64_t left = 0;
    for (const auto& [node, member] : state.contents().members) {
        if (group.is_voter(member.directory_replica)) {
            ++voters;
            left += member.region != region && reports.contains(node) ? 1 : 0;
        }
    }
    return Json::Object{{"voters", voters}, {"left", left}, {"keeps_majority", left > voters / 2}};
}

// The partitions of a region fall silent at slightly different times, and the first may have moved
// before the last are deposed. The directory then has two records of what was one failover.
bool continues(const directory::Failover& first, const directory::Failover& next,
               std::uint64_t partitions) {
    constexpr std::uint64_t kApartMsMin = 2000;  // Not every cause begins with a silence.
    return next.cause == first.cause && next.cause != FailoverCause::kPlanned &&
           next.from == first.from && first.partitions + next.partitions <= partitions &&
           next.decided.micros() <=
               first.finished.micros() + std::max(next.silent_ms, kApartMsMin) * 1000;
}

std::vector<directory::Failover> joined_failovers(const directory::Keyspace& keyspace) {
    std::vector<directory::Failover> all;
    for (const directory::Failover& next : keyspace.failovers) {
        if (all.empty() || !continues(all.back(), next, keyspace.partitions)) {
            all.push_back(next);
            continue;
        }
        directory::Failover& first = all.back();
        if (next.lossy > 0) {
            first.kept_until =
                first.lossy == 0 ? next.kept_until : std::min(first.kept_until, next.kept_until);
        }
        if (next.quorum_kept_until) {
            first.quorum_kept_until =
                std::min(*next.quorum_kept_until, first.quorum_kept_until.value_or(time::kHlcMax));
        }
        first.is_unverified = first.is_unverified || next.is_unverified;
        first.is_cut = false;  // Only a record of all partitions is cut.
        first.to = first.to == first.from ? next.to : first.to;
        first.finished = std::max(first.finished, next.finished);
        first.partitions += next.partitions;
        first.settled += next.settled;
        first.lossy += next.lossy;
    }
    return all;
}

Json failover_json(const State& state, KeyspaceId id, const directory::Failover& one) {
    // A planned failover gives up the homes that are deposed meanwhile, perhaps all of them.
    const bool is_finished = one.is_finished() && one.settled > 0;
    const std::uint64_t took_us =
        std::max(one.finished, one.decided).micros() - one.decided.micros();
    // A branch that has never heard its home keeps nothing, and has no stamp.
    const bool has_stamp = one.lossy > 0 && one.kept_until != time::Hlc{};
    const auto quorum = one.quorum_kept_until.transform(
        [&](time::Hlc kept) { return std::max(kept, state.find(id)->created); });
    return Json::Object{
        {"id", one.id},
        {"keyspace", state.find(id)->name},
        {"cause", kCauseNames[std::to_underlying(one.cause)]},
        {"from", region_named(state, one.from)},
        {"to", one.settled == 0 ? Json() : region_named(state, one.to)},
        {"state", is_finished                    ? "finished"
                  : is_under_way(state, id, one) ? "under way"
                                                 : "overtaken"},
        {"decided", time::to_string(one.decided.physical())},
        {"silent_ms", one.silent_ms},
        {"took_ms", is_finished ? Json(took_us / 1000) : Json()},
        {"partitions", one.partitions},
        {"settled", one.settled},
        {"lossy", one.lossy},
        {"cut", one.is_cut},
        {"unverified", one.is_unverified},
        {"kept_until", has_stamp ? Json(time::to_string(one.kept_until.physical())) : Json()},
        {"quorum_kept_until", quorum ? Json(time::to_string(quorum->physical())) : Json()}};
}

}  // namespace

std::vector<KeyspacePlan> plan_failover(const Safety& safety, RegionId region,
                                        const control::Survivors& survivors) {
    std::vector<KeyspacePlan> plans;
    for (const auto& [id, keyspace] : safety.state.contents().keyspaces) {
        KeyspacePlan plan{.keyspace = id};
        for (const GroupId home : safety.state.branches_in(id)) {
            if (has_safety(keyspace) && safety.state.find(home)->region == region) {
                const auto [way, to] = plan_home(safety, home, survivors);
                plan.homes[home] = way;
                plan.to = way >= plan.way ? to : plan.to;
                plan.way = std::max(plan.way, way);
            }
        }
        if (!plan.homes.empty()) {
            plans.push_back(std::move(plan));
        }
    }
    return plans;
}

std::vector<directory::FailOver> commands_for(const State& state,
                                              const std::vector<KeyspacePlan>& plans) {
    // The first command for a keyspace gives its failover the cause, so the worse one goes first.
    directory::FailOver forced{.cause = FailoverCause::kForced};
    directory::FailOver lossless{.cause = FailoverCause::kSilence};
    std::vector<directory::FailOver> commands;
    for (const KeyspacePlan& plan : plans) {
        if (plan.way >= FailoverWay::kUndecided) {
            continue;
        }
        directory::FailOver planned{.cause = FailoverCause::kPlanned, .to = plan.to};
        for (const auto& [home, way] : plan.homes) {
            directory::FailOver& command = way == FailoverWay::kForced     ? forced
                                           : way == FailoverWay::kLossless ? lossless
                                                                           : planned;
            command.homes[home] = state.find(home)->epoch;
        }
        commands.push_back(std::move(planned));
    }
    commands.insert(commands.begin(), {std::move(forced), std::move(lossless)});
    std::erase_if(commands, [](const auto& command) { return command.homes.empty(); });
    return commands;
}

Json plan_json(const Safety& safety, RegionId region, const std::vector<KeyspacePlan>& plans,
               const RegionReports& reports, const raft::Membership& directory_group) {
    Json::Array keyspaces;
    for (const KeyspacePlan& plan : plans) {
        keyspaces.push_back(keyspace_plan_json(safety, plan, reports));
    }
    return Json::Object{
        {"region", region_named(safety.state, region)},
        {"directory", majority_json(safety.state, region, reports, directory_group)},
        {"keyspaces", std::move(keyspaces)}};
}

Json failovers_json(const State& state, const Obstacle& obstacle) {
    std::multimap<std::uint64_t, Json> by_id;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        for (const directory::Failover& one : joined_failovers(keyspace)) {
            Json::Object json = *failover_json(state, id, one).members();
            if (obstacle && one.cause == FailoverCause::kPlanned && is_under_way(state, id, one)) {
                if (std::string why = obstacle(id, keyspace.regions.front()); !why.empty()) {
                    json.emplace_back("obstacle", std::move(why));
                }
            }
            by_id.emplace(one.id, std::move(json));
        }
    }
    Json::Array all;
    for (auto& [id, json] : by_id) {
        all.push_back(std::move(json));
    }
    return Json::Object{{"failovers", std::move(all)}};
}

}  // namespace distkv::node
