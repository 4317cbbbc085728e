// `distkv cert`: makes the TLS files by which the nodes of one cluster recognize each other (tls in
// node/settings/settings.h).
#pragma once

#include <cstdint>
#include <string>

#include "cli/output.h"

namespace distkv::cli {

struct Cert {
    std::string out;   // The folder of the authority and of all that it signs.
    std::string name;  // Names a node's certificate and its files.
    std::uint64_t days = 3650;
};

// Neither ever replaces a file. Only the owner can read what they write.
Exit run_cert_create(const Cert& options, const Output& output);
Exit run_cert_node(const Cert& options, const Output& output);

}  // namespace distkv::cli
