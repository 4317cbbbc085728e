// Chooses the backup that has a moment, and finds which of its changes make that moment.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "backup/archive.h"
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
    static Result<Plan> choose(Folder folder, std::optional<time::Hlc> moment);

    // Reads all files that are needed, which shows that they are sound, and fills the last two.
    Result<void> examine(const Teller& teller);
    // Whether a restore applies the change. A flush is no step; it hides the changes before it.
    [[nodiscard]] bool applies(const model::Change& change, std::uint64_t number) const {
        return !change.is_flush() && number > flushed.at(change.slot.value);
    }

    // Names the fill (commands/copies/fill.h). Plans with the same steps have the same, so a
    // restore that is run again goes on where it was killed.
    [[nodiscard]] std::uint64_t run() const;
};

}  // namespace distkv::backup
