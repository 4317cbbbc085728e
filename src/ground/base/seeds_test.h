// How many seeds a test runs. The deep test runs all that a test asks for. Sanitizers are ten times
// slower, and need to see each path, not each seed, so they run a tenth. So does the everyday test,
// which sets DISTKV_SIM_FEW_SEEDS.
#pragma once

#include <cstdlib>

#include "base/prelude.h"

namespace distkv::base {

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define DISTKV_SANITIZED
#endif
#endif

// Returns this run's share of a number of seeds, or of what so many seeds must reach; at least one.
inline std::uint64_t seeds_here(std::uint64_t seeds) {
#if !defined(DISTKV_SANITIZED)
    if (std::getenv("DISTKV_SIM_FEW_SEEDS") == nullptr) {
        return seeds;
    }
#endif
    return std::max<std::uint64_t>(1, seeds / 10);
}

}  // namespace distkv::base
