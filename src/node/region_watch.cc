#include "node/region_watch.h"

#include <algorithm>

#include "world/scope.h"

namespace distkv::node {

using base::NodeId;
using base::Result;
using world::Task;
using namespace std::chrono_literals;

namespace {

// Nodes that do not answer within this time are left out of the overview.
constexpr time::Duration kPatience = 1s;

constexpr const char* kQuestion = "\x01";

std::uint64_t micros(time::Duration span) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, span / 1us));
}

}  // namespace

RegionWatch::RegionWatch(const Parts& parts) : parts_(parts) {
    parts_.calls.serve(
        peer::Service::kRegions,
        [this](world::Address, base::Bytes, time::Budget) -> Task<Result<base::Bytes>> {
            co_return encode(own());
        });
}

RegionReport RegionWatch::own() const {
    const directory::State& directory = parts_.copy.state();
    RegionReport report;
    for (const auto& [node, member] : directory.contents().members) {
        const auto measured = parts_.host.measured_round_trip({node, {0}});
        if (measured && parts_.hails.is_up(node)) {
            report.round_trips_us[node] = micros(*measured);
        }
    }
    for (const base::GroupId group : parts_.host.groups()) {
        const directory::Partition* const partition = directory.find(group);
        const partition::StoreMachine* const machine = parts_.store.find(group);
        if (partition == nullptr || machine == nullptr ||
            parts_.host.find(group)->core.role() != raft::Role::kLeader) {
            continue;
        }
        if (!partition->is_home()) {
            const auto age = parts_.partitions.age_of(group);
            report.branches[group] = {.is_whole = machine->now().is_whole(),
                                      .age_us = age ? std::optional(micros(*age)) : std::nullopt};
        }
        for (const base::GroupId follower : directory.followers_of(group)) {
            const auto progress = parts_.streams.progress_of(follower);
            if (progress && progress->taken && parts_.hails.leader_of(follower) != NodeId{}) {
                report.behind[follower] =
                    progress->committed - std::min(*progress->taken, progress->committed);
            }
        }
    }
    return report;
}

Task<RegionReports> RegionWatch::ask_all(time::Budget budget) {
    const time::Duration patience = std::min(kPatience, budget.left(parts_.world.mono_now()));
    RegionReports reports{{parts_.world.node(), own()}};
    const auto ask = [&](NodeId node) -> Task<void> {
        const auto answer =
            co_await parts_.calls.ask({node, {0}}, peer::Service::kRegions, kQuestion, patience);
        if (auto report =
                answer ? decode_region_report(*answer) : std::unexpected(answer.error())) {
            reports[node] = *std::move(report);
        }
    };
    world::Scope asking(parts_.world.scheduler());
    for (const auto& [node, member] : parts_.copy.state().contents().members) {
        if (node != parts_.world.node() && parts_.hails.is_up(node)) {
            asking.spawn("ask", ask(node));
        }
    }
    co_await asking.join();
    co_return reports;
}

}  // namespace distkv::node
