// Lists, checks and prunes the backups of a place. None of this needs a cluster.
#pragma once

#include "backup/archive.h"

namespace distkv::backup {

// Opens the folder of that keyspace, and then those of its children; without one, all folders, the
// cluster's first. It fails if they have no backup.
Result<std::vector<Folder>> folders_of(const Archive& archive, const std::string& keyspace);

struct Verified {
    std::uint64_t backups = 0;
    std::uint64_t files = 0;
    std::uint64_t changes = 0;
    std::uint64_t events = 0;  // Archived ones.
};

// Reads every manifest, and every file of every backup. It notes each backup that is damaged.
// It also reads all archived events. If `is_deep`, it rehearses each change as a step of a restore.
Result<Verified> verify(const Archive& archive, const std::string& keyspace,
                        const Reporter& reporter, bool is_deep = false);

// Removes what no restore to `oldest` or a later moment needs, and what killed runs have left
// before then. The newest backup always stays. Returns how many files it has removed.
Result<std::uint64_t> prune(const Archive& archive, const std::string& keyspace, WallTime oldest,
                            const Reporter& reporter);

}  // namespace distkv::backup
