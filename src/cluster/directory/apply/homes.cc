// The commands that say which branch of a partition takes its writes, and which branches must have
// a write before it is acknowledged. control/doc.h explains why a failover is safe; this file has
// the directory's part of that argument:
//
//   - Each command names the epoch that its sender has seen, and is refused in any other. So of two
//     senders with the same view, only one succeeds.
//   - A home is deposed, succeeded or unsealed only together with a new epoch.
//   - A successor that may lack acknowledged writes is accepted only if the keyspace or an operator
//     has allowed that, and the same command records the loss for sessions and feeds.

#include "directory/apply/commands.h"
#include "directory/branch.h"
#include "directory/policy_checks.h"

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

Failover& add_failover(const Cluster& cluster, const Failover& failover, Keyspace& keyspace) {
    if (keyspace.failovers.size() == kFailoversMax) {
        if (cluster.feature_level >= model::kFeatureLevel2) {
            keyspace.older_failovers.add_losses_of(keyspace.failovers.front());
        }
        keyspace.failovers.erase(keyspace.failovers.begin());
    }
    return keyspace.failovers.emplace_back(failover);
}

// Each partition reports by itself, and may repeat that. Reports share the record that was made
// since their first write, which therefore counts all partitions. If a report reaches further back
// than that record, or names writes from after it, sessions and feeds must check themselves again.
// Returns whether anything has changed.
bool note_forgotten(const FailOver& command, const Cluster& cluster, Keyspace& keyspace) {
    CHECK(command.forgotten_from != Hlc{}, "the record would say that all writes are kept");
    const std::uint64_t revision = cluster.revision + 1;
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
    add_failover(cluster,
                 {.id = revision,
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

void make_first(RegionId region, Keyspace& keyspace) {
    std::vector<RegionId>& regions =
        keyspace.regions.empty() ? std::get<Global>(keyspace.mode_setting).span : keyspace.regions;
    const auto place = std::ranges::find(regions, region);
    CHECK(place != regions.end());
    std::rotate(regions.begin(), place, place + 1);
    std::erase(keyspace.paused, region);
}

// Makes that region the wanted home of the partition, on an operator's order. Its tags are changed
// too, or else the sun is paused, since either would move the home back.
void want_home(Editor& state, const Branch& home, RegionId region) {
    Keyspace& keyspace = state.at(home.keyspace);
    bool is_tagged = false;
    for (auto& [tag, its] : keyspace.tags) {
        if (has_tag(home, tag)) {
            its = region;
            is_tagged = true;
        }
    }
    if (!is_tagged) {
        make_first(region, keyspace);
        keyspace.sun.pause();
    }
}

// Each must be named once, and be a branch of the home's partition other than `but`.
Result<void> check_branches(const State& state, GroupId home, GroupId but,
                            const std::vector<GroupId>& named) {
    for (const GroupId group : named) {
        if (group == but || std::ranges::count(named, group) > 1 ||
            (group != home && !state.followers_of(home).contains(group))) {
            return fail(Errc::kInvalid,
                        "partition {} does not follow partition {}, or is named twice", group,
                        home);
        }
    }
    return {};
}

// Returns whether anything has changed.
bool fail_over(Editor& state, GroupId group, const FailOver& command) {
    Branch& home = state.at(group);
    CHECK(home.is_home());
    Keyspace& keyspace = state.at(home.keyspace);
    // A home on an old disk has lost writes for good. If no standby has them, waiting for a
    // successor without loss would save nothing, so the failover counts as forced.
    const bool forced =
        command.cause == FailoverCause::kForced ||
        (command.cause == FailoverCause::kOldDisk && home.standbys.confirmed.empty());
    const bool planned = command.cause == FailoverCause::kPlanned;
    if (home.deposed != Deposed::kNo) {
        return forced && std::exchange(home.deposed, Deposed::kAtAnyCost) != Deposed::kAtAnyCost;
    }
    const std::uint64_t id = state.revision() + 1;
    Failover* failover = under_way(keyspace, home.region, planned);
    if (planned) {
        const bool repeats =
            failover != nullptr && failover->id != id && state.region_wanted(home) == command.to;
        if (repeats || command.to == home.region ||
            std::ranges::count(keyspace.regions, command.to) == 0) {
            return false;
        }
        want_home(state, home, command.to);
    } else {
        home.deposed = forced ? Deposed::kAtAnyCost : Deposed::kLossless;
        if (Failover* const overtaken = under_way(keyspace, home.region, true)) {
            --overtaken->partitions;
        }
        state.begin_epoch(group, group);
    }
    // Homes that are deposed a moment later belong to the same failover.
    if (failover == nullptr || (planned && failover->id != id)) {
        failover = &add_failover(state.cluster(),
                                 {.id = id,
                                  .cause = command.cause,
                                  .from = home.region,
                                  .to = home.region,
                                  .silent_ms = command.silent_ms,
                                  .decided = command.at},
                                 keyspace);
    }
    ++failover->partitions;
    CHECK(!failover->is_finished(), "MoveHome records a loss only in a failover that is under way");
    return true;
}

Result<Branch*> changing_home(Editor& state, GroupId group, std::uint64_t epoch) {
    Branch* const home = TRY(state.home_at(group, epoch));
    if (home->mode == state.find(home->keyspace)->branch_mode() || home->deposed != Deposed::kNo) {
        return fail(Errc::kInvalid, "partition {} has its keyspace's mode, or is deposed", group);
    }
    TRY(check_new_mode(*state.find(home->keyspace)));
    return home;
}

}  // namespace

Result<Answer> run(Editor& state, const MoveHome& command) {
    Branch& next = *TRY(state.live_branch(command.to));
    if (next.is_home() && next.epoch == command.epoch + 1 && next.deposed == Deposed::kNo) {
        return Answer{};
    }
    Branch& home = *TRY(state.home_at(command.group, command.epoch));
    TRY(check_branches(state, command.group, {}, {command.to}));
    TRY(check_branches(state, command.group, command.to, command.level));
    if ((command.lossy || command.cuts) && !state.may_lose(home) &&
        !state.find(home.keyspace)->protection.strong_only) {
        return fail(Errc::kInvalid,
                    "partition " + to_string(command.group) + " must not lose acknowledged writes");
    }
    Keyspace& keyspace = state.at(home.keyspace);
    const bool moves = command.to != command.group;
    const bool was_deposed = std::exchange(home.deposed, Deposed::kNo) != Deposed::kNo;
    if (Failover* const failover = under_way(keyspace, home.region, !was_deposed);
        failover != nullptr && (moves || was_deposed)) {
        note_settled(command, next.region, state.revision() + 1, *failover);
    }
    if (moves) {
        next.after = std::max(command.after, std::exchange(home.after, {}));
        next.standbys = first_standbys(keyspace, command);
        CHECK(!std::ranges::contains(next.standbys.wanted, command.to), "it is its own standby");
        next.cut = command.cuts ? command.kept_until : Hlc{};
        // Release 1.0 would take the writes that a cut removes for a lost inheritance.
        const bool knows_cuts = state.cluster().feature_level >= model::kFeatureLevel2;
        next.inherits = command.cuts && !knows_cuts ? Hlc{} : command.inherits;
        home.cut = home.inherits = {};
        home.standbys = {};
        if (was_deposed && !keyspace.protection.fails_back &&
            keyspace.regions.front() == home.region) {
            make_first(next.region, keyspace);
        }
    }
    state.begin_epoch(command.group, command.to);
    CHECK(next.is_home());
    CHECK(!moves || !home.is_home(), "a partition has one home");
    CHECK(next.deposed == Deposed::kNo);
    return Answer{.changed = true};
}

// A branch leaves `confirmed` here before the home stops waiting for it, and enters only after the
// home has begun to wait. The version check refuses the outdated view of an earlier leader.
Result<Answer> run(Editor& state, const SetStandbys& command) {
    Branch& home = *TRY(state.home_at(command.group, command.epoch));
    Standbys& now = home.standbys;
    if (home.deposed != Deposed::kNo ||
        (command.version != now.version && !MUTANT(directory_confirms_by_an_old_view))) {
        return fail(Errc::kInvalid, "partition " + to_string(command.group) +
                                        " is deposed, or has other standbys by now: plan again");
    }
    // The leader of such a home may still run on a node that was removed. No standby answers it, so
    // it would drop them all. But they now have the only copies of the acknowledged writes.
    if (has_lost_majority(home)) {
        return fail(Errc::kInvalid,
                    "partition {} has lost its majority, and keeps its standbys until "
                    "it fails over",
                    command.group);
    }
    TRY(check_branches(state, command.group, command.group, command.wanted));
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
    CHECK(std::ranges::includes(now.wanted, next.confirmed), "the home has not waited for it");
    CHECK(!std::ranges::contains(next.wanted, command.group), "it is its own standby");
    return Answer{.changed = std::exchange(now, next) != next};
}

Result<Answer> run(Editor& state, const FailOver& command) {
    Answer answer;
    for (const auto& [group, epoch] : command.homes) {
        if (command.forgotten_from != Hlc{}) {
            if (state.live_branch(group) && state.cluster().regions.contains(command.to)) {
                answer.changed |=
                    note_forgotten(command, state.cluster(), state.at(state.find(group)->keyspace));
            }
        } else if (state.home_at(group, epoch) && !state.followers_of(group).empty() &&
                   fail_over(state, group, command)) {
            answer.changed = true;
        }
    }
    return answer;
}

Result<Answer> run(Editor& state, const GiveUpCut& command) {
    Answer answer;
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    for (Failover& failover : keyspace.failovers) {
        if (failover.kept_until == command.cut && std::exchange(failover.is_cut, false)) {
            answer.changed = true;
        }
    }
    return answer;
}

// Partitions never merge, so a slot that begins one always does, and the set stays bounded.
Result<Answer> run(Editor& state, const NoteComparison& command) {
    std::set<SlotId>& slots = TRY(state.keyspace_at(command.keyspace))->differing;
    const auto home = state.branch_of(command.keyspace, command.slot);
    if (!home || state.find(*home)->slots.from != command.slot) {
        return fail(Errc::kInvalid, "no partition begins at slot {}", command.slot);
    }
    return Answer{.changed = command.differs ? slots.insert(command.slot).second
                                             : slots.erase(command.slot) > 0};
}

// The policy version stays, because no partition's state depends on the order of the regions. A new
// one would stop every write until its partition had logged it.
Result<Answer> run(Editor& state, const FollowSun& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    if (keyspace.sun_moved == command.at) {
        return Answer{};
    }
    TRY(check_version(keyspace, command.expected_version));
    const Sun& sun = keyspace.sun;
    const auto is_deposed = [&](GroupId home) { return state.find(home)->deposed != Deposed::kNo; };
    if (!sun.is_set() || sun.is_paused || sun.is_dry_run ||
        keyspace.sun_moved != command.last_move || command.at < command.last_move ||
        std::ranges::count(keyspace.places(), command.to) == 0 ||
        std::ranges::binary_search(keyspace.paused, command.to) ||
        !keyspace.strictest_rules().has_home ||
        (keyspace.is_global() && !keyspace.regions.empty()) ||
        std::ranges::any_of(state.branches_in(command.keyspace), is_deposed)) {
        return fail(Errc::kInvalid, "the sun cannot move '" + keyspace.name + "' now: plan again");
    }
    make_first(command.to, keyspace);
    keyspace.sun_moved = command.at;
    return Answer{.changed = true};
}

// ---- Between the modes primary and active (decision 42)

Result<Answer> run(Editor& state, const SealPartition& command) {
    Branch& home = *TRY(changing_home(state, command.group, command.epoch));
    for (const GroupId peer : state.peers_of(command.group)) {
        state.at(peer).is_sealed = true;
    }
    return Answer{.changed = !std::exchange(home.is_sealed, true)};
}

Result<Answer> run(Editor& state, const ChangeMode& command) {
    Branch& home = *TRY(changing_home(state, command.group, command.epoch));
    std::vector<GroupId> all = state.others_of(command.group);
    if (!home.is_sealed || command.level != all) {
        return fail(Errc::kInvalid,
                    "partition {} is not sealed, or has copies in other regions by now",
                    command.group);
    }
    all.push_back(command.group);
    for (const GroupId group : all) {
        state.index().remove(group, state.at(group));
    }
    Keyspace& keyspace = state.at(home.keyspace);
    for (const GroupId group : all) {
        Branch& one = state.at(group);
        one.mode = keyspace.branch_mode();
        ++one.mode_changes;
        one.after = command.after;
        // Active branches stamp their merges apart, so only the home has had that stamp.
        one.inherits = one.is_follower() ? Hlc{} : command.inherits;
        one.cut = {};
        one.standbys = {};
        state.index().add(group, one);
    }
    CHECK(keyspace.changing > 0, "the count includes this partition");
    --keyspace.changing;
    state.begin_epoch(command.group, command.group);
    return Answer{.changed = true};
}

}  // namespace distkv::directory
