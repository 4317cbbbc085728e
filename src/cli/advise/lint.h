// Finds anti-patterns in the settings of keyspaces, and in what their clients have just done.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/api/requests.h"

namespace distkv::cli::advise {

// The metrics of one node, at the beginning and at the end of the watch.
struct NodeWatch {
    NodeId node;
    std::string region;
    std::string before;
    std::string after;
};

struct Watch {
    std::vector<admin::KeyspaceInfo> keyspaces;
    admin::RegionList planet;
    admin::HotList hot;
    std::vector<NodeWatch> nodes;
    double seconds = 0;
};

struct Finding {
    std::string pattern;
    std::string keyspace;
    std::vector<std::string> evidence;  // Sentences.
    std::string advice;
    std::string command;
    admin::Fields fields() {
        return {{"pattern", pattern},
                {"keyspace", keyspace},
                {"evidence", evidence},
                {"advice", advice},
                {"command", command}};
    }
};

// The keyspaces in `need_strong` are strong on purpose.
std::vector<Finding> lint(const Watch& watch, const std::vector<std::string>& need_strong);

// Returns the value of "name" or "name{labels}" in Prometheus's text, or 0.
double metric_in(std::string_view text, std::string_view series);

}  // namespace distkv::cli::advise
