// Plans a new keyspace, and where the first replicas of its partitions go.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "clock/durable_clock.h"
#include "control/probes.h"
#include "directory/state.h"

namespace distkv::node {

struct NewKeyspace {
    std::string name;
    std::uint64_t partitions = 64;
    std::uint64_t replication = 3;
    std::uint64_t history_ms = 0;
    std::vector<directory::RegionId> regions;  // Its home first. Empty: those of `default`.
    std::optional<model::Level>
        level;  // Default: session if there are several regions, else strong.
};

base::Result<directory::CreateKeyspace> planned(NewKeyspace wanted, clock::DurableClock& clock,
                                                const directory::State& directory,
                                                const control::Probes& probes);

}  // namespace distkv::node
