// `distkv cert`: makes an authority, and the certificates of nodes and users that it signs (tls in
// node/settings/settings.h).
#pragma once

#include "cli/output.h"

namespace distkv::cli {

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
