// The verbs that start nodes, and make their certificates.
#pragma once

#include "cli/options.h"
#include "cli/output.h"

namespace distkv::cli {

void add_server_verbs(Verb program);

// `distkv server`: a node of a cluster.
struct Server {
    std::string config;
    std::map<std::string, std::string> environment;  // Overrides what the file says.
};
// Runs until it is asked to stop.
Exit run_server(const Server& options, const Output& output);

// Returns the environment variables of this process that may hold settings.
std::map<std::string, std::string> environment_of_settings();

// `distkv cert`: makes an authority, and the certificates of nodes and users that it signs (tls in
// node/settings/settings.h).
struct Cert {
    std::string out;   // The folder of the authority and of all that it signs.
    std::string name;  // Names a certificate and its files.
    std::vector<std::string> hosts;
    std::uint64_t days = 3650;
};

// None ever replaces a file. Only the owner can read what they write.
Result<Exit> run_cert_create(const Cert& options, const Output& output);
Result<Exit> run_cert_node(const Cert& options, const Output& output);
Result<Exit> run_cert_client(const Cert& options, const Output& output);

}  // namespace distkv::cli
