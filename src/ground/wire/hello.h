// The first frame in both directions of a connection between peers: who calls, and whom it wants.
// The caller sends one and waits for the other's before it sends anything else, so that no frame
// reaches a node it was not meant for (an address may be reused, a configuration may be wrong).
//
//     0       4         5         13          21          29       37           45          53
//     +-------+---------+---------+-----------+-----------+--------+------------+-----------+
//     | magic | version | cluster | from node | from      | incar- | to node    | to        |
//     | DKVP  |         |         |           | reactor * | nation |            | reactor   |
//     +-------+---------+---------+-----------+-----------+--------+------------+-----------+
//     integers little-endian; this is the payload of an ordinary frame
//     * plus 2^32 on the connection for large frames
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

// Raise it when peers of two releases could no longer understand each other.
inline constexpr std::uint8_t kPeerProtocolVersion = 17;

inline constexpr std::size_t kHelloBytes = 53;

struct Party {
    NodeId node;
    base::ReactorId reactor;

    bool operator==(const Party&) const = default;
};

struct Hello {
    base::ClusterId cluster;
    Party from;
    std::uint64_t incarnation = 0;  // Changes with every start of the node.
    Party to;
    bool is_aside =
        false;  // The second connection, for large frames (world/network.h, send_aside).

    bool operator==(const Hello&) const = default;
};

Bytes encode_hello(const Hello& hello);

// kCorrupt when these are not the bytes of a hello, kInvalid when the peer speaks another version.
Result<Hello> decode_hello(ByteView payload);

// Fails with kInvalid if `theirs` comes from another cluster, or is not addressed to `me`.
Result<void> check_hello(const Hello& theirs, base::ClusterId cluster, Party me);

}  // namespace distkv::wire
