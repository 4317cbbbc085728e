// What `distkv dev` starts: nodes in regions, each with ports and a directory of its own.
//
// Nodes are numbered round-robin over the regions (us-east, eu-west, asia-pac, us-east, ...), and
// so are their ports: the first nodes of all regions have adjacent ports.
#pragma once

#include "cli/dev/dev.h"
#include "node/settings/settings.h"
#include "time/instant.h"

namespace distkv::cli {

inline constexpr const char* kDevActiveKeyspace = "shared";  // A new planet has it.

// Fills in unset options from the file and the data directory. Returns kInvalid if that has other
// nodes.
Result<Dev> settle(Dev asked);

struct DevPlan {
    // HTTP for all nodes together: where it is served, and where clients of this machine find it.
    std::string listen_http;
    std::string http;
    double wan = 0;                     // See Dev.
    std::vector<node::Settings> nodes;  // The founder first; `advertise` says where each is found.
    play::Layout layout;
    std::vector<std::string> regions = {};  // The names of the layout's, in its order.

    [[nodiscard]] bool is_planet() const { return nodes.front().region != nodes.back().region; }
};
// The options must have passed settle().
DevPlan plan_of(const Dev& options, const std::string& data);

// Returns the zero coordinates for the region of a plain cluster.
geo::Coordinates coordinates_of(const DevPlan& plan, const std::string& region);

// Returns the round trip between two regions, times `wan`. It is the one that the layout gives, or
// else the one measured between cloud regions there, or else the usual one for that distance.
Duration round_trip(const DevPlan& plan, const std::string& one, const std::string& other);

// Returns kInvalid if a port is taken. The error names ports that are free.
Result<void> check_ports(const Dev& options);

}  // namespace distkv::cli
