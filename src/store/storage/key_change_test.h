// Makes changes as a workspace does, for the tests of what stores and applies them.
#pragma once

#include "storage/checksum.h"
#include "storage/trim.h"
#include "storage/version_key.h"

namespace distkv::storage {

// The change supersedes versions only if `settled` is given.
inline KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name,
                            crdt::Effects effects, const model::VersionVector* settled = nullptr) {
    const crdt::Summary before = state.summary;
    KeyChange change{.name = name, .effects = std::move(effects)};
    if (settled != nullptr) {
        change.superseded = merge_and_trim(state, change.effects, *settled);
    } else {
        merge_effects(state, change.effects);
    }
    change.summary = state.summary == before ? std::nullopt : std::optional(state.summary);
    return change;
}

// Adds the rows of a change without encoding it first.
inline void add_to(Batch& batch, const KeyChange& change) {
    for (const auto& [field, cell] : change.effects) {
        batch.put(version_key(change.name, field, cell.dot), crdt::encode_cell(cell));
    }
    if (change.summary == crdt::Summary{}) {
        batch.remove(summary_key(change.name));
    } else if (change.summary) {
        batch.put(summary_key(change.name), crdt::encode_summary(*change.summary));
    }
}

inline Batch to_batch(const ChangeSet& changes) {
    Batch batch;
    for (const KeyChange& change : changes.keys) {
        add_to(batch, change);
    }
    return batch;
}

// Returns the checksum of one key. `state` must have all its cells.
inline Checksum checksum_of(const model::KeyName& name, const crdt::KeyState& state) {
    const Bytes key = key_prefix(name);
    Summer summer;
    for (const crdt::Effect& cell : state.all()) {
        summer.add(key, cell);
    }
    return summer.finish();
}

}  // namespace distkv::storage
