// `distkv orphans ...`: asks any node of a running cluster over HTTP.
#pragma once

#include <string>

#include "cli/output.h"

namespace distkv::cli {

// An empty text means that the option was not given.
struct OrphansQuestion {
    std::string at = "localhost:8009";
    bool json = false;
    bool only_open = false;
    std::string keyspace;
    std::string id;
    std::string rule;
    std::string limit;
};

Exit run_orphans_list(const OrphansQuestion& question, const Output& output);
Exit run_orphans_show(const OrphansQuestion& question, const Output& output);
Exit run_orphans_resolve(const OrphansQuestion& question, const Output& output);

}  // namespace distkv::cli
