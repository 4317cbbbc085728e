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

#include "control/reconcile/led_group.h"
#include "directory/splits.h"
#include "time/text.h"

namespace distkv::control {

using directory::SplitTrouble;

namespace {

constexpr Duration kTwinSilenceMax = 10s;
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

// The home keeps its log for the twins whatever that costs, so it must not wait for them for ever.
SplitTrouble trouble_of_split(LedGroup& led) {
    const directory::State& state = led.directory();
    for (const GroupId twin : state.twins_of(led.id)) {
        if (std::ranges::any_of(state.find(twin)->replicas, [&](const auto& at) {
                return led.probes.reports(at.second.node, Condition::kDiskLow);
            })) {
            return SplitTrouble::kLowDisk;
        }
        if (const auto progress = led.progress_of(twin);
            progress && progress->silence > kTwinSilenceMax) {
            return SplitTrouble::kSilence;
        }
    }
    // Each half gets half of the limit. One that is far above it would evict what fits today.
    const partition::Leading* const leading = led.partitions.replicas.last_led(led.id);
    const std::uint64_t share = led.machine()->now().state.limit.bytes / 2;
    return leading != nullptr && leading->larger_half > share + (share / 10) &&
                   led.machine()->now().state.limit.is_set()
               ? SplitTrouble::kUnevenHalves
               : SplitTrouble::kNone;
}

bool is_ready_to_split(LedGroup& led) {
    const partition::GroupState& state = led.machine()->now().state;
    const partition::Leading* const leading = led.partitions.replicas.last_led(led.id);
    const auto keeps_up = [&](GroupId follower) { return led.keeps_up(follower); };
    return leading != nullptr && state.is_counted() &&
           (!state.limit.is_set() || leading->larger_half) &&
           std::ranges::all_of(branches_and_twins(led.directory(), led.id), keeps_up);
}

// A sealed home could not finish an intent, so the transactions must end first.
Task<SplitTrouble> seal_for_split(LedGroup& led) {
    for (const MonoTime due = led.now() + kTransactionsEndWithin;
         led.home_state() != nullptr && led.now() < due;
         co_await led.world.sleep_for(kLookAtTwins)) {
        if (led.partitions.writes.make_way_for_split(led.id) || MUTANT(control_splits_an_intent)) {
            partition::GroupState sealed = *led.home_state();
            sealed.sealed = true;
            co_return co_await led.partitions.writes.configure(led.id, sealed) ? SplitTrouble::kNone
                                                                               : SplitTrouble::kLag;
        }
    }
    co_return SplitTrouble::kTransactions;
}

// Returns nullopt if the time runs out, or the split is over for another reason.
Task<std::optional<directory::Split>> await_whole_log(LedGroup& led) {
    const auto has_all = [&](GroupId follower) { return led.is_level(follower); };
    for (const MonoTime due = led.now() + kSealedForSplit;
         led.home_state() != nullptr && led.now() < due;
         co_await led.world.sleep_for(kLookAtTwins)) {
        const directory::State& state = led.directory();
        const std::set<GroupId>& twins = state.twins_of(led.id);
        const partition::Record& record = led.machine()->now();
        // Another leader may have sealed it, and for another reason.
        if (twins.empty() ||
            (!record.transactions.intents().empty() && !MUTANT(control_splits_an_intent))) {
            break;
        }
        if (const Result<Hlc> promised = led.partitions.writes.promised(led.id);
            promised && (std::ranges::all_of(branches_and_twins(state, led.id), has_all) ||
                         MUTANT(control_splits_too_early))) {
            CHECK(record.state.sealed, "a home stops writing before it splits");
            co_return directory::Split{.group = led.id,
                                       .epoch = record.state.epoch,
                                       .twins = {twins.begin(), twins.end()},
                                       .after = *promised,
                                       .split_at = record.seen.newest()};
        }
    }
    co_return std::nullopt;
}

}  // namespace

Task<Result<void>> split(LedGroup& led) {
    const auto is_splitting = [&] {
        return led.home_state() != nullptr && !led.directory().twins_of(led.id).empty();
    };
    if (!is_splitting()) {
        co_return Result<void>();
    }
    const std::uint64_t epoch = led.home_state()->epoch;
    if (partition::Leading* const leading = led.partitions.replicas.last_led(led.id)) {
        leading->twin_lags =
            std::ranges::any_of(led.directory().twins_of(led.id), [&](GroupId twin) {
                const auto progress = led.progress_of(twin);
                return progress && progress->lag > kLagBeforeRests;
            });
    }
    SplitTrouble trouble = trouble_of_split(led);
    if (trouble == SplitTrouble::kNone && !led.home_state()->sealed) {
        if (!is_ready_to_split(led)) {
            co_return Result<void>();
        }
        // Only the directory can lift a seal, so check that it is within reach.
        CO_TRY(co_await led.client.catch_up());
        co_await led.partitions.replicas.wind_down({led.id});
        if (is_splitting()) {
            trouble = co_await seal_for_split(led);
        }
    }
    const MonoTime sealed_at = led.now();
    std::optional<directory::Split> halves;
    if (trouble == SplitTrouble::kNone) {
        halves = co_await await_whole_log(led);
        trouble = halves ? trouble : SplitTrouble::kLag;
    }
    if (!is_splitting() || led.home_state()->epoch != epoch) {
        co_return Result<void>();
    }
    if (halves) {
        CO_TRY(co_await led.submit(*halves));
        led.world.log().info("partition_split",
                             {{"group", led.id},
                              {"epoch", epoch},
                              {"sealed_for", time::to_text(led.now() - sealed_at)}});
    } else {
        CO_TRY(co_await led.submit(directory::GiveUpSplit{led.id, epoch, trouble}));
        led.world.log().warn("split_given_up", {{"group", led.id}, {"why", explain(trouble)}});
    }
    // Clients wait, so do not wait for the next round.
    co_return co_await configure_if_led(led);
}

}  // namespace distkv::control
