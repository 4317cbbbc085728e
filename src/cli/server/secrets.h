// The secrets of a node, as files in its data directory. Only its owner can read them.
//
//     secret        node::ClusterSecrets::secret
//     signing.key   signs the journals of audited keyspaces; no other node has it
//     password      the first password of the user `default`; only on a founder that has made one
//     tls/          see keyring.h; only if the node makes its own certificate
//
// All functions block.
#pragma once

#include "cli/server/keyring.h"
#include "node/joining/admission.h"
#include "node/joining/identity.h"

namespace distkv::cli {

Result<os::Credentials> read_authority(const std::string& certificate, const std::string& key);

// Returns the secret that a founder has if its settings give it this key.
std::string secret_from_authority_key(const std::string& key);

// Checks all that the settings give for TLS. A node that cannot use it must not become a member.
Result<void> check_tls_settings(const node::Settings& settings);

Result<void> make_secrets(const node::Settings& settings);  // For a founder.
// Afterwards the node has a certificate only if the secrets include the authority's key.
Result<void> save_secrets(const node::Settings& settings, const node::ClusterSecrets& secrets,
                          NodeId node);

struct OpenSecrets {
    node::Admission admission;
    std::unique_ptr<FileKeyring> keyring;  // The same as in `admission`.
};
// Leaves a member with all the files that it needs to listen.
Result<OpenSecrets> open_secrets(const node::Settings& settings, const node::Membership& member);

// Empty if the settings have none.
Result<std::string> join_token(const node::Settings& settings);

// Returns the file that has the password for a new cluster; empty if that is to be open.
std::string first_password_file(const node::Settings& settings);
Result<std::string> read_secret(const std::string& file);

}  // namespace distkv::cli
