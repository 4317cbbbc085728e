// Roughly how much slower this build runs than a release. Tests of many seeds divide their count by
// it, so that they take equally long in every build.
#pragma once

#include <algorithm>
#include <cstdint>

namespace distkv::base {

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define DISTKV_SLOWNESS 10
#endif
#endif
#if defined(DISTKV_SLOWNESS)
inline constexpr std::uint64_t kSlowness = DISTKV_SLOWNESS;
#else
inline constexpr std::uint64_t kSlowness = 1;
#endif

// Returns how many seeds take as long in this build as `seeds` do in a release; at least one.
constexpr std::uint64_t seeds_here(std::uint64_t seeds) {
    return std::max<std::uint64_t>(1, seeds / kSlowness);
}

}  // namespace distkv::base
