// Chooses the backup that has a moment, and finds which of its changes make that moment.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/archive.h"
#include "backup/facts.h"
#include "backup/restore.h"
#include "backup/teller.h"

namespace distkv::backup {

// Returns a manifest that names the keyspaces. Only that of a cluster has shared settings.
Result<Manifest> what_to_restore(const Archive& archive, const RestoreOptions& options);

struct Plan {
    Folder folder;
    Manifest manifest;
    time::Hlc moment;
    // For each slot, the number of its last flush. Changes are numbered from 1.
    std::vector<std::uint64_t> flushed = {};
    bool has_counters = false;  // Escrow counters.

    // Without a moment it takes the newest. A copy that was made without a journal also stands for
    // the time until the next backup, so the plan may have an earlier moment.
    // A name may have meant several keyspaces in turn. With `named_at`, only the backups count of
    // the one that had the name then.
    static Result<Plan> choose(Folder folder, std::optional<time::Hlc> moment,
                               std::optional<time::Hlc> named_at = {});

    // Reads all files that are needed, which shows that they are sound, and fills the last two.
    Result<void> examine(const Teller& teller);
    // Whether a restore applies the change. A flush is no step; it hides the changes before it.
    [[nodiscard]] bool applies(const model::Change& change, std::uint64_t number) const {
        return !change.is_flush() && number > flushed.at(change.slot.value);
    }

    // Whether both are children of one parent, with prefixes that some key has in common.
    [[nodiscard]] bool overlaps(const Plan& other) const;

    // Names the fill (commands/copies/fill.h). Plans with the same steps have the same, so a
    // restore that is run again goes on where it was killed.
    [[nodiscard]] std::uint64_t run() const;
};

// Whether the manifest is that child's. The parent may have had another name when it was made.
bool is_backup_of(const Archive& archive, const Manifest& manifest, const Facts::Child& child,
                  const Plan& parent);

// Whether all backups under that name are of a keyspace that has got it only after that moment.
bool has_only_later(const Archive& archive, const std::string& keyspace, time::Hlc named_at);

// Names the keyspaces that have got their names after the backup of a whole cluster. Its restore
// leaves them out. `taken` has the names that it restores.
Result<void> tell_of_later(const Archive& archive, const Manifest& cluster,
                           const std::set<std::string>& taken, const Teller& teller);

}  // namespace distkv::backup
