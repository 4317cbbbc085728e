// Where the machines of a simulated run stand on the map.
#pragma once

#include "sim/planet.h"

namespace distkv::scenario {

// Names of places, as in geo/geography.h.
using Regions = std::vector<std::string_view>;

// first_regions() returns the first `count` of Virginia, Ireland, Tokyo, Sao Paulo and Singapore.
inline constexpr std::size_t kRegionsMax = 5;
Regions first_regions(std::size_t count);

inline Regions three_continents() {
    return first_regions(3);
}

// Places the machines round-robin: machine 1 in the first region, 2 in the second, and so on.
// Without regions, all stand in one city.
std::vector<sim::Site> sites_in(const Regions& regions, std::size_t machines);

}  // namespace distkv::scenario
