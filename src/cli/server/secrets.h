// The secrets of a node, as files in its data directory. Only its owner can read them.
//
//     secret        node::ClusterSecrets::secret
//     signing.key   signs the journals of audited keyspaces; no other node has it
//     password      the first password of the user `default`; only on a founder that has made one
//     tls/ca.pem    the cluster's authority, for clients to verify nodes with
//     tls/ca.key    its key
//     tls/node.pem  the node's certificate and key, made anew at each start and at SIGHUP
//
// A node has tls/ only if it makes its own certificate. All functions block.
#pragma once

#include <optional>
#include <string>

#include "node/joining/admission.h"
#include "node/joining/identity.h"
#include "node/settings/settings.h"
#include "os/tls/certificates.h"
#include "os/tls/tls.h"

namespace distkv::cli {

os::Credentials make_cluster_authority();
Result<os::Credentials> read_authority(const std::string& certificate, const std::string& key);

// Returns the secret that a founder has if its settings give it this key.
std::string secret_from_authority_key(const std::string& key);

// Nullopt if those ports have no TLS.
std::optional<os::TlsOptions> tls_with_peers(const node::Settings& settings);
std::optional<os::TlsOptions> tls_with_clients(const node::Settings& settings);

// Checks all that the settings give for TLS. A node that cannot use it must not become a member.
Result<void> check_tls_settings(const node::Settings& settings);

// These three leave the node with all the files that it needs to listen.
Result<void> make_secrets(const node::Settings& settings);  // For a founder.
Result<void> save_secrets(const node::Settings& settings, const node::ClusterSecrets& secrets,
                          base::NodeId node);
Result<node::Admission> open_secrets(const node::Settings& settings,
                                     const node::Membership& member);

// Does nothing unless the node makes its own certificate.
Result<void> renew_certificate(const node::Settings& settings, const node::ClusterSecrets& secrets,
                               base::NodeId node);

// Empty if the settings have none.
Result<std::string> join_token(const node::Settings& settings);

// Returns the file that has the password for a new cluster; empty if that is to be open.
std::string first_password_file(const node::Settings& settings);
Result<std::string> read_secret(const std::string& file);

}  // namespace distkv::cli
