#include "control/reconcile/growth.h"

#include <ranges>

#include "directory/contents.h"
#include "directory/splits.h"

namespace distkv::control {

using directory::SplitCause;
using directory::SplitTrouble;

namespace {

constexpr int kHotAfterSeconds = 10;
// A reactor may be busy as a follower, so a partition with fewer keys a second is never hot.
constexpr std::uint64_t kHotKeysPerSecondMin = 100;
constexpr int kSecondsOfCrossing = 60;
constexpr Duration kStaysWholeFor = 1h;
// Weighing the halves reads half of the partition.
constexpr Duration kAskForSplitAgainAfter = 1min;
constexpr Duration kAskForSplitTimeout = 3s;

bool often_crosses(const partition::Traffic::Sample& sample) {
    return sample.crossing > 0 && 10 * sample.crossing >= sample.writes;
}

// Whether a region of the partition has more nodes than the partition has replicas there.
bool leaves_nodes_empty(const directory::State& state, const directory::Keyspace& keyspace) {
    std::map<directory::RegionId, std::uint64_t> nodes;
    for (const auto& [node, member] : state.contents().members) {
        const auto& places = keyspace.places();
        if (directory::takes_replicas(member) &&
            (places.empty() || std::ranges::count(places, member.region) > 0) &&
            ++nodes[member.region] > keyspace.replication_factor) {
            return true;
        }
    }
    return false;
}

}  // namespace

Task<void> GrowthWatch::run() {
    for (;;) {
        const MonoTime began = world_.mono_now();
        const Duration spare = world_.spare_time();
        co_await world_.sleep_for(1s);
        const Duration passed = world_.mono_now() - began;
        const Duration busy = passed - std::min(passed, world_.spare_time() - spare);
        take_samples(100 * busy >= static_cast<std::int64_t>(thresholds_.busy_percent) * passed);
        for (const GroupId group : std::views::keys(watched_)) {
            static_cast<void>(co_await look_at(group));
        }
    }
}

// A partition is hot while its reactor is busy, and mostly with its requests.
void GrowthWatch::take_samples(bool is_busy) {
    std::map<GroupId, Sample> samples;
    std::uint64_t all_keys = 0;
    for (const auto& [group, machine] : partitions_.replicas.store().machines()) {
        partition::Leading* const leading = partitions_.replicas.last_led(group);
        const Sample sample = leading != nullptr ? leading->traffic.take() : Sample();
        all_keys += sample.all_keys();
        const directory::Keyspace* const keyspace =
            client_.state().find(machine->now().state.keyspace);
        if (keyspace != nullptr && keyspace->growth != directory::Growth::kFixed &&
            machine->now().state.is_home() && probes_.leader_of(group) == world_.node()) {
            samples[group] = sample;
        }
    }
    std::erase_if(watched_, [&samples](const auto& at) { return !samples.contains(at.first); });
    for (const auto& [group, sample] : samples) {
        Watched& watched = watched_[group];
        if (is_busy && 2 * sample.all_keys() > all_keys &&
            sample.all_keys() * partition::Traffic::kSampledEvery >= kHotKeysPerSecondMin) {
            ++watched.hot_seconds;
            watched.while_hot += sample;
        } else {
            watched.hot_seconds = 0;
            watched.while_hot = {};
        }
        watched.this_minute += sample;
        if (++watched.seconds % kSecondsOfCrossing == 0 &&
            often_crosses(std::exchange(watched.this_minute, {}))) {
            watched.whole_until = world_.mono_now() + kStaysWholeFor;
        }
    }
}

Task<Result<void>> GrowthWatch::look_at(GroupId group) {
    Watched& watched = watched_.at(group);
    const directory::Branch* const home = client_.state().find(group);
    if (home == nullptr || directory::cause_of_split(client_.state(), *home) != SplitCause::kNone) {
        watched = {};  // Its half must prove to be hot by itself.
        co_return Result<void>();
    }
    if (world_.mono_now() < watched.ask_again) {
        co_return Result<void>();
    }
    const directory::Keyspace& keyspace = *client_.state().find(home->keyspace);
    const SplitTrouble said = keyspace.split_trouble;
    const bool may_clear = watched.has_complained || keyspace.partitions == 1;
    const directory::AskForSplit ask = CO_TRY(co_await judge(group, watched));
    if (ask.but != SplitTrouble::kNone) {  // It judges the load of the next minute by itself.
        watched.ask_again = world_.mono_now() + kAskForSplitAgainAfter;
        watched.while_hot = {};
    }
    if (ask.cause != SplitCause::kNone ||
        (ask.but != said && (ask.but != SplitTrouble::kNone || may_clear))) {
        static_cast<void>(CO_TRY(co_await client_.submit(
            ask, time::Budget::starting(world_.mono_now(), kAskForSplitTimeout))));
        watched.has_complained = ask.but != SplitTrouble::kNone;
    }
    co_return Result<void>();
}

Task<Result<directory::AskForSplit>> GrowthWatch::judge(GroupId group, Watched watched) {
    const partition::Record& record = CO_TRY(partitions_.replicas.here(group)).machine.now();
    const directory::Keyspace& keyspace =
        *client_.state().find(client_.state().find(group)->keyspace);
    const bool is_whole = keyspace.growth == directory::Growth::kAuto;
    const std::uint64_t bytes = record.state.is_counted() ? record.counts.size() : 0;
    const bool is_large = bytes >= thresholds_.large_bytes;
    const bool has_machines = is_whole && is_large && leaves_nodes_empty(client_.state(), keyspace);
    const bool is_hot = watched.hot_seconds >= kHotAfterSeconds;
    const bool stays_whole =
        is_whole && (world_.mono_now() < watched.whole_until ||
                     often_crosses(watched.this_minute) || often_crosses(watched.while_hot));
    directory::AskForSplit ask{.group = group, .epoch = record.state.epoch};
    if (is_hot && !stays_whole) {
        const Sample& load = watched.while_hot;
        ask.but = 4 * std::ranges::min(load.keys) < load.all_keys() ? SplitTrouble::kOneHalf
                  : !has_idle_reactor(group)                        ? SplitTrouble::kAllBusy
                                                                    : SplitTrouble::kNone;
        ask.cause = ask.but == SplitTrouble::kNone ? SplitCause::kLoad : SplitCause::kNone;
    } else if ((is_hot || has_machines) && stays_whole) {
        ask.but = SplitTrouble::kCrossing;
    }
    if (has_machines && !stays_whole && ask.cause == SplitCause::kNone) {
        ask.cause = SplitCause::kMachines;
    }
    bool wants_split = ask.cause == SplitCause::kNone && is_large;
    if (wants_split && is_whole) {
        wants_split = 3 * bytes >= CO_TRY(co_await world_.disk().room());
    }
    if (wants_split) {
        const bool is_even =
            4 * CO_TRY(co_await partitions_.upkeep.weigh_larger_half(group)) <= 3 * bytes;
        ask.cause = is_even ? SplitCause::kSize : SplitCause::kNone;
        ask.but = SplitTrouble::kOneHalf;
    }
    ask.but = ask.cause == SplitCause::kNone ? ask.but : SplitTrouble::kNone;
    co_return ask;
}

// Probes do not say how busy other reactors are, but how many requests their leaders serve.
bool GrowthWatch::has_idle_reactor(GroupId group) const {
    const directory::State& state = client_.state();
    const directory::RegionId region = state.find(world_.node())->region;
    std::map<world::Address, std::uint64_t> rates;
    for (const auto& [each, branch] : state.contents().branches) {
        rates[world::replica_address(state, each, probes_.leader_of(each))] +=
            probes_.requests_per_s(each).value_or(0);
    }
    const std::uint64_t own = probes_.requests_per_s(group).value_or(0);
    for (const auto& [node, member] : state.contents().members) {
        const bool is_usable =
            member.region == region && directory::takes_replicas(member) && probes_.is_up(node);
        for (base::ReactorId each; is_usable && each.value < member.info.reactors; ++each.value) {
            if (2 * rates[{node, each}] < own) {
                return true;
            }
        }
    }
    return false;
}

}  // namespace distkv::control
