#include "node/new_keyspace.h"

#include <bit>
#include <utility>

#include "control/cluster_view.h"
#include "placement/planner.h"

namespace distkv::node {

base::Result<directory::CreateKeyspace> planned(NewKeyspace wanted, clock::DurableClock& clock,
                                                const directory::State& directory,
                                                const control::Probes& probes) {
    if (!std::has_single_bit(wanted.partitions) || wanted.partitions > directory::kPartitionsMax) {
        return base::fail(base::Errc::kInvalid,
                          "partitions: a power of two up to " +
                              std::to_string(std::bit_floor(directory::kPartitionsMax)) +
                              " is needed");
    }
    if (wanted.replication < 1 || wanted.replication > directory::kReplicationFactorMax) {
        return base::fail(base::Errc::kInvalid,
                          "replication: 1 to " + std::to_string(directory::kReplicationFactorMax) +
                              " are possible");
    }
    if (wanted.regions.empty()) {
        const auto other = directory.keyspace_named(directory::kDefaultKeyspace);
        wanted.regions = other ? directory.find(*other)->regions : wanted.regions;
    }
    const directory::RegionId home =
        wanted.regions.empty() ? directory::RegionId{} : wanted.regions.front();
    const model::Level level =
        wanted.regions.size() > 1 ? model::Level::kSession : model::Level::kStrong;
    directory::CreateKeyspace create{.name = std::move(wanted.name),
                                     .replication_factor = wanted.replication,
                                     .created = TRY(clock.stamp_now()),
                                     .placement = {},
                                     .history_ms = wanted.history_ms,
                                     .regions = std::move(wanted.regions),
                                     .level = wanted.level.value_or(level)};
    placement::Keyspace empty{.id = directory.cluster().next_keyspace,
                              .replicas_wanted = wanted.replication,
                              .partitions = {}};
    for (std::uint64_t i = 0; i < wanted.partitions; ++i) {
        empty.partitions.push_back({.id = {i}, .replicas = {}, .leader = {}, .load = {}});
    }
    const control::ClusterView view(directory, probes, home);
    for (placement::Partition& each :
         placement::placed(view.cluster(), std::move(empty)).partitions) {
        create.placement.push_back(std::move(each.replicas));
    }
    return create;
}

}  // namespace distkv::node
