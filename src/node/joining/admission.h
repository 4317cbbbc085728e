// What a node needs to admit new nodes to its cluster. See docs/decisions/0035-safe-by-default.md.
#pragma once

#include "base/prelude.h"

namespace distkv::node {

class Keyring;

inline constexpr const char* kSecretFile = "secret";  // In the data directory.

// All members have the same secrets. A new node gets them from the node that admits it.
struct ClusterSecrets {
    std::string secret;  // Signs tokens (token.h), and proves membership when nodes meet.
    // The authorities that sign the certificates of nodes, as PEM. Empty if they have no TLS, or if
    // their operator brings the certificates.
    std::string authority = {};
    // Only below feature level 2: release 1.0 has no signers, and every node signs for itself.
    std::string authority_key = {};

    bool operator==(const ClusterSecrets&) const = default;
};

struct Admission {
    ClusterSecrets secrets;
    Keyring* keyring = nullptr;  // Null without TLS. It must outlive the node's threads.
    // Returns an unpredictable secret. If it is null, as in a simulation, the world's generator is
    // used.
    std::function<std::string()> draw_secret = nullptr;
    // New nodes need a certificate from their operator before they can ask to join.
    bool needs_certificate = false;
    // The value of the setting client_tls.verify, which new nodes should use too.
    std::string verifies_clients = "off";
};

}  // namespace distkv::node
