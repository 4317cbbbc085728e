#include "node/places/home_chooser.h"

#include <iterator>

namespace distkv::node {

using model::RegionId;

namespace {

// A single lost report must not reset a region's period of keeping up, but a longer gap does.
constexpr Duration kSunGapMax = std::chrono::seconds(5);
constexpr Duration kSunMemoryMax = std::chrono::minutes(10);

RegionId scheduled(const directory::Sun& sun, Hlc wall) {
    const std::uint64_t minute = wall.micros() / 60'000'000 % directory::kMinutesOfDay;
    const auto next = sun.schedule.upper_bound(minute);
    return std::prev(next == sun.schedule.begin() ? sun.schedule.end() : next)->second;
}

// Adds up the round trips of a second's writes; nullopt if one is not measured.
std::optional<std::uint64_t> cost_at(RegionId home, const SunObservation& seen) {
    std::uint64_t sum = 0;
    for (const auto& [region, writes] : seen.writes_per_s) {
        const auto trip = seen.round_trips_us.find(std::minmax(region, home));
        if (region != home && trip == seen.round_trips_us.end()) {
            return std::nullopt;
        }
        sum += region == home ? 0 : writes * trip->second;
    }
    return sum;
}

// Returns 0 if no region saves enough.
RegionId better_by_load(RegionId home, const SunObservation& seen) {
    const std::uint64_t present = cost_at(home, seen).value_or(0);
    std::uint64_t least = present - (present * HomeChooser::kSavesPercent / 100);
    RegionId best;
    for (const RegionId region : seen.keeping_up) {
        if (const auto cost = cost_at(region, seen); cost && *cost < least) {
            least = *cost;
            best = region;
        }
    }
    return best;
}

}  // namespace

// The writes are sampled, so among many reads a few seconds may show few writes or none. Such noise
// must not restart the waiting time before a move, so the writes of several observations are added
// up. The sums need no scaling, because only their ratios matter.
SunObservation HomeChooser::with_recent_writes(SunObservation seen, Duration span) {
    writes_.emplace_back(seen.now, std::exchange(seen.writes_per_s, {}));
    while (seen.now - writes_.front().first > std::min(span, kSunMemoryMax)) {
        writes_.pop_front();
    }
    for (const auto& [at, by_region] : writes_) {
        for (const auto& [region, writes] : by_region) {
            seen.writes_per_s[region] += writes;
        }
    }
    return seen;
}

std::optional<RegionId> HomeChooser::look(const directory::Keyspace& keyspace,
                                          const SunObservation& seen) {
    std::erase_if(keeping_up_,
                  [&](const auto& at) { return seen.now - at.second.last > kSunGapMax; });
    for (const RegionId region : seen.keeping_up) {
        keeping_up_.try_emplace(region, Spell{seen.now, seen.now}).first->second.last = seen.now;
    }
    const directory::Sun& sun = keyspace.sun;
    const Duration patience = std::chrono::milliseconds(sun.patience_ms);
    const RegionId home = keyspace.places().front();
    const RegionId wanted = sun.follows_load
                                ? better_by_load(home, with_recent_writes(seen, patience / 5))
                                : scheduled(sun, seen.wall);
    if (std::exchange(better_, wanted) != wanted) {
        better_since_ = seen.now;
    }
    if (sun.follows_load && (seen.now - better_since_ < patience ||
                             seen.wall < keyspace.sun_moved.ahead_by(patience * kRestsFor))) {
        return std::nullopt;
    }
    const bool is_ready =
        seen.keeping_up.contains(wanted) && seen.now - keeping_up_.at(wanted).since >= patience;
    return wanted != home && is_ready ? std::optional(wanted) : std::nullopt;
}

}  // namespace distkv::node
