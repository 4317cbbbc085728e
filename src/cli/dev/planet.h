// `distkv planet ...`: cuts links, moves clocks and kills regions of a running `distkv dev`.
#pragma once

#include <string>

#include "cli/output.h"
#include "wire/json.h"

namespace distkv::cli {

struct PlanetFault {
    std::string at = "localhost:8009";
    bool json = false;
    std::string fault;   // As DevFaults calls it; empty: only asks what is on.
    std::string region;  // By any of its names.
    std::string other;
    std::string by;  // "300ms", for faults that have a size.
};

// Describes one of the faults that DevFaults lists: "us-east is dead".
std::string fault_text(const wire::Json& fault);

Exit run_planet(const PlanetFault& wanted, const Output& output);

}  // namespace distkv::cli
