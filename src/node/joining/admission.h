// What a node needs to let others in. Every member has the same secrets, from the node that let it
// in. See docs/decisions/0035-safe-by-default.md.
#pragma once

#include <string>

namespace distkv::node {

struct ClusterSecrets {
    std::string secret;  // Signs tokens (token.h), and proves membership when nodes meet.
    // The authority that nodes make their certificates with, as PEM. Empty if they have no TLS, or
    // if their operator brings the certificates.
    std::string authority = {};
    std::string authority_key = {};

    bool operator==(const ClusterSecrets&) const = default;
};

struct Admission {
    ClusterSecrets secrets;
    std::string fingerprint = {};  // For tokens.
    // New nodes need a certificate from their operator before they can ask to join.
    bool needs_certificate = false;
    std::string verifies_clients =
        "off";  // The setting client_tls.verify, which they should share.
};

}  // namespace distkv::node
