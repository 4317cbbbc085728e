// Three fake regions, whose state the tests set.
#pragma once

#include "service/cluster.h"

namespace distkv::memory_cluster {

class MemoryRegions : public service::Regions {
public:
    service::Spread spread{
        .home = "us-east", .acknowledged = {"eu-west"}, .on_the_way = {"asia-pac"}};
    service::PlanetFacts planet{
        .regions = {{.name = "asia-pac", .healthy = false, .records = std::nullopt},
                    {.name = "eu-west", .healthy = true, .records = 2},
                    {.name = "us-east", .healthy = true, .records = 2}},
        .replicates = true};

    std::string region = "eu-west";  // Of the node that answers.

    std::string here() override { return region; }
    service::Spread spread_of(KeyspaceId /*keyspace*/, ByteView /*key*/,
                              std::uint64_t /*replicated_to*/,
                              model::RegionId /*writer*/) override {
        return spread;
    }
    Task<service::PlanetFacts> facts(time::Budget /*budget*/) override { co_return planet; }
};

}  // namespace distkv::memory_cluster
