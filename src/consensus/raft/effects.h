// The effects that a core asks of its owner, and the inputs that it takes.
#pragma once

#include "raft/entry.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "time/hlc.h"

namespace distkv::raft {

// What a replica must never forget.
struct HardState {
    std::uint64_t term = 0;
    ReplicaId vote;
    std::uint64_t commit = 0;  // Covers every membership entry that has taken effect.
    Hlc ceiling;               // The highest ceiling acknowledged to a leader, or used as leader.

    // Disk damage destroyed entries up to this index, in this term, and they are not back yet. The
    // replica may have acknowledged them, so it does not lead, and votes only for a log that
    // reaches this far. {0, 0}: no damage.
    Position repair;

    bool operator==(const HardState&) const = default;
};

// Describes a snapshot: it holds the state after `at`, where the group had this membership.
struct SnapshotMeta {
    Position at;
    Membership membership;

    bool operator==(const SnapshotMeta&) const = default;
};

// The owner makes a Persist durable atomically, after all earlier ones. Or it refuses the whole
// Persist, together with every later one that it has already received.
struct Persist {
    std::uint64_t sequence = 0;  // Counted from 1 by each core.
    std::optional<HardState> hard_state;

    // If set, the owner first discards the log, which restarts after `at`, and installs the
    // snapshot that it offered.
    std::optional<SnapshotMeta> snapshot;

    // These replace the log from entries.front().index on.
    std::vector<Entry> entries;
};

// Asks the owner to read entries that are no longer in memory.
struct Fetch {
    ReplicaId for_whom;  // The peer to send them to, or this replica if they are to be applied.
    std::uint64_t term = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::size_t bytes_max = 0;  // At least one entry, however large.
};

// A ticket is the owner's id for one of its requests.
struct Proposed {
    std::uint64_t ticket = 0;
    // The first entry's position. It is committed if an entry with this index *and* term is
    // applied, lost if another one is. Errors: kRedirect (not the leader), kRetry, kInvalid.
    Result<Position> at;
};
struct ReadReady {
    std::uint64_t ticket = 0;
    // The owner may serve the read once it has applied this index. kRetry: ask again.
    Result<std::uint64_t> index;
};

struct Effects {
    std::vector<Message> send;     // Send at once. Promises appear only once they are durable.
    std::vector<Persist> persist;  // In this order; answered by Persisted or PersistRefused.
    std::vector<Entry> apply;      // Committed, in order, each once; answered by Applied.
    std::vector<Fetch> fetch;      // Answered by Fetched.
    std::vector<Proposed> proposed;
    std::vector<ReadReady> reads;
    std::vector<ReplicaId> snapshots;  // Peers that need one; answered by SnapshotSent.

    [[nodiscard]] bool empty() const {
        return send.empty() && persist.empty() && apply.empty() && fetch.empty() &&
               proposed.empty() && reads.empty() && snapshots.empty();
    }
};

// ---- Inputs -----------------------------------------------------------------------------------

struct Tick {};

// All Persists up to this sequence are durable. `last` repeats the position of its last entry ({0,
// 0} without entries). The core ignores an answer that does not match its request.
struct Persisted {
    std::uint64_t sequence = 0;
    Position last{};
};
// This Persist and all later ones were not written. The core will ask for them again.
struct PersistRefused {
    std::uint64_t sequence = 0;
};
struct Applied {
    std::uint64_t index = 0;
};
struct Fetched {
    Fetch what;
    Result<std::vector<Entry>> entries;
};
struct Propose {
    std::uint64_t ticket = 0;
    std::vector<Body> bodies;  // All are appended, or none.
};
struct ProposeChange {
    std::uint64_t ticket = 0;
    Change change;
};
struct Transfer {
    std::uint64_t ticket = 0;  // Proposed says whether the transfer began, and in which term.
    ReplicaId to;
};
struct Read {
    std::uint64_t ticket = 0;
    bool may_use_lease = true;
};
// Asks for the right to stamp, read and expire up to here. ceiling() says how much is granted.
struct WantCeiling {
    Hlc up_to;
};
// The owner holds a whole and verified snapshot that `from` sent in `term`.
struct OfferSnapshot {
    ReplicaId from;
    std::uint64_t term = 0;
    SnapshotMeta meta;
};
struct SnapshotSent {
    ReplicaId to;
    Position at;
    bool delivered = false;  // If false, the owner gave up, and the leader probes again.
};
// The owner has cut its log: entries up to here are gone. Not above what was applied.
struct Cut {
    std::uint64_t index = 0;
};
struct Campaign {};      // Acts like an election timeout. Promises still hold.
struct ForgetLeader {};  // The owner knows that there is no leader. Promises still hold.
struct Sleep {};         // The leader sends kSleep, if can_sleep().
struct Wake {};          // Ends the sleep; timers run from now.

// Contact between whole nodes. PeerContact tells a leader that `peer`'s node answered what was sent
// at `sent_at`, vouches for its sleeping replicas, and promised `lease`. LeaderContact tells a
// sleeping follower that its node heard the leader's at `heard_at`, and promised `lease` from then.
struct PeerContact {
    ReplicaId peer;
    MonoTime sent_at{};
    Duration lease{};
};
struct LeaderContact {
    MonoTime heard_at{};
    Duration lease{};
};

using Input = std::variant<Tick, Message, Persisted, PersistRefused, Applied, Fetched, Propose,
                           ProposeChange, Transfer, Read, WantCeiling, OfferSnapshot, SnapshotSent,
                           Cut, Campaign, ForgetLeader, Sleep, Wake, PeerContact, LeaderContact>;

}  // namespace distkv::raft
