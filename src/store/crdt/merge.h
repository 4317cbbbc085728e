// Merges effects, and finds cells that no reader can need any more.
#pragma once

#include "crdt/liveness.h"

namespace distkv::crdt {

// Fails with kCorrupt unless the cell is valid for its field. Call it once, when bytes come in.
Result<void> check_cell(const Field& field, const Cell& cell);

// Whether merging this effect needs every cell of the key: it clears, and there may be cells that
// it does not cover. Otherwise the core and the cells of the effect's element do.
bool needs_whole_key(const KeyState& state, const Effect& effect);

// Merges in any order, with any repetition, give the same state. Updates the summary. Store the
// cell that is in the state afterwards: it also holds what its earlier versions knew. Returns
// whether the state has changed.
bool merge(KeyState& state, const Effect& effect);

// Returns the cells of the element in `group` that may be deleted, because they show nothing and
// will never matter again. `settled` promises that every effect it covers has arrived everywhere,
// and that the writer of any effect still to arrive had seen those.
std::vector<Field> garbage(KeyState::Group group, const Header& header,
                           const model::VersionVector& settled);

// Header cells that may go once everything that they cover is gone: nothing in `state` is covered.
std::vector<Field> header_garbage(const KeyState& state, const model::VersionVector& settled);

// The logical content, for checksums: what shows or may show again, whatever has been collected.
// Returns false if there is no such content, as if the key were missing.
bool digest(const KeyState& state, base::Encoder& out);
// The same for the cells of one element.
bool digest(KeyState::Group group, const Header& header, base::Encoder& out);

}  // namespace distkv::crdt
