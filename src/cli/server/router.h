// `distkv router`: one HTTP port in front of nodes of several regions, as a process of its own.
#pragma once

#include "cli/output.h"
#include "gateway/region_proxy.h"

namespace distkv::cli {

struct Router {
    std::vector<std::string> nodes;  // "REGION=URL", or "REGION@LAT,LON=URL".
    std::string ca;
    std::string listen = "127.0.0.1:8009";
    std::string listen_cert;
    std::string listen_key;
    bool insecure = false;
    std::uint64_t connections = 1000;
    gateway::ClientNetworks networks;
};
// Runs until it is asked to stop.
Result<Exit> run_router(const Router& options, const Output& output);

// Fails if the port cannot be opened.
Task<Result<void>> route_until_stopped(World& world, gateway::RegionProxy& proxy);

}  // namespace distkv::cli
