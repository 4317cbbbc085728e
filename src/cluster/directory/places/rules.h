// The settings that say where a keyspace may be, and where its homes should be (decisions 51, 53).
#pragma once

#include "base/fields.h"
#include "model/origin.h"
#include "time/hlc.h"

namespace distkv::directory {

// No key or value of a *pinned* keyspace leaves these regions.
struct Pin {
    std::vector<model::RegionId> regions = {};  // Ascending. Empty: it is not pinned.
    Hlc since = {};                             // When a user asked for it.

    [[nodiscard]] bool is_set() const { return !regions.empty(); }
    [[nodiscard]] bool allows(model::RegionId region) const {
        return !is_set() || std::ranges::binary_search(regions, region);
    }
    bool operator==(const Pin&) const = default;
};

// The partition of each hash tag has its home in that region, with all its other keys.
using Tags = std::map<std::string, model::RegionId>;
inline constexpr std::size_t kTagsMax = 64;
inline constexpr std::size_t kTagBytesMax = 64;

inline constexpr std::uint64_t kMinutesOfDay = std::uint64_t{24} * 60;
inline constexpr std::size_t kSunStopsMax = 24;

// Moves the home by the time of day, or to where the writes come from.
struct Sun {
    std::map<std::uint64_t, model::RegionId> schedule = {};  // By the minute of the day, in UTC.
    bool follows_load = false;                               // Then there is no schedule.
    bool is_dry_run = false;                                 // A move is only logged.
    bool is_paused = false;                                  // An operator has moved the home.
    // How long a region must have kept up, or have been the better home, before it gets the home.
    std::uint64_t patience_ms = 300'000;

    [[nodiscard]] bool is_set() const { return follows_load || !schedule.empty(); }
    void pause() { is_paused = is_set(); }
    bool operator==(const Sun&) const = default;
};

void fields(auto& f, base::Like<Pin> auto& pin) {
    f.list(pin.regions, model::kRegionIdMax, "region");
    f(pin.since);
}

void fields(auto& f, base::Like<Sun> auto& sun) {
    f.table(sun.schedule, kSunStopsMax, "time of day");
    f.bits(sun.follows_load, sun.is_dry_run, sun.is_paused);
    f(sun.patience_ms);
}

}  // namespace distkv::directory
