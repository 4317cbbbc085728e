// The conflict log of one branch: each value that a concurrent write has hidden. It is a hidden
// collection, in the order of the losers' stamps. A row is written in the entry of its merge.
//
// *Late merges* lose nothing, but belong in the report. They have a log of their own, so that an
// hour of increments evicts no loser. It has one row for each key, region and minute.
#pragma once

#include "crdt/cell.h"
#include "model/key_name.h"
#include "model/op.h"
#include "model/version_vector.h"

namespace distkv::commands {

class Workspace;

struct Conflict {
    enum class Rule : std::uint8_t {
        kLastWriter,
        kGreaterType,
        kRemoveWins,
        kDiffers,  // Regions with the same writes differ. Both sides are this region's value.
        kSum,      // These three are late merges. The loser is the write that came late.
        kUnion,
        kSiblings,
        // A region has deleted the key by expiry, though another had renewed it (renewals.h). The
        // loser has the dot of the renewal, and the winner that of the deletion.
        kExpired,
        // Two regions have each run the request of one idempotency key, which is `key`. The winner
        // is the earlier run, but both have taken effect. Their values name the commands.
        kRanTwice,
    };
    struct Side {
        crdt::Type type = crdt::Type::kNone;
        model::Dot dot;
        model::VersionVector seen = {};  // The writes to this value that its writer knew.
        Bytes value = {};                // A score is a text. A hidden collection has none.
        std::uint64_t bytes = 0;  // The full size, of which `value` may be only the beginning.

        [[nodiscard]] std::string vector() const;  // Of `seen` and `dot`.
    };
    Bytes key;
    Bytes element = {};
    Side loser;
    Side winner;
    Rule rule = Rule::kLastWriter;
    Hlc logged = {};

    // The same in all regions. Ids sort by the loser's stamp.
    [[nodiscard]] std::string id() const;
    [[nodiscard]] std::string_view rule_name() const;
    [[nodiscard]] bool is_late_merge() const {
        return Rule::kSum <= rule && rule <= Rule::kSiblings;
    }
    [[nodiscard]] bool has_lost_value() const { return rule != Rule::kDiffers && !is_late_merge(); }
};

Result<void> log_conflict(Workspace& keys, Conflict conflict);
// The same for many rows, whose places in the log then come from the disk together.
Result<void> log_conflicts(Workspace& keys, std::vector<Conflict> conflicts);
Result<void> log_difference(Workspace& keys, ByteView name);

// A region that catches up from a snapshot gets only the newest cells, and so never sees some
// losers. The rows of the log are therefore sent with the snapshot. Returns whether a region that
// has the writes in `seen` may lack this row.
bool may_lack_conflict(const model::VersionVector& seen, ByteView row);
Result<void> take_conflict(Workspace& keys, ByteView row);

// Only some regions see an expiry collide with a renewal. Yet each region's log must have every
// loser, because a change of mode keeps only the home's log. So a region that has such a row sends
// it to the others, as a cell of the log's key. send_conflict() makes that cell, and
// receive_conflict() merges it.
Result<void> send_conflict(Workspace& keys, ByteView id);
Result<void> receive_conflict(Workspace& keys, const crdt::Effect& sent);

struct ConflictPage {
    std::vector<Conflict> rows;
    std::string next;   // Where the next page begins; empty at the end.
    Hlc dropped_until;  // Rows of losers up to this stamp may have been dropped; 0: none.
};
// Returns the operation that reads a partition's log from that id on. Its values are cut short
// unless `count` is 1.
model::Op read_conflicts(model::SlotRange slots, ByteView from, std::uint64_t count,
                         bool of_late_merges);
Result<ConflictPage> conflicts_in(const model::OpReply& reply);
std::string first_conflict_id(Hlc since);

model::Op restore_conflict(ByteView key, ByteView id, bool is_forced);

}  // namespace distkv::commands
