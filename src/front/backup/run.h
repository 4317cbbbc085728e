// Makes backups (docs/decisions/0045-backups.md). A run may be killed at any point.
#pragma once

#include "admin/calls.h"
#include "backup/archive.h"

namespace distkv::backup {

struct RunOptions {
    std::string keyspace = {};  // Empty: all, and the users and functions of the cluster.
    bool is_full = false;
    // If the base is older than this, the run makes a new one, so that the old one can be pruned
    // later.
    WallTime oldest = {};
    bool takes_children = true;
    bool skips_pinned = false;  // A run for all leaves out those that are pinned elsewhere.
    bool takes_over = false;    // The last backups in the place may be of another cluster.
    const Archive* events_from = nullptr;       // Has the archived events that the place lacks.
    std::optional<std::uint64_t> every_s = {};  // See admin::NoteBackup.
};

struct Saved {
    std::string keyspace;
    bool is_full = false;
    Hlc until;
    std::uint64_t stored_bytes = 0;  // By this run.
};

struct Outcome {
    std::vector<Saved> saved = {};
    // What is not saved, and why. Unless this is empty, the run has failed.
    std::string lacks = {};
};

// A key or a keyspace that fails does not keep the others from being backed up.
Task<Result<Outcome>> run(admin::Calls& calls, const Archive& archive, RunOptions options,
                          const Reporter& reporter);

}  // namespace distkv::backup
