// What the tests of swarms have in common.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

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

}  // namespace distkv::scenario
