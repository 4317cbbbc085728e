// `distkv planet ...`: cuts links, moves clocks and kills regions of a running `distkv dev`.
#pragma once

#include <string>

#include "distkv/output.h"

namespace distkv::distkv {

struct PlanetFault {
    std::string at = "localhost:8009";
    bool json = false;
    std::string fault;   // As DevFaults calls it; empty: only asks what is on.
    std::string region;  // By any of its names.
    std::string other;
    std::string by;  // "300ms", for faults that have a size.
};

Exit run_planet(const PlanetFault& wanted, const Output& output);

}  // namespace distkv::distkv
