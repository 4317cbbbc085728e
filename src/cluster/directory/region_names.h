// Resolves names of regions, and finds their locations. It uses the cluster's regions and the
// gazetteer (geo/geography.h), which knows other names of the same places.
//
// Use it to build commands and answers, never to apply commands: the gazetteer may differ between
// versions of the program.
#pragma once

#include "directory/state.h"
#include "geo/geography.h"

namespace distkv::directory {

// Returns the name of a region in its usual spelling, "us-east" for "US EAST"; empty if the text
// cannot be a name.
std::string region_name(std::string_view text);

// "US-EAST", "us-east-1" and "virginia" are the region us-east. The error names the nearest one.
Result<RegionId> find_region(const State& state, std::string_view text);

// Like find_region(), but maps any other place (a name, or "50.11,8.68") to its nearest region.
Result<RegionId> nearest_region(const State& state, std::string_view text);

struct RegionPlace {
    std::string city;  // "Dublin, Ireland"; empty: not known.
    std::optional<geo::Coordinates> at;
    std::vector<std::string> aliases;
};
RegionPlace place_of(const Region& region);

// Returns the time of light in fibre between two regions; nullopt if a location is unknown.
std::optional<Duration> light_floor(const Region& one, const Region& other);

}  // namespace distkv::directory
