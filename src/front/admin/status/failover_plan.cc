#include "admin/status/failover_plan.h"

#include "control/directory_copy.h"
#include "control/failover/standbys.h"

namespace distkv::admin {

using directory::FailoverCause;
using directory::RegionId;
using directory::State;

namespace {

constexpr const char* kCauseNames[] = {"silence", "forced", "planned", "old disk", "cannot write"};

// Two commands of the directory, and about two round trips between the branches.
constexpr std::uint64_t kFailoverRoundTrips = 4;
// A rough estimate of how long the new homes need to list and undo the writes after the point to
// which they roll back.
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
    const auto is_fit = [&](GroupId branch) {
        return safety.can_write(branch) && !safety.runs_ahead(branch);
    };
    if (home_branch.deposed == directory::Deposed::kNo) {
        const bool is_heard = std::ranges::any_of(others, [&](GroupId branch) {
            return survivors.at(branch).silence < control::kFailoverSilence;
        });
        // A home that cannot write may be unable to seal its log, so it is deposed like a dead one.
        const bool can_write = safety.can_write(home);
        if (can_write && survivors.contains(home)) {
            return to(FailoverWay::kPlanned, std::ranges::find_if(others, [&](GroupId branch) {
                          return !state.is_paused(*state.find(branch)) && is_fit(branch) &&
                                 !is_draining(state, state.find(branch)->region);
                      }));
        }
        if (can_write && (is_heard || !safety.is_silent(home))) {
            return to(FailoverWay::kUndecided, std::ranges::find_if(others, safety.can_write));
        }
    }
    // This is the choice of control::successor_of().
    const auto foremost = std::ranges::max_element(others, {}, [&](GroupId branch) {
        return std::tuple(survivors.at(branch).tip, safety.can_write(branch), is_fit(branch));
    });
    if (foremost != others.end() && safety.runs_ahead(*foremost)) {
        return to(FailoverWay::kForced, foremost);
    }
    // A standby with a full disk still proves that no write is lost, but the home must end up in a
    // region that has room.
    const auto is_confirmed = [&](GroupId branch) {
        return std::ranges::binary_search(home_branch.standbys.confirmed, branch);
    };
    const bool has_standby = std::ranges::any_of(others, is_confirmed);
    const auto standby = std::ranges::find_if(
        others, [&](GroupId branch) { return is_confirmed(branch) && is_fit(branch); });
    return to(has_standby ? FailoverWay::kLossless : FailoverWay::kForced,
              standby != others.end() ? standby : std::ranges::find_if(others, is_fit));
}

std::optional<std::string> region_named(const State& state, RegionId region) {
    return region == RegionId{} ? std::nullopt
                                : std::optional(state.cluster().regions.at(region).name);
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

KeyspaceFailover keyspace_failover(const Safety& safety, const KeyspacePlan& plan,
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
    // A paused region cannot take a planned hand-over, but it can succeed a home that has died.
    const Rpo rpo = safety.rpo_of(homes, reports);
    const bool can = plan.way != FailoverWay::kImpossible || rpo.us.has_value();
    constexpr std::uint64_t kSilenceMs = control::kFailoverSilence / std::chrono::milliseconds(1);
    KeyspaceFailover info{.keyspace = keyspace.name,
                          .partitions = homes.size(),
                          .way = plan.way,
                          .to = region_named(safety.state, plan.to),
                          .automatic = can && is_automatic,
                          .rpo = rpo.info()};
    if (plan.way < FailoverWay::kUndecided) {
        info.takes_ms = takes_ms(plan.way == FailoverWay::kForced, reports);
    }
    if (can) {
        info.rto_ms = kSilenceMs + takes_ms(is_exposed, reports);
    }
    if (keyspace.protection.acknowledge == directory::Acknowledge::kSync &&
        keyspace.regions.size() == 2) {
        info.lacks_standby = true;
    }
    if (!plan.obstacle.empty()) {
        info.obstacle = plan.obstacle;
    }
    return info;
}

// Only voters that have just answered count as left.
DirectoryVoters voters_left(const State& state, RegionId region, const RegionReports& reports,
                            const raft::Membership& group) {
    std::uint64_t voters = 0;
    std::uint64_t left = 0;
    for (const auto& [node, member] : state.contents().members) {
        if (group.is_voter(member.directory_replica)) {
            ++voters;
            left += member.region != region && reports.contains(node) ? 1 : 0;
        }
    }
    return {.voters = voters, .left = left, .keeps_majority = left > voters / 2};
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

// A home that has resigned for its old disk, and has found no successor, goes on with what it has.
// Its record names no loss. Another record does, if the home could tell how much it lacks.
std::vector<directory::Failover> with_lone_homes(const std::vector<directory::Failover>& records) {
    std::vector<directory::Failover> all;
    for (directory::Failover one : records) {
        const auto names_its_loss = [&one](const directory::Failover& other) {
            return other.is_of_forgotten_writes() && other.from == one.from &&
                   other.loss_revision > one.id && other.decided <= one.finished.ahead_by(10min);
        };
        if (one.cause == FailoverCause::kOldDisk && one.from == one.to && one.lossy == 0 &&
            one.is_finished()) {
            if (std::ranges::any_of(records, names_its_loss)) {
                continue;
            }
            one.lossy = one.settled;
        }
        all.push_back(one);
    }
    return all;
}

std::vector<directory::Failover> joined_failovers(const directory::Keyspace& keyspace) {
    std::vector<directory::Failover> all;
    for (const directory::Failover& next : with_lone_homes(keyspace.failovers)) {
        if (all.empty() || !continues(all.back(), next, keyspace.partitions)) {
            all.push_back(next);
            continue;
        }
        directory::Failover& first = all.back();
        first.add_losses_of(next);
        first.is_unverified = first.is_unverified || next.is_unverified;
        first.is_cut = false;  // Only a record of all partitions is cut.
        first.to = first.to == first.from ? next.to : first.to;
        first.finished = std::max(first.finished, next.finished);
        first.partitions += next.partitions;
        first.settled += next.settled;
    }
    return all;
}

// Returns the id of a later failover that may have brought back writes which `earlier` has lost.
//
// If the later failover keeps no more than the earlier one, it has promoted a region that never
// followed the home in between. That region may still have the lost writes, unless the keyspace was
// rolled back to a single point in time (a cut). The same holds for an old disk from before the
// earlier failover. But a second start on an old disk only loses the same writes again.
std::optional<std::uint64_t> reviver_of(const directory::Failover& earlier,
                                        const directory::Keyspace& keyspace) {
    for (const directory::Failover& later : joined_failovers(keyspace)) {
        if (earlier.lossy > 0 && later.id > earlier.id && later.lossy > 0 && !later.is_cut &&
            !(later.is_of_forgotten_writes() && earlier.is_of_forgotten_writes()) &&
            later.kept_until <= earlier.kept_until) {
            return later.id;
        }
    }
    return std::nullopt;
}

FailoverInfo failover_info(const State& state, KeyspaceId id, const directory::Failover& one) {
    // A planned failover skips homes that are deposed meanwhile, and so may finish with none moved.
    const bool is_finished = one.is_finished() && one.settled > 0;
    const std::uint64_t took_us =
        std::max(one.finished, one.decided).micros() - one.decided.micros();
    // A branch that has never heard its home keeps nothing, and has no stamp.
    const bool has_stamp = one.lossy > 0 && one.kept_until != Hlc{};
    const auto quorum = one.quorum_kept_until.transform(
        [&](Hlc kept) { return std::max(kept, state.find(id)->created); });
    const auto text_of = [](Hlc stamp) { return time::to_string(stamp.physical()); };
    const bool is_open = is_under_way(state, id, one);
    // If a failover was overtaken, the partitions that it did not reach were not rolled back to the
    // same time as the others.
    const bool is_one_cut = one.is_cut && (is_finished || is_open);
    const auto revived_by = reviver_of(one, *state.find(id));
    return {.id = one.id,
            .keyspace = state.find(id)->name,
            .cause = kCauseNames[std::to_underlying(one.cause)],
            .from = region_named(state, one.from).value_or(""),
            .to = one.settled == 0 ? std::nullopt : region_named(state, one.to),
            .state = is_finished ? FailoverState::kFinished
                     : is_open   ? FailoverState::kUnderWay
                                 : FailoverState::kOvertaken,
            .decided = text_of(one.decided),
            .silent_ms = one.silent_ms,
            .took_ms = is_finished ? std::optional(took_us / 1000) : std::nullopt,
            .partitions = one.partitions,
            .settled = one.settled,
            .lossy = one.lossy,
            .cut = one.is_cut && !revived_by,
            .unverified = one.is_unverified,
            .may_be_torn = state.find(id)->partitions > 1 &&
                           ((one.lossy > 0 && !is_one_cut) || one.is_unverified),
            .kept_until = has_stamp ? std::optional(text_of(one.kept_until)) : std::nullopt,
            .quorum_kept_until = quorum.transform(text_of),
            .revived_by = revived_by};
}

}  // namespace

bool is_draining(const State& state, RegionId region) {
    return std::ranges::none_of(state.contents().members, [&](const auto& at) {
        return at.second.region == region && at.second.state == directory::MemberState::kServing;
    });
}

std::vector<KeyspacePlan> plan_failover(const Safety& safety, RegionId region,
                                        const control::Survivors& survivors) {
    std::vector<KeyspacePlan> plans;
    for (const auto& [id, keyspace] : safety.state.contents().keyspaces) {
        KeyspacePlan plan{.keyspace = id};
        for (const GroupId home : safety.state.branches_in(id)) {
            if (const directory::Branch& branch = *safety.state.find(home);
                has_safety(keyspace) && branch.is_sole_home() && branch.region == region) {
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

FailoverPlan plan_info(const Safety& safety, RegionId region,
                       const std::vector<KeyspacePlan>& plans, const RegionReports& reports,
                       const raft::Membership& directory_group) {
    FailoverPlan info{.region = safety.state.cluster().regions.at(region).name,
                      .directory = voters_left(safety.state, region, reports, directory_group)};
    for (const KeyspacePlan& plan : plans) {
        info.keyspaces.push_back(keyspace_failover(safety, plan, reports));
    }
    return info;
}

std::vector<FailoverInfo> failover_infos(const State& state, const Obstacle& obstacle) {
    // A row of forgotten writes has the time of its latest loss, so it stands where that happened.
    std::multimap<std::uint64_t, FailoverInfo> all;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        for (const directory::Failover& one : joined_failovers(keyspace)) {
            FailoverInfo info = failover_info(state, id, one);
            if (obstacle && one.cause == FailoverCause::kPlanned && is_under_way(state, id, one)) {
                if (std::string why = obstacle(id, keyspace.regions.front()); !why.empty()) {
                    info.obstacle = std::move(why);
                }
            }
            all.emplace(std::max(one.id, one.is_of_forgotten_writes() ? one.loss_revision : 0),
                        std::move(info));
        }
    }
    return std::ranges::to<std::vector>(std::views::values(all));
}

}  // namespace distkv::admin
