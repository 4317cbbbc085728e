// `distkv keyspace ...`: asks any node of a running cluster over HTTP.
#pragma once

#include <string>
#include <vector>

#include "cli/output.h"

namespace distkv::cli {

struct KeyspaceQuestion {
    std::string at = "localhost:8009";
    bool json = false;
    std::string name;
    std::vector<std::string> settings;  // "history=24h"
    bool yes = false;                   // Really drop it, or lower its protection.
};

Exit run_keyspace_list(const KeyspaceQuestion& question, const Output& output);
Exit run_keyspace_describe(const KeyspaceQuestion& question, const Output& output);
Exit run_keyspace_create(const KeyspaceQuestion& question, const Output& output);
Exit run_keyspace_set(const KeyspaceQuestion& question, const Output& output);
Exit run_keyspace_drop(const KeyspaceQuestion& question, const Output& output);

}  // namespace distkv::cli
