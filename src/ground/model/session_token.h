// An opaque token with which a client carries its session from one node to another. It holds the
// stamp up to which the client has seen everything. So wherever the client reads next, it finds its
// own writes, and nothing older than what it has read.
//
//     base64url, without padding, of:
//     byte    version, 1
//     4 bytes CRC32C of the cluster's id
//     varint  sources, 1 to kTokenSourcesMax, then of each: varint region, varint epoch, 8 bytes
//             stamp
//     8 bytes the stamp of its last write at the level quorum; absent if there is none
//     4 bytes CRC32C of all that stands before
//
// Today there is one source: 0, for whatever was home. Its epoch is SessionToken::checked. Of
// several sources the greatest stamp and the least epoch count, which never asks for too little.
//
// It is not authenticated: a forged token can only delay its own requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "time/hlc.h"

namespace distkv::model {

inline constexpr std::size_t kTokenSourcesMax = 64;

struct SessionToken {
    time::Hlc seen;
    std::uint64_t checked = 0;   // The last loss that it was checked against (losses.h).
    time::Hlc unprotected = {};  // Its last write that did not wait for the standbys.

    bool operator==(const SessionToken&) const = default;
};

std::string to_token(base::ClusterId cluster, const SessionToken& session);

// Fails with kInvalid, saying why: the text is no token, is damaged, or is from another cluster.
base::Result<SessionToken> parse_token(base::ClusterId cluster, std::string_view text);

}  // namespace distkv::model
