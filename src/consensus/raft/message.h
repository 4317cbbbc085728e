// The messages between the replicas of one group. Frames may be lost, duplicated and reordered, so
// every message must be safe to receive at any time, from any present or former member.
#pragma once

#include "raft/entry.h"
#include "raft/membership.h"
#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::raft {

enum class MessageKind : std::uint8_t {
    kPreVote = 1,    // term: the one that would be campaigned in; at: the candidate's last entry;
                     // hint: the last that it knows to be committed.
    kPreVoteAnswer,  // term: as asked if granted, else the voter's own. ceiling; hint: as asked.
    kVote,           // As kPreVote; forced: the leader itself asked for this election.
    kVoteAnswer,     // ceiling: the highest that this voter has ever acknowledged; hint: as asked.
    kAppend,         // at: the entry before `entries`; commit.
    kAppendAnswer,   // at: if not rejected, everything up to at.index is durable and matches.
    kHeartbeat,      // commit, read_id, sent_at, lease, ceiling. Without sent_at: no answer wanted.
    kHeartbeatAnswer,  // read_id, sent_at as received; lease as promised; ceiling: durable;
                       // at.index: received and matching, but perhaps not durable yet;
                       // hint.index: matching and durable, like the `at` of an append's answer.
    kTransfer,         // The receiver shall campaign at once, in this term only.
    kReadIndex,        // A follower asks for a read index; context; forced: use no lease.
    kReadIndexAnswer,  // context, at.index; rejected: ask again later.
    kSleep,            // at: last entry, which is committed. Nothing more will come for a while.
                       // ceiling: every later leader stamps above it.
    kWake,             // Tells the leader that the sender is awake, not asleep.
};
inline constexpr std::uint8_t kMessageKindMax = 13;

std::string_view name_of(MessageKind kind);

// A field that a kind does not use keeps its default, and costs one bit on the wire.
struct Message {
    MessageKind kind{};
    ReplicaId from;
    ReplicaId to;
    std::uint64_t term = 0;

    Position at;               // See the kinds.
    std::uint64_t commit = 0;  // The sender's commit index.
    std::vector<Entry> entries;

    bool rejected = false;
    Position hint;        // In a rejected append's answer: where the logs may still agree.
    bool forgot = false;  // Disk damage destroyed entries that the sender had acknowledged.
    bool forced = false;

    std::uint64_t read_id = 0;  // Counted by the leader, rising over its whole life.
    std::uint64_t context = 0;  // A follower's id for a read; unique across its restarts.
    MonoTime sent_at{};         // The leader's own clock; meaningless on other nodes.
    Duration lease{};           // For this long after receipt, the receiver votes for no other.
    Hlc ceiling{};
    std::uint64_t held_by_all = 0;  // All members have the log up to here.

    bool operator==(const Message&) const = default;
};

std::size_t cost_of(const Message& message);

// The layout is in message.cc.
void encode(const Message& message, base::Encoder& out);
Result<Message> decode_message(base::Decoder& in);

}  // namespace distkv::raft
