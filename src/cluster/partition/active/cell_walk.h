// Walks over the newest cells of a snapshot, in bounded steps.
#pragma once

#include "partition/machine/store.h"
#include "partition/state/group_state.h"
#include "storage/version_key.h"

namespace distkv::partition {

struct CellRange {
    std::shared_ptr<const storage::Snapshot> at;
    storage::Range rows;
    std::optional<model::VersionVector> as_of = {};
    bool has_conflicts = false;  // The walk includes the rows of the conflict log.

    static CellRange all_of(Store& store, GroupId id);  // Takes the snapshot.
};

// `each` gets the name and the bytes of every cell and summary, in their order, except those of
// indexes, and of keys that do not travel. `between` runs after each step.
using EachCell = std::function<Result<void>(storage::VersionKey, ByteView)>;
Task<Result<void>> walk_cells(Store& store, CellRange cells, EachCell each,
                              std::function<Task<Result<void>>()> between);

}  // namespace distkv::partition
