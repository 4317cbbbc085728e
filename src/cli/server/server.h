// `distkv server`: a node of a cluster.
#pragma once

#include "cli/output.h"

namespace distkv::cli {

struct Server {
    std::string config;
    std::map<std::string, std::string> environment;  // Overrides what the file says.
};
// Runs until it is asked to stop.
Exit run_server(const Server& options, const Output& output);

// Returns the environment variables of this process that may hold settings.
std::map<std::string, std::string> environment_of_settings();

}  // namespace distkv::cli
