// What HTTP asks about regions, besides what it asks of the cluster (cluster.h): which
// exist, and which has what. What is not known is reported to clients as unknown.
#pragma once

#include "model/key_name.h"
#include "time/budget.h"
#include "world/task.h"

namespace distkv::service {

struct RegionFacts {
    std::string name;      // "us-east"
    bool healthy = false;  // At least one node there serves.
    // The keys that it has a copy of, in all keyspaces; nullopt if not all could be counted.
    std::optional<std::uint64_t> records = 0;
};

struct PlanetFacts {
    std::vector<RegionFacts> regions;
    bool replicates = false;  // What one region has, others get.
};

// Where a key's last write is, at the moment when it has been acknowledged.
struct Spread {
    std::string home;  // The region that decides on writes of the key; empty: not known.
    std::vector<std::string> acknowledged;  // Others that have it for certain.
    std::vector<std::string> on_the_way;    // Others that will have it, or do.
};

class Regions {
public:
    Regions() = default;
    virtual ~Regions() = default;
    Regions(const Regions&) = delete;
    Regions& operator=(const Regions&) = delete;

    // Returns the region of this node; empty if it is not known yet.
    virtual std::string here() = 0;

    // `replicated_to` is that of the write's model::Reply.
    virtual Spread spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                             model::RegionId writer) = 0;

    virtual Task<PlanetFacts> facts(time::Budget budget) = 0;
};

}  // namespace distkv::service
