// The header before the effects in every entry of a partition's log. Most parts are empty in most
// entries, and an empty part costs one bit.
//
//     byte    version, 1
//     varint  feature level: a reader that knows less must not apply the entry
//     varint  flags: one bit for each part that follows, in this order
//     bit 0   proposal: varint coordinator, varint incarnation, varint sequence
//     bit 1   hlc: 8 bytes
//     bit 2   origin: varint region, varint incarnation
//     bit 3   epoch: varint
//     bit 4   policy version: varint
//     bit 5   dependencies: version vector
//     bit 6   trace id: 16 bytes
//     bit 7   transaction id: 16 bytes
//     bit 8   causes: version vector
//     bit 9   begins a tenure: no bytes; from feature level 2 on
#pragma once

#include "model/origin.h"
#include "model/version_vector.h"

namespace distkv::model {

// Identifies one proposal for ever, so that a retry across leaders takes effect once.
struct ProposalId {
    // The node that asks, plus 2^32 times its reactor, plus 2^48 times its series of numbers.
    std::uint64_t coordinator = 0;
    std::uint64_t incarnation = 0;  // Which start of that node.
    std::uint64_t sequence = 0;     // A stamp of its clock; 0 means no id.

    // The clocks of two reactors may make the same stamp.
    static std::uint64_t coordinator_at(NodeId node, base::ReactorId reactor) {
        return node.value | reactor.value << 32U;
    }
    [[nodiscard]] NodeId node() const { return {coordinator & UINT32_MAX}; }

    auto operator<=>(const ProposalId&) const = default;
};

// An opaque id of sixteen bytes. All zero means no id.
template <class Tag>
struct WideId {
    std::array<std::uint8_t, 16> bytes{};

    auto operator<=>(const WideId&) const = default;
};
using TraceId = WideId<struct TraceTag>;
using TransactionId = WideId<struct TransactionTag>;

struct EntryHeader {
    std::uint64_t feature_level = 1;
    ProposalId proposal;
    Hlc hlc;
    Origin origin;
    std::uint64_t epoch = 0;
    std::uint64_t policy_version = 0;
    VersionVector dependencies;
    TraceId trace;
    TransactionId transaction;
    RegionStamps causes = {};    // What other active regions had shown the writer's session.
    bool begins_tenure = false;  // It is the first write of its leader.

    bool operator==(const EntryHeader&) const = default;

    void encode(base::Encoder& out) const;

    // Leaves `in` at the effects.
    static Result<EntryHeader> decode(base::Decoder& in);
};

}  // namespace distkv::model
