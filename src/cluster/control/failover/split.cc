// What the leader of a home does while its partition has twins (directory/splits.h):
//
//     all branches and twins keep up ──► the transactions here end ──► sealed: no more writes
//         ──► all have the whole log ──► directory: Split
//     any of that takes too long ──► directory: GiveUpSplit
//
// No write is lost, because each branch and each twin has all that the home has ever committed. No
// key gets two homes, because only a new epoch lifts the seal, and Split names the old one. And no
// transaction is torn, because an intent could have keys of both halves, so there must be none.
//
// The directory and the group's log say which step comes next, so the next leader goes on from
// there. If the twins vanish under the seal, move_home() lifts it.

#include "control/reconcile/reconciler.h"
#include "directory/splits.h"
#include "time/text.h"

namespace distkv::control {

using directory::SplitTrouble;

namespace {

constexpr Duration kTwinSilenceMax = 10s;
constexpr Duration kLagBeforeSplitMax = 1s;
constexpr Duration kLagBeforeRests = 2s;  // See Writes::rest().
// The longest that a split holds up new transactions, and then all writes.
constexpr Duration kTransactionsEndWithin = 1500ms;
constexpr Duration kSealedForSplit = 2s;
constexpr Duration kLookAtTwins = 2ms;

std::vector<GroupId> branches_and_twins(const directory::State& state, GroupId home) {
    std::vector<GroupId> all = state.others_of(home);
    std::ranges::copy(state.twins_of(home), std::back_inserter(all));
    return all;
}

}  // namespace

Task<Result<void>> Reconciler::split(GroupId group, std::uint64_t term) {
    const auto is_splitting = [&] {
        return home_state(group, term) != nullptr && !client_.state().twins_of(group).empty();
    };
    if (!is_splitting()) {
        co_return Result<void>();
    }
    const std::uint64_t epoch = home_state(group, term)->epoch;
    if (partition::Leading* const leading = partitions_.replicas.last_led(group)) {
        leading->twin_lags =
            std::ranges::any_of(client_.state().twins_of(group), [this](GroupId twin) {
                const auto place = place_of_(twin);
                return place && place->lag > kLagBeforeRests;
            });
    }
    SplitTrouble trouble = trouble_of_split(group);
    if (trouble == SplitTrouble::kNone && !home_state(group, term)->sealed) {
        if (!is_ready_to_split(group)) {
            co_return Result<void>();
        }
        // Only the directory can lift a seal, so check that it is within reach.
        CO_TRY(co_await client_.catch_up());
        co_await partitions_.replicas.wind_down({group});
        if (is_splitting()) {
            trouble = co_await seal_for_split(group, term);
        }
    }
    const MonoTime sealed_at = world_.mono_now();
    std::optional<directory::Split> halves;
    if (trouble == SplitTrouble::kNone) {
        halves = co_await await_whole_log(group, term);
        trouble = halves ? trouble : SplitTrouble::kLag;
    }
    if (!is_splitting() || home_state(group, term)->epoch != epoch) {
        co_return Result<void>();
    }
    if (halves) {
        static_cast<void>(CO_TRY(co_await submit(*halves)));
        world_.log().info("partition_split",
                          {{"group", group},
                           {"epoch", epoch},
                           {"sealed_for", time::to_text(world_.mono_now() - sealed_at)}});
    } else {
        static_cast<void>(CO_TRY(co_await submit(directory::GiveUpSplit{group, epoch, trouble})));
        world_.log().warn("split_given_up", {{"group", group}, {"why", explain(trouble)}});
    }
    // Clients wait, so do not wait for the next round.
    if (led(group, term) == nullptr) {
        co_return Result<void>();
    }
    co_return co_await configure(group);
}

// The home keeps its log for the twins whatever that costs, so it must not wait for them for ever.
SplitTrouble Reconciler::trouble_of_split(GroupId group) {
    const directory::State& state = client_.state();
    for (const GroupId twin : state.twins_of(group)) {
        if (std::ranges::any_of(state.find(twin)->replicas, [this](const auto& at) {
                return probes_.reports(at.second.node, Condition::kDiskLow);
            })) {
            return SplitTrouble::kLowDisk;
        }
        if (const auto place = place_of_(twin); place && place->silence > kTwinSilenceMax) {
            return SplitTrouble::kSilence;
        }
    }
    // Each half gets half of the limit. One that is far above it would evict what fits today.
    const partition::Leading* const leading = partitions_.replicas.last_led(group);
    const std::uint64_t share = store_.find(group)->now().state.limit.bytes / 2;
    return leading != nullptr && leading->larger_half > share + (share / 10) &&
                   store_.find(group)->now().state.limit.is_set()
               ? SplitTrouble::kUnevenHalves
               : SplitTrouble::kNone;
}

bool Reconciler::is_ready_to_split(GroupId group) {
    const partition::GroupState& state = store_.find(group)->now().state;
    const partition::Leading* const leading = partitions_.replicas.last_led(group);
    const auto keeps_up = [this](GroupId follower) {
        const auto place = place_of_(follower);
        return place && place->caught_up && place->lag <= kLagBeforeSplitMax;
    };
    return leading != nullptr && state.is_counted() &&
           (!state.limit.is_set() || leading->larger_half) &&
           std::ranges::all_of(branches_and_twins(client_.state(), group), keeps_up);
}

// A sealed home could not finish an intent, so the transactions must end first.
Task<SplitTrouble> Reconciler::seal_for_split(GroupId group, std::uint64_t term) {
    for (const MonoTime due = world_.mono_now() + kTransactionsEndWithin;
         home_state(group, term) != nullptr && world_.mono_now() < due;
         co_await world_.sleep_for(kLookAtTwins)) {
        if (partitions_.writes.make_way_for_split(group) || MUTANT(control_splits_an_intent)) {
            partition::GroupState sealed = *home_state(group, term);
            sealed.sealed = true;
            co_return co_await partitions_.writes.configure(group, sealed) ? SplitTrouble::kNone
                                                                           : SplitTrouble::kLag;
        }
    }
    co_return SplitTrouble::kTransactions;
}

// Returns nullopt if the time runs out, or the split is over for another reason.
Task<std::optional<directory::Split>> Reconciler::await_whole_log(GroupId group,
                                                                  std::uint64_t term) {
    const auto has_all = [this](GroupId follower) {
        const auto place = place_of_(follower);
        return place && place->taken >= place->committed;
    };
    for (const MonoTime due = world_.mono_now() + kSealedForSplit;
         home_state(group, term) != nullptr && world_.mono_now() < due;
         co_await world_.sleep_for(kLookAtTwins)) {
        const directory::State& state = client_.state();
        const std::set<GroupId>& twins = state.twins_of(group);
        const partition::Record& record = store_.find(group)->now();
        // Another leader may have sealed it, and for another reason.
        if (twins.empty() ||
            (!record.transactions.intents().empty() && !MUTANT(control_splits_an_intent))) {
            break;
        }
        if (const Result<Hlc> promised = partitions_.writes.promised(group);
            promised && (std::ranges::all_of(branches_and_twins(state, group), has_all) ||
                         MUTANT(control_splits_too_early))) {
            CHECK(record.state.sealed, "a home stops writing before it splits");
            co_return directory::Split{.group = group,
                                       .epoch = record.state.epoch,
                                       .twins = {twins.begin(), twins.end()},
                                       .after = *promised,
                                       .split_at = record.seen.newest()};
        }
    }
    co_return std::nullopt;
}

}  // namespace distkv::control
