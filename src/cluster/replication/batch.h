// A replication batch carries committed entries from the homes that one node leads to the branches
// that a node of another region leads. One batch covers all of them. Its answer acknowledges the
// entries, says where to continue, and carries a reading of the receiver's clock. Batches and
// pieces of copies travel packed (packer.h).
//
//     byte    version, 1
//     varint  life of the receiver, its time in nanoseconds: from its last answer; 0: none yet
//     varint  number of parts, then of each:
//         varint group that follows, group that is followed, epoch
//         varint position before the first entry, position of the last
//         byte   1 if that is all that was committed when the batch was made; + 2 if the home
//                asks for permission; + 4 if it says how its reign began; + 8 if a varint follows:
//                the bound by versions
//         8 bytes stamp: no later entry will be stamped at or below this
//         8 bytes stamp: all other standbys have the writes up to this
//         varint how far below the first stamp no further row will appear
//         ...    how the reign began (partition/state/entry.h, Joined), if it says so
//         varint number of entries, then bytes of each
//
// A copy of a branch is sent in separate calls (kCopies), one piece each: byte 1, varint group that
// follows, epoch, then the entry (partition/state/entry.h) that it becomes. The answer is empty.
//
// The answer to a batch:
//
//     byte    version, 1
//     varint  life, time in nanoseconds
//     varint  number of parts, as many as were sent, then of each:
//         byte   1, or 3 if the branch gives permission; varint positions that are taken over, and
//                expected next; 8 bytes stamp of its last write; varint epoch of its last reign;
//                byte 1 if it holds other writes than those that the entries continue
//         or byte 0: it was not taken
//         or byte 2, varint node: it was not taken, and that one leads the branch
#pragma once

#include "partition/partitions.h"
#include "time/instant.h"

namespace distkv::replication {

// A reading of a node's steady clock, which restarts with each life of the node.
struct Moment {
    std::uint64_t life = 0;
    MonoTime at{};

    bool operator==(const Moment&) const = default;
};

struct Part {
    GroupId group;
    partition::Followed what;
    bool is_all = false;
    Hlc closed;  // These four are as in partition::HomeStatus.
    std::uint64_t epoch = 0;
    Hlc acknowledged;
    bool asks_permission = false;
    // Set by a home that has taken over, until it knows the branch's position.
    std::optional<partition::Joined> began = {};
    Hlc settled = {};  // These two are as in partition::HomeStatus.
    std::uint64_t versions_behind = 0;

    bool operator==(const Part&) const = default;
};

struct ReplicationBatch {
    Moment echo;
    std::vector<Part> parts;

    bool operator==(const ReplicationBatch&) const = default;
};

// The most bytes that the entries of one batch may have: the whole batch must fit into a frame.
inline constexpr std::size_t kPartsBytesMax =
    base::limits::kFrameBytesMax - (std::size_t{256} << 10);
std::size_t bytes_of(const Part& part);

struct NotTaken {
    NodeId leader;  // The branch's leader; 0: not known.

    bool operator==(const NotTaken&) const = default;
};
using Taken = std::variant<NotTaken, partition::BranchStatus>;

struct BatchReceipt {
    Moment now;
    std::vector<Taken> parts;

    bool operator==(const BatchReceipt&) const = default;
};

struct Piece {
    GroupId group;
    partition::Copied what;
    std::uint64_t epoch = 0;

    bool operator==(const Piece&) const = default;
};

Bytes encode(const Piece& piece);
Result<Piece> decode_piece(ByteView bytes);
Bytes encode(const ReplicationBatch& batch);
Result<ReplicationBatch> decode_batch(ByteView bytes);
Bytes encode(const BatchReceipt& receipt);
Result<BatchReceipt> decode_batch_receipt(ByteView bytes);

}  // namespace distkv::replication
