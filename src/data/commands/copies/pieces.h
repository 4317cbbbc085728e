// Reads any key as changes, in pieces of bounded size, and writes such changes back. Snapshots of
// feeds, backups and restores are made of these (docs/decisions/0044-copies.md).
#pragma once

#include <optional>
#include <vector>

#include "model/journal.h"
#include "model/op.h"

namespace distkv::commands {

struct Piece {
    std::optional<model::Change> change;  // nullopt if the key is gone. The first piece is whole.
    base::Bytes next = {};                // Where the next piece begins. Empty: there is none.
    bool lacks_value = false;             // The string is too long to share a reply; GET it.
};

// `key` may be hidden. `from` is empty, or Piece::next.
model::Op read_piece(base::ByteView key, base::ByteView from);
// The change has neither stamp nor event.
base::Result<Piece> piece_in(const model::OpReply& reply, base::ByteView key);

// Returns the words of a step of a fill (fill.h) that applies the change. It must be no flush.
std::vector<base::Bytes> write_piece(const model::Change& change);
// Runs that step in an empty keyspace in memory. Fails with the error that a fill would get there.
base::Result<void> rehearse(const model::Change& change, bool is_active);

}  // namespace distkv::commands
