// What clients are told about regions, by this node's copy of the directory and by what nodes say
// of themselves.
#pragma once

#include "control/probes/probes.h"
#include "coordinator/coordinator.h"
#include "node/clients/databases.h"
#include "service/regions.h"

namespace distkv::node {

class ServedRegions : public service::Regions {
public:
    ServedRegions(World& world, coordinator::Coordinator& coordinator,
                  const control::DirectoryCopy& copy, const control::Probes& probes,
                  const Databases& databases)
        : world_(world),
          coordinator_(coordinator),
          copy_(copy),
          probes_(probes),
          databases_(databases) {}

    std::string here() override { return region_of(world_.node()); }
    service::Spread spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                              model::RegionId writer) override;
    Task<service::PlanetFacts> facts(time::Budget budget) override;

private:
    [[nodiscard]] std::string region_of(NodeId node) const;
    // Counts the partition's voters in each region.
    [[nodiscard]] std::map<std::string, std::size_t> voters_of(
        const directory::Branch& branch) const;

    World& world_;
    coordinator::Coordinator& coordinator_;
    const control::DirectoryCopy& copy_;
    const control::Probes& probes_;
    const Databases& databases_;
};

}  // namespace distkv::node
