// Reads any key as changes, in pieces of bounded size, and writes such changes back. Snapshots of
// feeds, backups and restores are made of these (docs/decisions/0044-copies.md).
//
// Two types have more than a value, and carry the rest as elements, which release 1.0 ignores
// (docs/decisions/0062-whole-backups.md):
//
//     string with siblings  An element for each, the oldest first; without values if they are too
//                           large. If GET fails, the type is kSiblings, and there is no value.
//     escrow counter        Elements named kFrozenUnits are frozen. The value and all other
//                           elements can be sold. A primary partition does not know which regions
//                           were dropped, so it gives an element for each encoded origin.
#pragma once

#include "model/journal.h"
#include "model/mode.h"
#include "model/op.h"

namespace distkv::commands {

class Workspace;
struct OpenKey;

inline constexpr ByteView kFrozenUnits = "frozen";
// The event of a step that writes such elements. The journal does not have them.
inline constexpr ByteView kRestoreStateEvent = "restore-state";
// The event of a step that removes a stream. Unlike after DEL, its versions begin again.
inline constexpr ByteView kStreamResetEvent = "reset";

struct Piece {
    // nullopt if the key is gone. Only the first piece has is_whole.
    std::optional<model::Change> change;
    Bytes next = {};           // Where the next piece begins. Empty: there is none.
    bool lacks_value = false;  // The string is too long to share a reply; GET it.
};

// Reads a piece in a workspace. It has the value, however long that is.
Result<Piece> piece_of(Workspace& keys, OpenKey& key, ByteView from, std::uint64_t elements_max);

// `key` may be hidden. `from` is empty, or Piece::next.
model::Op read_piece(ByteView key, ByteView from);
// The change has neither stamp nor event.
Result<Piece> piece_in(const model::OpReply& reply, ByteView key);

[[nodiscard]] bool lacks_siblings(const model::Change& change);

// Returns the words of a step of a fill (fill.h) that applies the change. It must be no flush.
std::vector<Bytes> write_piece(const model::Change& change);
// Removes any key, also a hidden one or an event stream.
model::Op remove_whole(ByteView key);
// Removes the cursor that fills have left in the partition with these slots.
model::Op remove_fill_cursor(model::SlotRange slots);
// Runs that step in an empty keyspace in memory. Fails with the error that a fill would get there.
Result<void> rehearse(const model::Change& change, model::Mode mode);

// A change has its elements as they are stored. This is how feeds and exports say them.

//     type     name                   values
//     hash     the field              its value
//     set      the member             none
//     zset     the member             its score
//     list     sorts as the list      its value
//     stream   the id of the entry    its fields and values
struct ShownElement {
    Bytes name;
    bool is_removed = false;
    std::vector<Bytes> values = {};
    std::uint64_t expires_ms = 0;  // 0: it stays.
};

// Leaves out what a stream knows beside its entries, such as its consumer groups.
std::vector<ShownElement> shown_elements(const model::Change& change);

// Returns the value of a key without elements. That of a HyperLogLog is the string of Redis.
model::MaybeBytes shown_text(const model::Change& change);

}  // namespace distkv::commands
