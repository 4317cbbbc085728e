// Walks over the newest cells of a snapshot, in bounded steps.
#pragma once

#include <functional>

#include "partition/machine/store.h"
#include "partition/state/group_state.h"
#include "storage/version_key.h"

namespace distkv::partition {

// `each` gets the name and the bytes of every cell and summary, in their order, except those of
// hidden keys and indexes. `between` runs after each step. The snapshot is taken when the task
// starts.
using EachCell = std::function<base::Result<void>(storage::VersionKey, base::ByteView)>;
world::Task<base::Result<void>> walk_cells(
    Store& store, GroupState state, EachCell each,
    std::function<world::Task<base::Result<void>>()> between);

}  // namespace distkv::partition
