// Which branch of a partition takes its writes, and which ones must have them.

#include "directory/branch.h"
#include "directory/state.h"
#include "model/feature_level.h"

namespace distkv::directory {

namespace {

constexpr Duration kSameLossWithin = std::chrono::minutes(10);

// A new home waits for a standby from its first write on, if there is one.
Standbys first_standbys(const Policy& policy, const MoveHome& command) {
    const Acknowledge acknowledge = policy.protection.acknowledge;
    if (acknowledge == Acknowledge::kAsync) {
        return {};
    }
    if (command.level.empty()) {
        return policy.needs_standby() ? Standbys{.wanted = {command.group}} : Standbys{};
    }
    std::vector<GroupId> chosen = command.level;
    chosen.resize(acknowledge == Acknowledge::kSync ? chosen.size() : 1);
    std::ranges::sort(chosen);
    return {.wanted = chosen, .confirmed = chosen};
}

// Returns the keyspace's last planned, or unplanned, failover out of that region if it is not
// finished, else null.
Failover* under_way(Keyspace& keyspace, RegionId from, bool planned) {
    const auto last = std::find_if(
        keyspace.failovers.rbegin(), keyspace.failovers.rend(), [&](const Failover& each) {
            return each.from == from && (each.cause == FailoverCause::kPlanned) == planned &&
                   !each.is_of_forgotten_writes();
        });
    return last == keyspace.failovers.rend() || last->is_finished() ? nullptr : &*last;
}

void note_settled(const MoveHome& command, RegionId to, std::uint64_t revision,
                  Failover& failover) {
    CHECK(!failover.is_finished());
    failover.is_cut =
        command.cuts &&
        (failover.settled == 0 || (failover.is_cut && failover.kept_until == command.kept_until));
    failover.is_unverified = failover.is_unverified || command.is_unverified;
    ++failover.settled;
    failover.finished = std::max(failover.finished, command.at);
    failover.to = failover.to == failover.from ? to : failover.to;  // The others follow the first.
    if (command.lossy) {
        failover.kept_until = failover.lossy++ == 0
                                  ? command.kept_until
                                  : std::min(failover.kept_until, command.kept_until);
    } else if (command.is_takeover) {
        failover.quorum_kept_until =
            std::min(failover.quorum_kept_until.value_or(time::kHlcMax), command.kept_until);
    }
    // The first partition of a cut has announced the loss of all.
    if ((command.lossy || command.is_takeover) && !(failover.is_cut && failover.settled > 1)) {
        failover.loss_revision = revision;
    }
}

Failover& add_failover(const Failover& failover, Keyspace& keyspace) {
    if (keyspace.failovers.size() == kFailoversMax) {
        keyspace.failovers.erase(keyspace.failovers.begin());
    }
    return keyspace.failovers.emplace_back(failover);
}

// Each partition reports by itself, and may repeat that. Reports share the record that was made
// since their first write, which therefore counts all partitions. If a report reaches further back
// than that record, or names writes from after it, sessions and feeds must check themselves again.
// Returns whether anything has changed.
bool note_forgotten(const FailOver& command, std::uint64_t revision, Keyspace& keyspace) {
    const Hlc kept_until{command.forgotten_from.word - 1};
    for (Failover& known : keyspace.failovers) {
        if (known.is_of_forgotten_writes() && known.from == command.to &&
            known.decided >= command.forgotten_from &&
            command.at <= known.decided.ahead_by(kSameLossWithin)) {
            const bool has_later_writes = command.forgotten_until > known.decided;
            if (known.kept_until <= kept_until && !has_later_writes) {
                return false;
            }
            if (has_later_writes) {
                known.decided = known.finished = std::max(command.at, command.forgotten_until);
            }
            known.kept_until = std::min(known.kept_until, kept_until);
            known.loss_revision = revision;
            return true;
        }
    }
    add_failover({.id = revision,
                  .cause = FailoverCause::kOldDisk,
                  .from = command.to,
                  .to = command.to,
                  .decided = command.at,
                  .finished = command.at,
                  .partitions = keyspace.partitions,
                  .settled = keyspace.partitions,
                  .lossy = keyspace.partitions,
                  .kept_until = kept_until,
                  .loss_revision = revision},
                 keyspace);
    return true;
}

}  // namespace

std::optional<GroupId> State::home_wanted(GroupId home) const {
    const Branch& branch = contents_.branches.at(home);
    const RegionId wanted = region_wanted(branch);
    if (!branch.is_home() || wanted == RegionId{} || wanted == branch.region) {
        return std::nullopt;
    }
    return branch_of(branch.keyspace, branch.slots.from, wanted);
}

bool State::may_lose(const Branch& home) const {
    return home.deposed == Deposed::kAtAnyCost ||
           (home.deposed != Deposed::kNo &&
            find(home.keyspace)->protection.failover == FailoverRule::kAlways);
}

Result<Branch*> State::home_at(GroupId group, std::uint64_t epoch) {
    Branch* const home = TRY(live_branch(group));
    if (!home->is_home() || home->epoch != epoch) {
        return fail(Errc::kInvalid, "partition {} is at epoch {}{}: plan again", group, home->epoch,
                    home->is_home() ? "" : ", and not the home");
    }
    return home;
}

// Each must be named once, and be a branch of the home's partition other than `but`.
Result<void> State::check_branches(GroupId home, GroupId but,
                                   const std::vector<GroupId>& named) const {
    for (const GroupId group : named) {
        if (group == but || std::ranges::count(named, group) > 1 ||
            (group != home && !followers_of(home).contains(group))) {
            return fail(Errc::kInvalid,
                        "partition {} does not follow partition {}, or is named twice", group,
                        home);
        }
    }
    return {};
}

void State::begin_epoch(GroupId home, GroupId next) {
    std::set<GroupId> branches = followers_of(home);
    branches.insert(home);
    std::ranges::copy(peers_of(home), std::inserter(branches, branches.end()));
    CHECK(branches.contains(next));
    for (const GroupId branch : branches) {
        forget(branch, contents_.branches.at(branch));
    }
    for (const GroupId branch : branches) {
        Branch& one = contents_.branches.at(branch);
        ++one.epoch;
        one.is_sealed = false;
        one.follows = branch == next ? GroupId{} : next;
        index(branch, one);
    }
}

Result<Answer> State::run(const MoveHome& command) {
    Branch& next = *TRY(live_branch(command.to));
    if (next.is_home() && next.epoch == command.epoch + 1 && next.deposed == Deposed::kNo) {
        return Answer{};
    }
    Branch& home = *TRY(home_at(command.group, command.epoch));
    TRY(check_branches(command.group, {}, {command.to}));
    TRY(check_branches(command.group, command.to, command.level));
    if ((command.lossy || command.cuts) && !may_lose(home) &&
        !find(home.keyspace)->protection.strong_only) {
        return fail(Errc::kInvalid,
                    "partition " + to_string(command.group) + " must not lose acknowledged writes");
    }
    Keyspace& keyspace = contents_.keyspaces.at(home.keyspace);
    const bool moves = command.to != command.group;
    const bool was_deposed = std::exchange(home.deposed, Deposed::kNo) != Deposed::kNo;
    if (Failover* const failover = under_way(keyspace, home.region, !was_deposed);
        failover != nullptr && (moves || was_deposed)) {
        note_settled(command, next.region, revision() + 1, *failover);
    }
    if (moves) {
        next.after = std::max(command.after, std::exchange(home.after, {}));
        next.standbys = first_standbys(keyspace, command);
        next.cut = command.cuts ? command.kept_until : Hlc{};
        // Release 1.0 would take the writes that a cut removes for a lost inheritance.
        const bool knows_cuts = cluster().feature_level >= model::kFeatureLevel2;
        next.inherits = command.cuts && !knows_cuts ? Hlc{} : command.inherits;
        home.cut = home.inherits = {};
        home.standbys = {};
        if (was_deposed && !keyspace.protection.fails_back &&
            keyspace.regions.front() == home.region) {
            make_first(next.region, keyspace);
        }
    }
    begin_epoch(command.group, command.to);
    return Answer{.changed = true};
}

// A branch leaves `confirmed` here before the home stops waiting for it, and enters only after the
// home has begun to wait. The version check refuses the outdated view of an earlier leader.
Result<Answer> State::run(const SetStandbys& command) {
    Branch& home = *TRY(home_at(command.group, command.epoch));
    Standbys& now = home.standbys;
    if (home.deposed != Deposed::kNo ||
        (command.version != now.version && !MUTANT(directory_confirms_by_an_old_view))) {
        return fail(Errc::kInvalid, "partition " + to_string(command.group) +
                                        " is deposed, or has other standbys by now: plan again");
    }
    // A removed node may still run. No standby answers it, but they have the only copies.
    if (has_lost_majority(home)) {
        return fail(Errc::kInvalid,
                    "partition {} has lost its majority, and keeps its standbys until "
                    "it fails over",
                    command.group);
    }
    TRY(check_branches(command.group, command.group, command.wanted));
    Standbys next{.version = now.version, .wanted = command.wanted, .confirmed = {}};
    std::ranges::sort(next.wanted);
    next.version += next.wanted == now.wanted ? 0 : 1;
    for (const GroupId branch : next.wanted) {
        if (std::ranges::binary_search(now.confirmed, branch) ||
            (std::ranges::binary_search(now.wanted, branch) &&
             std::ranges::count(command.confirms, branch) > 0)) {
            next.confirmed.push_back(branch);
        }
    }
    CHECK(std::ranges::includes(next.wanted, next.confirmed));
    return Answer{.changed = std::exchange(now, next) != next};
}

Result<Answer> State::run(const FailOver& command) {
    Answer answer;
    for (const auto& [group, epoch] : command.homes) {
        if (command.forgotten_from != Hlc{}) {
            if (live_branch(group) && cluster().regions.contains(command.to)) {
                answer.changed |= note_forgotten(command, revision() + 1,
                                                 contents_.keyspaces.at(find(group)->keyspace));
            }
        } else if (home_at(group, epoch) && !followers_of(group).empty() &&
                   fail_over(group, command)) {
            answer.changed = true;
        }
    }
    return answer;
}

Result<Answer> State::run(const GiveUpCut& command) {
    Answer answer;
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    for (Failover& failover : keyspace.failovers) {
        if (failover.kept_until == command.cut && std::exchange(failover.is_cut, false)) {
            answer.changed = true;
        }
    }
    return answer;
}

// Returns whether anything has changed.
bool State::fail_over(GroupId group, const FailOver& command) {
    Branch& home = contents_.branches.at(group);
    CHECK(home.is_home());
    Keyspace& keyspace = contents_.keyspaces.at(home.keyspace);
    // What only an overwritten disk had is gone. Without a standby, waiting would save nothing.
    const bool forced =
        command.cause == FailoverCause::kForced ||
        (command.cause == FailoverCause::kOldDisk && home.standbys.confirmed.empty());
    const bool planned = command.cause == FailoverCause::kPlanned;
    if (home.deposed != Deposed::kNo) {
        return forced && std::exchange(home.deposed, Deposed::kAtAnyCost) != Deposed::kAtAnyCost;
    }
    const std::uint64_t id = revision() + 1;
    Failover* failover = under_way(keyspace, home.region, planned);
    if (planned) {
        const bool repeats =
            failover != nullptr && failover->id != id && region_wanted(home) == command.to;
        if (repeats || command.to == home.region ||
            std::ranges::count(keyspace.regions, command.to) == 0) {
            return false;
        }
        want_home(home, command.to);
    } else {
        home.deposed = forced ? Deposed::kAtAnyCost : Deposed::kLossless;
        if (Failover* const overtaken = under_way(keyspace, home.region, true)) {
            --overtaken->partitions;
        }
        begin_epoch(group, group);
    }
    // Homes that are deposed a moment later belong to the same failover.
    if (failover == nullptr || (planned && failover->id != id)) {
        failover = &add_failover({.id = id,
                                  .cause = command.cause,
                                  .from = home.region,
                                  .to = home.region,
                                  .silent_ms = command.silent_ms,
                                  .decided = command.at},
                                 keyspace);
    }
    ++failover->partitions;
    return true;
}

}  // namespace distkv::directory
