// The token that lets a new node join, until it expires. Any number of nodes may use it.
//
//     FINGERPRINT.SIGNED    or, in a cluster whose ports for clients have no TLS, SIGNED
//
// The fingerprint is that of the cluster's authority. The new node checks it before it sends
// anything. The signed part holds the expiry. Its key is the cluster's secret, and not the key in
// the directory, because `distkv init` makes tokens before there is a directory.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "time/instant.h"

namespace distkv::node {

struct JoinToken {
    std::string fingerprint;
    time::WallTime expires;

    [[nodiscard]] std::string signed_with(std::string_view secret) const;
};

// Empty if the token has none.
std::string fingerprint_in(std::string_view token);

// Returns when the token expires, or kInvalid unless it was signed with the secret.
Result<time::WallTime> verify_join_token(std::string_view token, std::string_view secret);

}  // namespace distkv::node
