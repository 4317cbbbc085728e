// One simulated run of Raft groups, from a seed to a report. Hosts keep real logs on simulated
// disks, clients read and write, members come and go, and all kinds of faults happen.
#pragma once

#include "sim/planet.h"
#include "sim/report.h"

namespace distkv::scenario {

inline constexpr std::size_t kVotersMax = 9;

struct RaftRun {
    std::uint64_t seed = 1;
    std::size_t voters = 3;  // At the beginning; two more nodes stand by.
    Duration length = std::chrono::seconds(60);
    std::optional<sim::Weather> weather = std::nullopt;  // Drawn from the seed when not given.
    bool members_change = true;
    // Receives every message and every change of a replica's state, as one JSON object per line.
    std::function<void(std::string_view line)> story = {};
};

sim::RunReport run_raft(const RaftRun& run);

}  // namespace distkv::scenario
