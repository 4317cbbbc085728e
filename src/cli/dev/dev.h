// `distkv dev`: a whole small planet to play with.
#pragma once

#include "cli/output.h"
#include "gateway/client_networks.h"
#include "play/scenarios.h"

namespace distkv::cli {

struct Dev {
    std::uint64_t nodes = 0;             // For a plain cluster in one region; 0: make a planet.
    std::uint64_t nodes_per_region = 0;  // 0: as many as `file` or `data` has, or one.
    double wan = 1;                    // Scales the real distances between regions; 0: no distance.
    std::string listen = "127.0.0.1";  // The address that clients connect to.
    std::uint64_t resp = 7001;         // The first node's port; the others follow.
    std::uint64_t http = 8009;
    gateway::ClientNetworks networks;
    std::string data;        // Empty: a temporary directory.
    std::string ready_file;  // Empty: none.
    bool verbose = false;
    std::string file;  // A scenario's, from which settle() takes the layout. Empty: none.
    play::Layout layout = play::three_regions();
};
Result<Exit> run_dev(const Dev& options, const Output& output);

}  // namespace distkv::cli
