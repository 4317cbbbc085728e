// A session as clients carry it from one node to another: a short text without meaning to them. It
// says up to when they have seen everything, so that wherever they read next, they find what they
// have written, and nothing older than what they have read.
//
//     base64url, without padding, of:
//     byte    version, 1
//     4 bytes CRC32C of the cluster's id
//     varint  sources, 1 to kTokenSourcesMax, then of each: varint region, varint epoch, 8 bytes
//             stamp
//     4 bytes CRC32C of all that stands before
//
// Today there is one source: 0, for whatever was home. Its epoch is SessionToken::checked. Of
// several sources the greatest stamp and the least epoch count, which never asks for too little.
//
// It proves nothing: who makes one up can only make reads slower, by asking for what is not there.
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
    std::uint64_t checked = 0;  // The last lossy failover that `seen` was checked against.

    bool operator==(const SessionToken&) const = default;
};

std::string to_token(base::ClusterId cluster, time::Hlc seen, std::uint64_t checked = 0);

// kInvalid, and the text says which: it is no token, it is damaged, it is of another cluster.
base::Result<SessionToken> parse_token(base::ClusterId cluster, std::string_view text);

}  // namespace distkv::model
