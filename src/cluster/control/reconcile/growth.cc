#include "control/reconcile/growth.h"

#include "control/reconcile/cluster_view.h"
#include "control/reconcile/spans.h"
#include "directory/contents.h"
#include "directory/global.h"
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

constexpr Duration kFirstSplitPause = std::chrono::milliseconds(500);
constexpr int kSplitPauseDoublingsMax = 10;  // That makes eight and a half minutes.

// The twins will be on the same nodes.
std::vector<NodeId> nodes_of_partition(const directory::State& state, GroupId home) {
    std::vector<NodeId> nodes = directory::wanted_nodes(*state.find(home));
    for (const GroupId other : state.others_of(home)) {
        std::ranges::copy(directory::wanted_nodes(*state.find(other)), std::back_inserter(nodes));
    }
    return nodes;
}

// Fails, in an operator's words, if the directory or the state of a node forbids the split.
Result<void> check_may_split(const directory::State& state, const Probes& probes, GroupId home) {
    TRY(directory::check_can_split(state, home));
    for (const NodeId node : nodes_of_partition(state, home)) {
        const char* const trouble = !probes.is_up(node) ? "does not answer"
                                    : probes.reports(node, Condition::kDiskLow)
                                        ? "is low on disk space"
                                    : probes.runs_ahead(node) ? "has timestamps that are ahead"
                                                              : nullptr;
        if (trouble != nullptr) {
            return fail(Errc::kRetry, "node {} {}", node, trouble);
        }
    }
    return {};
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
    for (const auto& [group, machine] : parts_.partitions.replicas.store().machines()) {
        partition::Leading* const leading = parts_.partitions.replicas.last_led(group);
        const Sample sample = leading != nullptr ? leading->traffic.take() : Sample();
        all_keys += sample.all_keys();
        const directory::Keyspace* const keyspace =
            client_.state().find(machine->now().state.keyspace);
        if (keyspace != nullptr && keyspace->growth != directory::Growth::kFixed &&
            machine->now().state.is_home() && parts_.probes.leader_of(group) == world_.node()) {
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
        CO_TRY(co_await client_.submit_within(kAskForSplitTimeout, ask));
        watched.has_complained = ask.but != SplitTrouble::kNone;
    }
    co_return Result<void>();
}

Task<Result<directory::AskForSplit>> GrowthWatch::judge(GroupId group, Watched watched) {
    const partition::Record& record = CO_TRY(parts_.partitions.replicas.here(group)).machine.now();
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
            4 * CO_TRY(co_await parts_.partitions.upkeep.weigh_larger_half(group)) <= 3 * bytes;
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
        rates[world::replica_address(state, each, parts_.probes.leader_of(each))] +=
            parts_.probes.requests_per_s(each).value_or(0);
    }
    const std::uint64_t own = parts_.probes.requests_per_s(group).value_or(0);
    for (const auto& [node, member] : state.contents().members) {
        const bool is_usable = member.region == region && directory::takes_replicas(member) &&
                               parts_.probes.is_up(node);
        for (base::ReactorId each; is_usable && each.value < member.info.reactors; ++each.value) {
            if (2 * rates[{node, each}] < own) {
                return true;
            }
        }
    }
    return false;
}

// ---- When a split begins

std::optional<std::string> why_no_split(const directory::State& state, KeyspaceId id) {
    const directory::Keyspace& keyspace = *state.find(id);
    if (keyspace.growth == directory::Growth::kFixed || !homes_to_split(state, id).empty()) {
        return std::nullopt;
    }
    return keyspace.split_trouble != directory::SplitTrouble::kNone
               ? std::string(explain(keyspace.split_trouble))
               : "no partition is busy or large enough";
}

std::optional<std::string> progress_of_splits(const directory::State& state, const Probes& probes,
                                              KeyspaceId id) {
    const directory::Keyspace& keyspace = *state.find(id);
    const std::vector<GroupId> homes = directory::homes_to_split(state, id);
    if (homes.empty()) {
        return std::nullopt;
    }
    std::string text =
        fmt::format("because {}", explain(cause_of_split(state, *state.find(homes.front()))));
    text += keyspace.partitions_wanted > 0 ? fmt::format(" to {}", keyspace.partitions_wanted) : "";
    const auto has_begun = [&state](GroupId home) { return !state.twins_of(home).empty(); };
    const auto may_begin = [&](GroupId home) {
        return check_may_split(state, probes, home).has_value();
    };
    if (const auto begun = std::ranges::count_if(homes, has_begun); begun > 0) {
        text += fmt::format("; {} being copied", begun);
    } else if (std::ranges::none_of(homes, may_begin)) {
        text += "; held up: " + check_may_split(state, probes, homes.front()).error().detail;
    }
    if (keyspace.split_trouble != directory::SplitTrouble::kNone) {
        text +=
            fmt::format("; the last try was given up, because {}", explain(keyspace.split_trouble));
    }
    return text;
}

// A twin's copy loads its nodes as a move does, so it counts as one.
std::vector<directory::BeginSplit> SplitSchedule::due(const directory::State& state,
                                                      const Probes& probes, MonoTime now) {
    std::vector<directory::BeginSplit> due;
    std::optional<std::map<NodeId, std::size_t>> busy;
    decltype(tries_) wanted;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        for (const GroupId home : directory::homes_to_split(state, id)) {
            const std::pair name(home, keyspace.policy_version + state.find(home)->splits);
            Tries& tries = wanted[name] = tries_[name];
            const bool has_begun = !state.twins_of(home).empty();
            busy = busy ? std::move(busy) : moves_by_node(state);
            const std::vector<NodeId> nodes = nodes_of_partition(state, home);
            const auto is_busy = [&busy](NodeId node) { return (*busy)[node] >= kMovesPerNodeMax; };
            const bool begins = !has_begun && now >= tries.again &&
                                std::ranges::none_of(nodes, is_busy) &&
                                check_may_split(state, probes, home);
            if (begins) {
                due.push_back({home, state.find(home)->epoch});
                tries.count = std::min(tries.count + 1, kSplitPauseDoublingsMax);
                std::ranges::for_each(nodes, [&busy](NodeId node) { ++(*busy)[node]; });
            }
            if (begins || has_begun) {
                tries.again = now + kFirstSplitPause * (1 << tries.count);
            }
        }
    }
    tries_ = std::move(wanted);
    return due;
}

}  // namespace distkv::control
