// What a branch of an active keyspace does to its keys besides running commands: it merges the
// cells of other regions, and collects dead ones. See docs/decisions/0039-active-keyspaces.md.
//
// The workspace must write as model::kLocalOrigin. A merge adds only derived cells and conflict
// rows, never a write of its own, so all regions reach the same state from the same cells.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

// Refuses a command that the keyspace's mode does not have.
Result<void> check_mode(const Command& command, const model::ModeRules& rules);
// Says for the command reference how concurrent writes merge. It is empty for a read that works.
ByteView merge_rule_of(ByteView name, ByteView group, unsigned flags);

// Returns a hash tag, with its braces, for a hidden key that belongs to these slots as a whole.
Bytes tag_in(model::SlotRange slots);

// Opens the key, and asks for the elements of these cells, so that they come from the disk
// together.
Result<OpenKey*> open_to_merge(Workspace& keys, ByteView name,
                               std::span<const crdt::Effect> effects);

// Merges one cell of another region into the key. The key may have debris only from a deletion that
// left no survivors.
//
// Returns false if the cell is a deletion that needs more than one entry, to count its survivors or
// to log its losers. The key must then stay unused until it has been swept, and another call with
// the same cell has returned true.
Result<bool> merge_cell(Workspace& keys, OpenKey& key, const crdt::Effect& effect);

// Call it before merge_cell(). If the cell comes late, and meets a write that `known` does not
// cover, the report will say that the key had diverged.
Result<void> note_if_late(Workspace& keys, const OpenKey& key, const crdt::Effect& effect,
                          const model::VersionVector& known);

// Whether the changes to the key may have left something to collect. Most writes only add values,
// or replace those of their own origin, and leave nothing.
bool may_have_garbage(const OpenKey& key);

// For the functions below, `settled` names the writes that all regions have, and that every future
// write will have seen. A cell that such a write hides can never show again.
//
// Drops the dead cells under one tag and element.
Result<void> collect(Workspace& keys, OpenKey& key, const crdt::Field& group,
                     const model::VersionVector& settled);

// What a walk over all cells of a key has found. The walk began after `settled` was determined.
struct Remains {
    bool has_covered = false;   // Cells that the header hides.
    bool has_elements = false;  // Cells of elements, dead or alive.
    model::Dot restored = {};  // The renewal note whose elements the walk has all restored, if any.
};
// Returns the key's core without the header and summary that it no longer needs.
crdt::KeyState bare_core(crdt::KeyState core, Remains remains, const model::VersionVector& settled);
Result<void> collect(Workspace& keys, OpenKey& key, Remains remains,
                     const model::VersionVector& settled);

}  // namespace distkv::commands
