// The messages between the hosts of two nodes. A frame carries many items, of many groups:
//
//     byte    version, 1
//     items, until the end: byte kind, then
//       1 message        varint group, the message of raft/message.h
//       2 pulse          varint number, fixed64 sent_at, varint lease, fixed64 digest,
//                        fixed64 closed
//       3 pulse answer   varint number, fixed64 sent_at, varint lease, byte matches,
//                        varint count, then of each sleeper: varint group, varint term
//       4 rouse          varint count, then groups
//       5 quorum ask     varint group, replica, number
//       6 quorum answer  varint group, replica, number, durable_last, byte repairing
//       7 offer          varint group, from, to, term, transfer, size, fixed32 crc, bytes mark
//       8 want           varint group, transfer, offset
//       9 chunk          varint group, transfer, offset, bytes
//      10 taken          varint group, replica, transfer, byte taken
//
// Frames may be lost, duplicated and reordered; every item must be safe to receive at any time.
#pragma once

#include "multiraft/fwd.h"
#include "multiraft/machine.h"
#include "raft/message.h"
#include "raft/quorum_read.h"
#include "time/instant.h"
#include "wal/record.h"
#include "world/network.h"

namespace distkv::multiraft {

// The most groups on one host, and so in any list of groups.
inline constexpr std::size_t kGroupsMax = base::limits::kGroupsMax;

struct GroupMessage {
    GroupId group;
    raft::Message message;

    bool operator==(const GroupMessage&) const = default;
};

// Says "I am alive, and still lead" for all sleeping groups that have their leader on the sender's
// node and a member on the receiver's. The receiver promises `lease` for its sleeping members.
// Pulses also measure the round trip, whether or not any group sleeps.
struct Pulse {
    std::uint64_t number = 0;
    MonoTime sent_at{};  // The sender's own clock.
    Duration lease{};
    std::uint64_t digest = 0;  // A hash of those groups and their terms.
    Hlc closed;                // None of those groups will be stamped at or below this any more.

    bool operator==(const Pulse&) const = default;
};

struct Sleeper {
    GroupId group;
    std::uint64_t term = 0;

    auto operator<=>(const Sleeper&) const = default;
};

// If the pulse's digest does not match, `asleep` lists the groups that sleep here under its sender.
struct PulseAnswer {
    std::uint64_t number = 0;
    MonoTime sent_at{};  // As received.
    Duration lease{};    // As promised.
    bool matches = false;
    std::vector<Sleeper> asleep;

    bool operator==(const PulseAnswer&) const = default;
};

// "I do not lead these any more, or am awake: let your members wake up."
struct Rouse {
    std::vector<GroupId> groups;

    bool operator==(const Rouse&) const = default;
};

struct QuorumAsk {
    GroupId group;
    raft::ReplicaId from;
    std::uint64_t number = 0;

    bool operator==(const QuorumAsk&) const = default;
};

struct QuorumAnswer {
    GroupId group;
    raft::ReplicaId from;
    std::uint64_t number = 0;
    raft::QuorumReadAnswer answer;

    bool operator==(const QuorumAnswer& other) const {
        return group == other.group && from == other.from && number == other.number &&
               answer.durable_last == other.answer.durable_last &&
               answer.repairing == other.answer.repairing;
    }
};

// The receiver pulls a snapshot, because only it knows which pieces it has.
struct SnapshotOffer {
    GroupId group;
    raft::ReplicaId from;
    raft::ReplicaId to;
    std::uint64_t term = 0;
    std::uint64_t transfer = 0;  // The sender's id for exactly these bytes.
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    Mark mark;

    bool operator==(const SnapshotOffer&) const = default;
};
struct SnapshotWant {
    GroupId group;
    std::uint64_t transfer = 0;
    std::uint64_t offset = 0;

    bool operator==(const SnapshotWant&) const = default;
};
struct SnapshotChunk {
    GroupId group;
    std::uint64_t transfer = 0;
    std::uint64_t offset = 0;
    Bytes bytes;

    bool operator==(const SnapshotChunk&) const = default;
};
struct SnapshotTaken {
    GroupId group;
    raft::ReplicaId replica;  // The replica that answers.
    std::uint64_t transfer = 0;
    bool taken = false;  // False if the receiver found the snapshot corrupt.

    bool operator==(const SnapshotTaken&) const = default;
};

using Item = std::variant<GroupMessage, Pulse, PulseAnswer, Rouse, QuorumAsk, QuorumAnswer,
                          SnapshotOffer, SnapshotWant, SnapshotChunk, SnapshotTaken>;

inline constexpr std::uint8_t kFrameVersion = 1;

void encode(GroupId group, const raft::Message& message, base::Encoder& out);
void encode(const Item& item, base::Encoder& out);

// Returns the items in order, or kCorrupt for the whole frame if any of it is malformed.
Result<std::vector<Item>> decode_frame(ByteView frame);

// ---- Outboxes
//
// Gathers the items for each peer in one frame. They leave at the next flush, or when the frame is
// full. A frame may be lost like any other.

class Outboxes {
public:
    explicit Outboxes(Context& host) : host_(host) {}

    // Drops the message if its receiver's address is unknown.
    void add(GroupId group, const raft::Message& message);
    void add(world::Address to, const Item& item);
    // Adds the item, and flushes that peer's frame.
    void send_now(world::Address to, const Item& item);
    void flush();

private:
    base::Encoder& frame_for(world::Address to, std::size_t bytes);
    void send(world::Address to, base::Encoder& frame);

    Context& host_;
    std::map<world::Address, base::Encoder> frames_;
};

}  // namespace distkv::multiraft
