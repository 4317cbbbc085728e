// What the tests of simulated runs have in common.
#pragma once

#include <cstdlib>
#include <fstream>
#include <iostream>

#include <gtest/gtest.h>

#include "sim/planet.h"
#include "sim/report.h"

namespace distkv::scenario {

// Reads a number from the environment, such as DISTKV_RAFT_SEEDS=5000 for a longer search.
inline std::uint64_t asked_for(const char* name, std::uint64_t otherwise) {
    const char* wanted = std::getenv(name);
    return wanted == nullptr ? otherwise : std::strtoull(wanted, nullptr, 10);
}

inline std::string first_violation(const sim::RunReport& report) {
    return report.violations.empty() ? "" : report.violations.front();
}

// Cuts the links between a node and the other nodes from 1 to `servers`, for a while.
inline void isolate(sim::Planet& planet, NodeId node, std::uint64_t servers, Duration length) {
    for (NodeId other{1}; other.value <= servers; ++other.value) {
        if (other != node) {
            planet.fabric().cut(node, other);
            planet.fabric().cut(other, node);
            planet.stage().events.schedule_in(length, [&planet, node, other] {
                planet.fabric().mend(node, other);
                planet.fabric().mend(other, node);
            });
        }
    }
}

// Returns the lines of a file of seeds, without its comments.
inline std::vector<std::string> seeds_listed_in(const char* path) {
    std::vector<std::string> seeds;
    std::ifstream list(path);
    for (std::string line; std::getline(list, line);) {
        if (!line.empty() && line[0] != '#') {
            seeds.push_back(line);
        }
    }
    return seeds;
}

inline void print_figures(const sim::SwarmReport& swarm) {
    for (const auto& [name, figure] : swarm.figures()) {
        std::cout << figure << " " << name << ", ";
    }
    std::cout << swarm.events() << " events\n";
}

#if DISTKV_MUTANTS
// Plants the bug, and expects that one of the first seeds shows a violation with those words.
inline void expect_caught(const char* name, std::string_view words, std::uint64_t seeds,
                          const std::function<sim::RunReport(std::uint64_t seed)>& run) {
    const base::PlantedBug bug(name);
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        for (const std::string& violation : run(seed).violations) {
            if (violation.contains(words)) {
                std::cout << name << ": caught at seed " << seed << ": " << violation << '\n';
                return;
            }
        }
    }
    ADD_FAILURE() << name << " went unnoticed";
}
#endif

}  // namespace distkv::scenario
