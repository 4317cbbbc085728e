// A join token admits new nodes to a cluster until it expires. By default it admits one node.
//
//     FINGERPRINT.SIGNED    or, in a cluster whose ports for clients have no TLS, SIGNED
//
// The fingerprint is that of the cluster's authority. The new node checks it before it sends
// anything. The signed part holds the rest. Its key is the cluster's secret, and not the key in
// the directory, because `distkv init` makes tokens before there is a directory. The directory
// records who has used a token (invitations.h).
#pragma once

#include "time/instant.h"

namespace distkv::node {

inline constexpr std::string_view kJoinTokenKind = "join";  // See admin::expiring_name().

struct JoinToken {
    std::string fingerprint;
    WallTime expires;
    std::uint64_t uses = 1;
    // Makes each token unique. If it is empty, the token has the form of release 1.0, whose uses
    // are not counted.
    std::string serial = {};

    [[nodiscard]] std::string signed_with(std::string_view secret) const;
};

// Returns the fingerprint of the authority, or an empty text if the token has none.
std::string fingerprint_in(std::string_view token);

// Returns an id for the token. It is a digest, so it can be shown without revealing the token.
std::string id_of_token(std::string_view token);
bool is_token_id(std::string_view text);

// Fails with kInvalid unless it was signed with the secret.
Result<JoinToken> verify_join_token(std::string_view token, std::string_view secret);

}  // namespace distkv::node
