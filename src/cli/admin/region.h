// `distkv region ...`: asks any node of a running cluster over HTTP.
#pragma once

#include <string>

#include "cli/output.h"

namespace distkv::cli {

struct RegionQuestion {
    std::string at = "localhost:8009";
    bool json = false;
    std::string region;
    std::string keyspace;  // Empty: all.
    std::string place;     // "50.11,8.68"; empty: where its name is.
};

Exit run_region_status(const RegionQuestion& question, const Output& output);
Exit run_region_add(const RegionQuestion& question, const Output& output);
Exit run_region_pause(const RegionQuestion& question, const Output& output);
Exit run_region_resume(const RegionQuestion& question, const Output& output);

}  // namespace distkv::cli
