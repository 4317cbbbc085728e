// The token that lets new nodes join: one, unless it says otherwise, and only until it expires.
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
    // Tells tokens apart. Without it the token has the form of release 1.0, which counts no uses.
    std::string serial = {};

    [[nodiscard]] std::string signed_with(std::string_view secret) const;
};

// Empty if the token has none.
std::string fingerprint_in(std::string_view token);

// Returns a name for the token that is no secret.
std::string id_of_token(std::string_view token);
bool is_token_id(std::string_view text);

// Fails with kInvalid unless it was signed with the secret.
Result<JoinToken> verify_join_token(std::string_view token, std::string_view secret);

}  // namespace distkv::node
