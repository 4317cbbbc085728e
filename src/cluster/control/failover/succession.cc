#include "control/failover/succession.h"

#include "control/directory_copy.h"
#include "control/failover/standbys.h"
#include "directory/branch.h"
#include "model/feature_level.h"
#include "time/offset.h"

namespace distkv::control {

using partition::Survivor;

namespace {

// Far more than two steady clocks drift apart during a permission.
constexpr Duration kDriftMargin = 20ms;

// Survivors get this long to pass each other what they lack. One that is not level then is copied.
constexpr Duration kLevelFor = 1500ms;

// Successors that lose writes wait this long for those of the keyspace's other partitions.
constexpr Duration kGatherFor = 4s;

bool is_confirmed(const directory::Branch& home, GroupId branch) {
    return std::ranges::binary_search(home.standbys.confirmed, branch) ||
           MUTANT(control_promotes_any_branch);
}

// Returns the followers of a home that have answered, the best successor first.
std::vector<GroupId> answered(const directory::State& state, GroupId home,
                              const Survivors& survivors) {
    std::vector<GroupId> branches;
    std::ranges::copy_if(state.followers_of(home), std::back_inserter(branches),
                         [&](GroupId branch) { return survivors.contains(branch); });
    sort_as_standbys(state, home, branches);
    return branches;
}

// Whether this many of a home's branches have all that the keyspace must keep, without a standby.
bool are_enough(const directory::State& state, GroupId home, std::size_t branches) {
    return state.find(state.find(home)->keyspace)->protection.strong_only &&
           branches == state.followers_of(home).size();
}

// Returns the latest closed time that the home has told any branch, and that holds for the
// successor; 0 if none remembers one.
Hlc closed_of(const directory::State& state, const directory::MoveHome& move,
              const Survivors& survivors) {
    Hlc closed;
    const partition::Tip tip = survivors.at(move.to).tip;
    for (const GroupId branch : answered(state, move.group, survivors)) {
        const Survivor& one = survivors.at(branch);
        if (one.closed_by_home && one.tip.reign == tip.reign && one.tip <= tip) {
            closed = std::max({closed, one.closed, tip.newest});
        }
    }
    return closed;
}

// Below feature level 2 a successor cannot report that it has lost its inheritance. It can only
// resign, which is of use only if another survivor has those writes.
Hlc inheritance_of(const directory::State& state, const directory::MoveHome& move,
                   const Survivor& successor) {
    const bool can_report = state.cluster().feature_level >= model::kFeatureLevel2;
    return can_report || !move.level.empty() ? successor.tip.newest : Hlc{};
}

constexpr auto kSurvivorFields = [](auto& f, auto& survivors) {
    f.version(1);
    f.table(survivors, base::kUnbounded, "survivor", [](auto& f, auto& one) {
        f(one.epoch, one.tip.reign, one.tip.newest.word, one.closed.word, one.firm.word);
        f.number(one.silence);
        f.number(one.permitted);
        f.number(one.unheard);
        f.bits(one.closed_by_home, one.is_verified);
    });
};

}  // namespace

Bytes encode(const Survivors& survivors) {
    return base::to_bytes(survivors, kSurvivorFields);
}

Result<Survivors> decode_survivors(ByteView bytes) {
    return base::from_bytes<Survivors>(bytes, {}, kSurvivorFields);
}

Hlc agrees_until(const directory::State& state, GroupId home, Hlc newest, Hlc closed) {
    const directory::Branch& home_branch = *state.find(home);
    Hlc until = time::kHlcMax;
    if (closed > home_branch.after) {
        return until;
    }
    for (const directory::Failover& earlier : state.find(home_branch.keyspace)->failovers) {
        const Hlc kept = std::min(earlier.lossy > 0 ? earlier.kept_until : time::kHlcMax,
                                  earlier.quorum_kept_until.value_or(time::kHlcMax));
        // The home that it replaced has closed no later time; see `after` in successor_of().
        if (kept < newest && closed <= std::max(earlier.finished.ahead_by(time::SkewLimits{}.lease),
                                                kept.ahead_by(kDirectoryPermission))) {
            until = std::min(until, kept);
        }
    }
    return until;
}

bool may_depose(const directory::State& state, GroupId home, const Survivors& survivors,
                const CanWrite& can_write, const BranchesAhead& ahead) {
    const directory::Branch& home_branch = *state.find(home);
    CHECK(home_branch.deposed == directory::Deposed::kNo);
    const directory::FailoverRule rule = state.find(home_branch.keyspace)->protection.failover;
    const bool is_stuck = !can_write(home);
    // A changing group seems silent if any replica is. An answer from its leader disproves that.
    if (!is_stuck && directory::is_changing(home_branch) && survivors.contains(home)) {
        return false;
    }
    std::vector<GroupId> branches = answered(state, home, survivors);
    std::erase_if(branches, [&](GroupId branch) { return is_stuck && !can_write(branch); });
    bool has_successor = are_enough(state, home, branches.size());
    for (const GroupId branch : branches) {
        if (!is_stuck && survivors.at(branch).silence < kFailoverSilence) {
            return false;
        }
        has_successor = has_successor || rule == directory::FailoverRule::kAlways ||
                        is_confirmed(home_branch, branch);
    }
    return has_successor && rule != directory::FailoverRule::kManual &&
           !std::ranges::all_of(branches, [&](GroupId branch) { return ahead.contains(branch); });
}

std::optional<directory::MoveHome> successor_of(const directory::State& state, GroupId home,
                                                const Survivors& survivors, Duration since, Hlc now,
                                                const CanWrite& can_write,
                                                const BranchesAhead& ahead) {
    const directory::Branch& home_branch = *state.find(home);
    CHECK(home_branch.deposed != directory::Deposed::kNo);
    CHECK(since >= Duration::zero());
    std::vector<GroupId> fenced = answered(state, home, survivors);
    const std::size_t unfenced = std::erase_if(
        fenced, [&](GroupId branch) { return survivors.at(branch).epoch != home_branch.epoch; });
    // The old home has promised time a little ahead of its clock, which may be ahead of ours.
    directory::MoveHome move{.group = home,
                             .epoch = home_branch.epoch,
                             .after = now.ahead_by(time::SkewLimits{}.lease),
                             .at = now,
                             .lossy = true,
                             .is_takeover = true};
    bool has_run_out =
        since >= kDirectoryPermission + kDriftMargin || MUTANT(control_promotes_too_early);
    bool is_verified = false;
    Hlc closed;
    Duration unheard = kDirectoryPermission;
    Duration permitted = partition::kStandbyPermission;
    for (const GroupId branch : fenced) {
        const Survivor& one = survivors.at(branch);
        closed = std::max(closed, one.closed);
        unheard = std::min({unheard, one.permitted, one.unheard});
        permitted = std::min(permitted, one.permitted);
        if (is_confirmed(home_branch, branch)) {
            move.lossy = false;
            is_verified = is_verified || one.is_verified;
            has_run_out =
                has_run_out || one.permitted >= partition::kStandbyPermission + kDriftMargin;
        }
    }
    if (fenced.empty() || !has_run_out ||
        (move.lossy && !state.may_lose(home_branch) && !are_enough(state, home, fenced.size()))) {
        return std::nullopt;
    }
    move.is_unverified = !move.lossy && !is_verified;
    // If stamps run ahead of all clocks, the old home kept stamping from there while permitted.
    move.after = std::max(move.after, closed.ahead_by(move.lossy ? unheard : permitted));
    const auto tip_of = [&](GroupId branch) { return survivors.at(branch).tip; };
    move.to = *std::ranges::max_element(fenced, {}, [&](GroupId branch) {
        return std::tuple(tip_of(branch), can_write(branch), !ahead.contains(branch));
    });
    if (ahead.contains(move.to) && home_branch.deposed != directory::Deposed::kAtAnyCost) {
        return std::nullopt;  // Another survivor may still fetch from it what it lacks.
    }
    CHECK(survivors.at(move.to).epoch == home_branch.epoch, "the successor refuses the old home");
    CHECK(std::ranges::all_of(fenced, [&](GroupId one) { return tip_of(one) <= tip_of(move.to); }),
          "no region's fenced copy is ahead of the successor");
    const Survivor& successor = survivors.at(move.to);
    move.kept_until =
        move.lossy ? std::min(successor.closed,
                              agrees_until(state, home, successor.tip.newest, successor.closed))
                   : successor.closed;
    std::ranges::copy_if(fenced, std::back_inserter(move.level), [&](GroupId branch) {
        return branch != move.to && tip_of(branch) == tip_of(move.to);
    });
    if (since < kLevelFor && (unfenced > 0 || move.level.size() + 1 < fenced.size())) {
        return std::nullopt;
    }
    move.inherits = inheritance_of(state, move, successor);
    std::erase_if(move.level, [&](GroupId branch) { return state.is_paused(*state.find(branch)); });
    sort_as_standbys(state, move.to, move.level);
    return move;
}

// A cut of only some partitions would lose more writes, and still leave gaps. So it is all or none.
void cut_together(const directory::State& state, const Survivors& survivors, Duration since,
                  std::vector<directory::MoveHome>& moves) {
    CHECK(!moves.empty());
    const directory::Branch& any = *state.find(moves.front().group);
    const directory::Keyspace& keyspace = *state.find(any.keyspace);
    const auto failover =
        std::ranges::find_if(keyspace.failovers, [&](const directory::Failover& one) {
            return one.from == any.region && one.cause != directory::FailoverCause::kPlanned &&
                   !one.is_finished();
        });
    if (failover == keyspace.failovers.end() || failover->partitions != keyspace.partitions ||
        (failover->settled > 0 && !failover->is_cut) ||
        !std::ranges::all_of(moves, &directory::MoveHome::lossy)) {
        return;
    }
    if (failover->settled + moves.size() < keyspace.partitions) {
        if (since < kDirectoryPermission + kGatherFor) {
            moves.clear();
        }
        return;
    }
    Hlc stable = time::kHlcMax;
    Hlc firm;
    for (const directory::MoveHome& move : moves) {
        const Survivor& successor = survivors.at(move.to);
        stable =
            std::min({stable, closed_of(state, move, survivors),
                      agrees_until(state, move.group, successor.tip.newest, successor.closed)});
        firm = std::max(firm, successor.firm);
    }
    const Hlc cut = failover->is_cut ? failover->kept_until : stable;
    if (cut == Hlc{} || cut < firm || cut > stable) {
        return;
    }
    for (directory::MoveHome& move : moves) {
        CHECK(state.find(move.group)->keyspace == any.keyspace);
        CHECK(move.lossy, "a failover without loss takes nothing back");
        CHECK(survivors.at(move.to).firm <= cut, "a cut takes back no firm write");
        move.cuts = true;
        move.kept_until = cut;
        if (survivors.at(move.to).tip.newest > cut) {
            move.level.clear();
        }
    }
}

}  // namespace distkv::control
