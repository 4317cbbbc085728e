// The gossip between nodes, over peer::Calls (Service::kNews): the addresses of all nodes, the
// nodes that the sender hears, its disk and its clock. The answer is the receiver's news:
//
//     byte    version: 2 if it misses nodes (only in a large cluster), else 1
//     varint  bytes that the node's data take, bytes that its disk has left
//     byte    1 it has too little room for writes + 2 its clock has no error bound
//     varint  count, then of each node that it has heard lately, ascending: varint
//     varint  count, then of each seat: varint node, varint replica in the directory's group,
//             8 bytes when the node said so, bytes endpoint
//     in version 2: varint count, then of each node that it misses, ascending: varint
#pragma once

#include "control/question.h"

namespace distkv::control {

struct DiskUse {
    std::uint64_t used_bytes = 0;
    std::uint64_t free_bytes = 0;
    bool is_short = false;  // Writes that need room are refused.

    bool operator==(const DiskUse&) const = default;
};

struct News {
    DiskUse disk;
    std::vector<NodeId> hears;
    std::vector<Seat> seats;
    bool lacks_clock_bound = false;
    std::set<NodeId> misses = {};  // In a large cluster: on its panel, and not heard.

    bool operator==(const News&) const = default;
};

Bytes encode(const News& news);
Result<News> decode_news(ByteView bytes);

}  // namespace distkv::control
