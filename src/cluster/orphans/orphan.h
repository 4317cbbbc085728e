// An orphan: what one lost write did to one key, and what has become of it.
//
//     byte    version, 1
//     varint  each number that numbers_of() in orphan.cc names, in that order
//     bytes   key, value, name of the client, note
//     byte    part; unless it is 0, the transaction: varint coordinator, incarnation, sequence
//     byte    only if one of the two is set: 1 was dropped, else 0; varint branch of the repair
//     byte    only if it was part of a pipeline: 1. The line above is then there too.
#pragma once

#include "model/context.h"
#include "model/op.h"
#include "partition/state/loss.h"

namespace distkv::orphans {

enum class Kind : std::uint8_t {
    kSet = 0,
    kDelete = 1,
    kIncrement = 2,
    kExpire = 3,    // Changes only the lifetime.
    kClear = 4,     // Removes all keys of a partition.
    kGap = 5,       // Stands for writes that the log no longer has.
    kElements = 6,  // Changes a collection or a HyperLogLog. The value says how, for people.
};

// How far a transaction had come in the partition that has lost its write.
enum class Part : std::uint8_t {
    kNone = 0,      // The write is no part of a transaction.
    kDecided = 1,   // The partition is its decider.
    kFinished = 2,  // An owner had applied it.
    kPrepared = 3,  // An owner had only the intent. The transaction may not have committed.
};

enum class State : std::uint8_t {
    kOpen = 0,
    kResolving = 1,  // Its repair is decided, and may have been written.
    kApplied = 2,
    kDiscarded = 3,
};

// The one request that writes orphans of a key again. Each of them holds it before it is sent.
struct Repair {
    model::ProposalId id;
    Kind kind = Kind::kSet;
    std::int64_t by = 0;
    model::Lifetime lifetime;
    model::Version watched;  // The key must still have this version, except for kIncrement.
    Hlc source;              // The stamp of the orphan whose value is restored.
    GroupId branch = {};     // In an active keyspace, only this branch remembers the request.

    bool operator==(const Repair&) const = default;
};

struct Orphan {
    Kind kind = Kind::kSet;
    SlotId slot;
    Bytes key;
    Bytes value;  // The value after the write. A list entry has only the start of a long one.
    std::uint64_t value_bytes = 0;
    std::int64_t by = 0;  // The amount of a kIncrement, if the request is known.
    model::Lifetime lifetime{.kind = model::Lifetime::Kind::kKeeps};
    bool key_existed = false;
    partition::LostWrite write;
    std::uint64_t number = 0;  // Its position among the request's writes to this key.
    model::Client client;
    bool never_acknowledged = false;  // If false, it may have been acknowledged.
    bool unsure = false;              // See partition::Fate.
    bool was_dropped = false;         // Its region has left an active keyspace. No home judges it.
    bool was_pipelined = false;       // It is independent of the other writes of its request.
    Part part = Part::kNone;
    partition::AttemptId transaction = {};

    State state = State::kOpen;
    std::string note;  // Why it is in that state.
    Repair repair;
    Hlc repaired_at;  // The stamp of the repair's write.

    // Equal in all branches that list the write. Outside of transactions, it is also equal for all
    // attempts of its request.
    [[nodiscard]] std::string id() const;
    [[nodiscard]] bool has_key() const { return kind != Kind::kClear && kind != Kind::kGap; }
    [[nodiscard]] bool has_request() const { return write.request.sequence > 0; }
    [[nodiscard]] bool is_of_an_owner() const { return part >= Part::kFinished; }
    [[nodiscard]] bool is_resolved() const { return state >= State::kApplied; }

    bool operator==(const Orphan&) const = default;
};

Bytes encode(const Orphan& orphan);
Result<Orphan> decode_orphan(ByteView bytes);

}  // namespace distkv::orphans
