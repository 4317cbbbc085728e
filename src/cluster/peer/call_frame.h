// The frames of a call between two nodes.
//
//     byte    format, 2 (world/switchboard.h)
//     byte    version, 1
//     byte    1: a question
//       varint number, byte service, varint timeout in microseconds, the question: the rest
//     byte    2: an answer
//       varint number, byte 0, the answer: the rest
//       varint number, byte code of an error (Errc + 1), the detail: the rest
//
// The body of a question that is relayed by a third node (kPassOn, kForAnother):
//     varint node, varint reactor, byte service, the question: the rest
#pragma once

#include "time/instant.h"
#include "world/network.h"

namespace distkv::peer {

// The service that is asked. These numbers are on the wire, so never reuse one.
enum class Service : std::uint8_t {
    kPartitions = 1,
    kDirectory = 2,
    kAudits = 3,
    kNews = 4,
    kPassOn = 5,      // Asks the third node to relay a question to the node named.
    kForAnother = 6,  // A relayed question, as its target gets it from the third node.
    kReplicationBatches = 7,
    kCopies = 8,
    kRelays = 9,
    kRegions = 10,
    kSurvivors = 11,
    kFates = 12,
    kPolls = 13,
    kMerges = 14,
    kDifferences = 15,
    kComparisons = 16,
    kKept = 17,
    kChains = 18,
    kRequests = 19,
    kHearsay = 20,  // Only in a large cluster, and so from feature level 2 on.
    kSigners = 21,  // From feature level 2 on.
    kVitals = 22,   // Only nodes that know feature level 2 are asked.
};
inline constexpr std::size_t kServices = 23;

struct Question {
    std::uint64_t number = 0;
    Service service = Service::kPartitions;
    Duration timeout{};
    Bytes body;

    bool operator==(const Question&) const = default;
};

struct Answer {
    std::uint64_t number = 0;
    Result<Bytes> outcome;
};

// A question relayed by a third node. `other` is the target in kPassOn, the asker in kForAnother.
struct RelayedCall {
    world::Address other;
    Service service = Service::kPartitions;
    Bytes body;

    bool operator==(const RelayedCall&) const = default;
};

using CallFrame = std::variant<Question, Answer>;

Bytes encode(const Question& question);
Bytes encode(const Answer& answer);
Bytes encode(const RelayedCall& relayed);
Result<RelayedCall> decode_relayed_call(ByteView body);
Result<CallFrame> decode_call(ByteView frame);

}  // namespace distkv::peer
