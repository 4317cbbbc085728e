// Weather for runs that cannot replace a lost replica. Everything may fail, except that disks keep
// their durable data.
#pragma once

#include "sim/weather.h"

namespace distkv::scenario {

inline sim::Weather weather_that_spares_disks(std::uint64_t seed, Duration length) {
    sim::Weather weather = sim::Weather::draw(base::Rng(seed).fork("weather"), length);
    for (const sim::Fault fault : {sim::Fault::kDiskBitFlip, sim::Fault::kDiskReadError}) {
        weather.on[static_cast<std::size_t>(fault)] = false;
    }
    weather.disk_read_error_ppm = 0;
    return weather;
}

}  // namespace distkv::scenario
