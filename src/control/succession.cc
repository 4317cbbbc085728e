#include "control/succession.h"

#include <algorithm>

#include "base/mutant.h"
#include "control/directory_copy.h"
#include "control/standbys.h"
#include "time/skew_guard.h"

namespace distkv::control {

using base::GroupId;
using partition::Survivor;
using namespace std::chrono_literals;

namespace {

constexpr std::uint8_t kSurvivorsVersion = 1;

// Far more than two steady clocks drift apart during a permission.
constexpr time::Duration kDriftMargin = 20ms;

// Survivors get so long to pass each other what they lack. One that is not level then is copied.
constexpr time::Duration kLevelFor = 1500ms;

bool is_confirmed(const directory::Partition& home, GroupId branch) {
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

}  // namespace

base::Bytes encode(const Survivors& survivors) {
    base::Encoder out;
    out.fixed(kSurvivorsVersion);
    out.varint(survivors.size());
    for (const auto& [group, one] : survivors) {
        for (const std::uint64_t number :
             {group.value, one.epoch, one.tip.reign, one.tip.newest.word, one.closed.word}) {
            out.varint(number);
        }
        out.varint(static_cast<std::uint64_t>(one.silence.count()));
        out.varint(static_cast<std::uint64_t>(one.permitted.count()));
    }
    return std::move(out).take();
}

base::Result<Survivors> decode_survivors(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kSurvivorsVersion)));
    Survivors survivors;
    for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
        Survivor& one = survivors[GroupId{TRY(in.varint())}];
        for (std::uint64_t* number :
             {&one.epoch, &one.tip.reign, &one.tip.newest.word, &one.closed.word}) {
            *number = TRY(in.varint());
        }
        one.silence = time::Duration(static_cast<std::int64_t>(TRY(in.varint())));
        one.permitted = time::Duration(static_cast<std::int64_t>(TRY(in.varint())));
    }
    TRY(in.finish());
    return survivors;
}

bool may_depose(const directory::State& state, GroupId home, const Survivors& survivors) {
    const directory::Partition& partition = *state.find(home);
    const directory::FailoverRule rule = state.find(partition.keyspace)->protection.failover;
    bool has_successor = false;
    for (const GroupId branch : answered(state, home, survivors)) {
        if (survivors.at(branch).silence < kFailoverSilence) {
            return false;
        }
        has_successor = has_successor || rule == directory::FailoverRule::kAlways ||
                        is_confirmed(partition, branch);
    }
    return has_successor && rule != directory::FailoverRule::kManual;
}

std::optional<directory::MoveHome> successor_of(const directory::State& state, GroupId home,
                                                const Survivors& survivors, time::Duration since,
                                                time::Hlc now) {
    const directory::Partition& partition = *state.find(home);
    std::vector<GroupId> fenced = answered(state, home, survivors);
    const std::size_t unfenced = std::erase_if(
        fenced, [&](GroupId branch) { return survivors.at(branch).epoch != partition.epoch; });
    // The old home has promised time a little ahead of its clock, which may be ahead of ours.
    directory::MoveHome move{.group = home,
                             .epoch = partition.epoch,
                             .after = now.ahead_by(time::SkewLimits{}.lease),
                             .at = now,
                             .lossy = true};
    bool has_run_out =
        since >= kDirectoryPermission + kDriftMargin || MUTANT(control_promotes_too_early);
    time::Hlc closed;
    time::Duration unheard = kDirectoryPermission;
    for (const GroupId branch : fenced) {
        const Survivor& one = survivors.at(branch);
        closed = std::max(closed, one.closed);
        unheard = std::min(unheard, one.permitted);
        if (is_confirmed(partition, branch)) {
            move.lossy = false;
            has_run_out =
                has_run_out || one.permitted >= partition::kStandbyPermission + kDriftMargin;
        }
    }
    if (fenced.empty() || !has_run_out || (move.lossy && !state.may_lose(partition))) {
        return std::nullopt;
    }
    // Where stamps run ahead of all clocks, the old home went on from there while it was permitted.
    move.after = std::max(
        move.after,
        closed.ahead_by(move.lossy ? unheard : std::min(unheard, partition::kStandbyPermission)));
    const auto tip_of = [&](GroupId branch) { return survivors.at(branch).tip; };
    move.to = *std::ranges::max_element(fenced, {}, tip_of);
    move.kept_until = survivors.at(move.to).closed;
    std::ranges::copy_if(fenced, std::back_inserter(move.level), [&](GroupId branch) {
        return branch != move.to && tip_of(branch) == tip_of(move.to);
    });
    if (since < kLevelFor && (unfenced > 0 || move.level.size() + 1 < fenced.size())) {
        return std::nullopt;
    }
    std::erase_if(move.level, [&](GroupId branch) { return state.is_paused(*state.find(branch)); });
    sort_as_standbys(state, move.to, move.level);
    return move;
}

}  // namespace distkv::control
