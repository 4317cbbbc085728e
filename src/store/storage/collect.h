// Collects versions that no reader can need any more, one bounded step at a time.
//
// A cell needs only the newest of its versions that the limit covers, and not even that one if it
// shows nothing and never will (crdt::garbage). Versions go by ordinary removals in a batch. So
// collection works alike on every engine, never removes a tombstone before the version that it
// hides, and is as crash-safe as any write. (RocksDB's compaction filters would spare the removals.
// But they see one version at a time, in no order across levels, and cannot know the other cells of
// an element; docs/decisions/0009-versions.md.)
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/result.h"
#include "model/version_vector.h"
#include "storage/engine.h"
#include "storage/version_key.h"

namespace distkv::storage {

// Where a step begins, and what the earlier steps have learned about the key there.
struct CollectFrom {
    base::Bytes at;
    std::size_t key_bytes = 0;  // How many bytes of `at` name the key; 0 at the start of a key.
    bool covered_stay = false;  // Cells of this key that its header clears are still there.
};

struct CollectStep {
    Batch batch;                      // To be applied before the next step is made.
    std::optional<CollectFrom> next;  // nullopt if the range is done.
    Range missing;                    // Not empty: bring this into memory first.
    std::vector<base::Bytes> keys;    // Prefixes of keys that lost cells: drop them from caches.
    std::size_t versions_removed = 0;
    std::size_t rows_seen = 0;
};

// Runs until it has seen `rows_max` rows and reached the end of an element. The range ends at
// `until` and lies inside one space. All steps of one pass must use the same limit.
base::Result<CollectStep> collect(Engine& engine, const CollectFrom& from, base::ByteView until,
                                  const model::VersionVector& limit, std::size_t rows_max);

}  // namespace distkv::storage
