// All the replicated state of a partition except the rows of its keys. It is one row of the engine,
// and the beginning of a saved state.
//
//     byte    version, 1
//     bytes   mark (multiraft/machine.h)
//     ...     what was applied: version vector
//     ...     state of the group (group_state.h), counts of keys (key_counts.h), remembered
//             proposals (remembered.h)
//     varint  group that is followed, position in its log
//     varint  of the copy: group, position, attempt, next piece
//     ...     reigns (reigns.h), retries (remembered.h), cuts (below)
//     varint  index, term of rows_until; then, in an active keyspace, its peering and causes
//     ...     intents and decisions (transactions.h), then the spans, each as two stamps; neither
//             if there never were any, and nothing follows
//     ...     tenures (state/reigns.h), if there are any; from feature level 2 on
#pragma once

#include "model/version_vector.h"
#include "multiraft/machine.h"
#include "partition/active/peering.h"
#include "partition/state/group_state.h"
#include "partition/state/key_counts.h"
#include "partition/state/reigns.h"
#include "partition/state/remembered.h"
#include "partition/state/spans.h"
#include "partition/state/transactions.h"
#include "time/hlc.h"

namespace distkv::partition {

// A failover with loss cuts all partitions of a keyspace at one stamp (regions/follower.cc has the
// argument). So a branch must be able to take back its latest writes. Cuts is the replicated state
// that allows this.
//
//     varint  firm stamp, last closed stamp; number of cuts, then of each, ascending: epoch, stamp

// A branch can take back writes up to this long before its closed time.
inline constexpr Duration kCutReach = std::chrono::seconds(10);

struct Cuts {
    // Writes up to this are never taken back. Every replica keeps what later writes replace.
    Hlc firm;
    // The closed time of a branch whose home is silent, else 0. Its next leader needs it.
    Hlc last_closed;
    // By epoch: writes of that epoch or an earlier one were taken back above that stamp.
    std::map<std::uint64_t, Hlc> made;

    // Returns what `firm` becomes once the branch has every write up to `closed`.
    [[nodiscard]] Hlc firm_at(Hlc closed) const;
    [[nodiscard]] bool took_back(std::uint64_t epoch, Hlc at) const;

    bool operator==(const Cuts&) const = default;
};

// Returns whether all committed entries up to the index and the term of `bound` are applied. The
// end of a log may have been replaced, so the index alone might never be reached.
inline bool has_passed(raft::Position applied, raft::Position bound) {
    return applied.index >= bound.index || applied.term > bound.term;
}

struct Record {
    multiraft::Mark mark;
    model::VersionVector seen;  // For each origin, all writes up to that stamp are applied.
    GroupState state;
    KeyCounts counts;
    Remembered remembered;
    // How far the log of another branch has been taken over; 0: nothing of it is here.
    struct Cursor {
        GroupId source;
        std::uint64_t index = 0;

        bool operator==(const Cursor&) const = default;
    };
    Cursor followed;
    // A copy that is being built beside the existing rows (entry.h, Copied).
    struct Copying {
        Cursor as_of;
        std::uint64_t attempt = 0;
        std::uint64_t next_piece = 0;  // 0: none is under way.

        bool operator==(const Copying&) const = default;
    };
    Copying copying;
    Reigns reigns;
    Retries retries;
    Cuts cuts;
    // If not zero, the state came from a snapshot that had rows of later entries, up to this
    // position. The rows match the record only once the log is applied that far
    // (StoreMachine::is_exact).
    raft::Position rows_until;
    Transactions transactions = {};
    Spans spans = {};
    Peering peering = {};
    model::RegionStamps causes = {};  // The greatest of all its entries.
    Tenures tenures = {};

    // For an active branch: all that its writes are, or may rest on.
    [[nodiscard]] model::RegionStamps vector() const {
        model::RegionStamps all = causes;
        all.add_writes(seen);
        return all;
    }

    [[nodiscard]] Tip tip() const { return {reigns.last().epoch, seen.newest()}; }
    // Whether there is a state that can be read.
    [[nodiscard]] bool is_whole() const { return state.is_home() || followed.index > 0; }
    // Whether the branch has had its first copy, from its home or from its peers.
    [[nodiscard]] bool has_copy() const {
        return state.rules().has_peers ? peering.is_whole(state) : is_whole();
    }

    bool operator==(const Record&) const = default;
};

Bytes encode(const Record& record);
Result<Record> decode_record(ByteView bytes);

}  // namespace distkv::partition
