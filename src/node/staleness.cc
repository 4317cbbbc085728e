#include "node/staleness.h"

#include <limits>

#include "consistency/need.h"

namespace distkv::node {

namespace {

// A prime, so that the samples meet every phase of the heartbeats between regions.
constexpr Duration kSampleStalenessEvery = std::chrono::milliseconds(467);

}  // namespace

// A copy whose leader has not heard from the writing region yet has no age, and counts as
// infinitely old.
std::map<StalenessWatch::Source, Duration> StalenessWatch::ages() const {
    const directory::State& state = node_.directory.state();
    std::map<Source, Duration> oldest;
    const auto add = [&](Source source, std::optional<Duration> age) {
        oldest[source] = std::max(oldest[source], age.value_or(consistency::kAnyAge));
    };
    for (const auto& [group, machine] : node_.store.machines()) {
        const directory::Branch* const branch = state.find(group);
        const multiraft::GroupView* const here = node_.host.find(group);
        const partition::Leading* const led = node_.partitions.replicas.last_led(group);
        if (branch == nullptr || here == nullptr || !here->is_leader()) {
            continue;
        }
        if (machine->now().state.rules().has_peers) {
            for (const model::Origin& peer : machine->now().state.peers) {
                const auto at = led == nullptr ? std::nullopt : led->active.news.current_at(peer);
                add({branch->keyspace, peer.region},
                    at ? std::optional(node_.world.mono_now() - *at) : std::nullopt);
            }
        } else if (const auto home = state.branch_of(branch->keyspace, branch->slots.from);
                   home && *home != group) {
            add({branch->keyspace, state.find(*home)->region},
                node_.partitions.replicas.age_of(group));
        }
    }
    return oldest;
}

std::optional<Duration> StalenessWatch::worst() const {
    std::optional<Duration> found;
    for (const auto& [source, age] : ages()) {
        found = age == consistency::kAnyAge ? found : std::max(found, std::optional(age));
    }
    return found;
}

Task<void> StalenessWatch::run() {
    for (;;) {
        while (node_.directory.state().cluster().regions.size() < 2) {
            co_await node_.directory.copy().changed();
        }
        co_await node_.world.sleep_for(kSampleStalenessEvery);
        const std::map<Source, Duration> now = ages();
        std::erase_if(samples_, [&now](const auto& at) { return !now.contains(at.first); });
        for (const auto& [source, age] : now) {
            // The first seconds of a new copy would spoil the percentiles for two minutes.
            control::RecentDurations& samples = samples_[source];
            if (age != consistency::kAnyAge || samples.percentiles(node_.world.mono_now())) {
                samples.add(node_.world.mono_now(), age);
            }
        }
    }
}

void StalenessWatch::write_metrics(metrics::MetricsText& text) const {
    const directory::State& state = node_.directory.state();
    const auto& regions = state.cluster().regions;
    const directory::Member* const here = state.find(node_.world.node());
    text.family("distkv_staleness_seconds", metrics::Kind::kPeak,
                "How far a keyspace's oldest partition led here was behind another region, in the "
                "last two minutes; +Inf: unknown.");
    for (const auto& [source, samples] : samples_) {
        const directory::Keyspace* const keyspace = state.find(source.first);
        const auto [p50, p99] =
            samples.percentiles(node_.world.mono_now())
                .value_or(control::Percentiles{consistency::kAnyAge, consistency::kAnyAge});
        if (keyspace == nullptr || here == nullptr || !regions.contains(source.second)) {
            continue;
        }
        for (const auto& [percentile, age] : {std::pair("50", p50), {"99", p99}}) {
            text.sample({{"keyspace", keyspace->name},
                         {"from", regions.at(source.second).name},
                         {"to", regions.at(here->region).name},
                         {"percentile", percentile}},
                        age == consistency::kAnyAge ? std::numeric_limits<double>::infinity()
                                                    : time::to_seconds(age));
        }
    }
}

}  // namespace distkv::node
