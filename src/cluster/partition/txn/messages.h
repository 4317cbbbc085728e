// What the nodes of a transaction ask of its partitions, and the replies. A call names a slot and
// not a group, because the home may move between two steps. Every call may be repeated.
#pragma once

#include "crdt/key_state.h"
#include "model/level.h"
#include "model/op.h"
#include "partition/state/transactions.h"

namespace distkv::partition {

// Names the locks that an attempt has at one partition. Number 0: it has none yet.
struct Hold {
    std::uint64_t term = 0;
    std::uint64_t epoch = 0;
    std::uint64_t number = 0;

    bool operator==(const Hold&) const = default;
};

using ElementName = std::pair<crdt::Tag, Bytes>;

// What a driver lacks of one key.
struct Wanted {
    bool has_core = false;
    std::vector<ElementName> elements;
    std::uint64_t whole_up_to = 0;  // A collection of at most this many elements is sent whole.
    // The commands that missed the elements. The owner runs them on trial, and adds what they
    // touch. That takes one round, however deep the index is.
    std::vector<model::Op> trials;

    bool operator==(const Wanted&) const = default;
};

using WantedKeys = std::map<Bytes, Wanted>;

// Step 1: locks the keys, and reads them.
struct Fetch {
    Hlc age;
    Hold hold;
    WantedKeys keys;
    bool is_shared = false;  // The attempt only reads. All its fetches say the same.

    bool operator==(const Fetch&) const = default;
};

// Reads keys as of a moment, and locks nothing. The reply's stamp covers the entries that it shows.
// kLost: the moment is within a span (state/spans.h), and must move to the stamp of the reply.
struct FetchPast {
    Hlc as_of;
    WantedKeys keys;

    bool operator==(const FetchPast&) const = default;
};

// Step 3: checks the locks, and logs the intent. Without one, it only *confirms* what was read.
struct Prepare {
    Hold hold;
    Hlc committed_until;  // The last stamp of the transaction's rows; 0 if it writes none.
    Hlc expired_until;    // It has found keys of this partition expired up to then.
    bool needs_room = false;
    std::optional<Intent> intent;

    bool operator==(const Prepare&) const = default;
};

// Step 5: turns the intent into changes.
struct Finish {
    Hlc decided_at;

    bool operator==(const Finish&) const = default;
};

// Frees the locks, and removes the intent.
struct Abort {
    bool operator==(const Abort&) const = default;
};

// Asks the decider whether the attempt may commit, or has.
struct Inquire {
    bool operator==(const Inquire&) const = default;
};

struct TxnCall {
    KeyspaceId keyspace;
    std::uint64_t policy_version = 0;
    SlotId slot;
    AttemptId attempt;
    bool is_strong = false;  // The step waits for a second region, besides the standbys.
    std::variant<Fetch, Prepare, Finish, Abort, Inquire, FetchPast> step;

    bool operator==(const TxnCall&) const = default;
};

// Cells of a key, as they stand under the lock.
struct FetchedKey {
    std::optional<crdt::KeyState> core;
    std::map<ElementName, crdt::KeyState> elements;
    bool is_whole = false;  // Other elements do not exist. (Other nodes of the index may.)
    Hlc last_gone;          // If it is missing, it was not written after this.

    bool operator==(const FetchedKey&) const = default;
};

struct Fetched {
    Hold hold;
    Hlc floor;  // The commit stamp must be above this.
    Hlc now;    // The time by which keys expire there.
    model::VersionVector seen;
    model::Origin origin;  // Of the partition's writes.
    // Only as many as fit in a reply. All keys are locked, and the driver asks again for the rest.
    std::map<Bytes, FetchedKey> keys;

    bool operator==(const Fetched&) const = default;
};

struct TxnReply {
    enum class Status : std::uint8_t {
        kDone = 0,  // To Inquire: the attempt is running, or has committed.
        kBusy = 1,  // A fetch is still waiting for a lock. It has a hold, and must ask again.
        kLost = 2,  // The attempt cannot commit: it has lost its locks.
    };
    Status status = Status::kDone;
    Hlc at;  // The next step is stamped above this. No fetched key has changed after it.
    Fetched fetched = {};
    std::uint64_t replicated_to = 0;  // Of its entry, as in model::Reply.

    bool operator==(const TxnReply&) const = default;
};

Bytes encode(const TxnCall& call);
Result<TxnCall> decode_txn_call(ByteView bytes);
Bytes encode(const TxnReply& reply);
Result<TxnReply> decode_txn_reply(ByteView bytes);

}  // namespace distkv::partition
