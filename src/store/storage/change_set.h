// What one log entry does to the store: cells of keys, and what its evaluator counted about them.
// It is made where a command is evaluated or a stream merged; all replicas apply it blindly.
//
//     byte    version, 1
//     varint  number of keys, then of each:
//       varint slot, bytes key
//       byte   1: a summary follows, 2: the summary goes, 0: neither
//       bytes  summary, of 1
//       varint number of cells, then of each:
//         byte tag, bytes element, dot, bytes cell (crdt/cell.h)
//       varint number of superseded versions, then of each:
//         byte tag, bytes element, dot
#pragma once

#include <optional>
#include <vector>

#include "base/result.h"
#include "crdt/merge.h"
#include "model/key_name.h"
#include "storage/engine.h"

namespace distkv::storage {

// A version of a cell.
struct RowName {
    crdt::Field field;
    model::Dot dot;

    bool operator==(const RowName&) const = default;
};

struct KeyChange {
    model::KeyName name;
    crdt::Effects effects;
    std::optional<crdt::Summary> summary;  // Set if it changed. An empty one is removed.
    // Versions that the present no longer needs (trim.h); a cell of `effects` may be among them.
    std::vector<RowName> superseded;

    bool operator==(const KeyChange&) const = default;
};

struct ChangeSet {
    std::vector<KeyChange> keys;

    bool operator==(const ChangeSet&) const = default;
};

// The encoding omits the space of the keys: each replica keeps them in its own.
void encode_change_set(const ChangeSet& changes, base::Encoder& out);
base::Bytes encode_change_set(const ChangeSet& changes);
base::Result<ChangeSet> decode_change_set(base::ByteView bytes,
                                          model::SpaceId space);  // Checks every cell.

// Merges the effects into the loaded state of the key, and returns what changes in the store. Cells
// that are not new there change nothing.
KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name, crdt::Effects effects);

// These two keep the past: superseded versions stay until they are removed later.
void add_to(Batch& batch, const KeyChange& change);
Batch to_batch(const ChangeSet& changes);

// Encodes the names of all superseded versions (no bytes if there are none), and removes them by
// those names. Each key is written once, so the names take no more space than in the entry.
//
//     of each key that has any: varint slot, bytes key, varint number of versions, then of each:
//       byte tag, bytes element, dot
void encode_superseded(const ChangeSet& changes, base::Encoder& out);
base::Result<void> remove_superseded(base::ByteView names, model::SpaceId space, Batch& batch);

}  // namespace distkv::storage
