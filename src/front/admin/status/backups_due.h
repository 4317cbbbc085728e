// Whether the backups of a keyspace are made as often as they should be. Pure.
#pragma once

#include "admin/api/cluster.h"
#include "directory/contents.h"
#include "orphans/list.h"
#include "service/copies.h"

namespace distkv::admin {

// The shared setting with the seconds between two backups; 0 if no further one is planned.
inline std::string backup_interval_setting(KeyspaceId keyspace) {
    return service::backup_setting(keyspace) + ":every";
}

// Returns nullopt for a keyspace that backups leave out. A backup is overdue once a whole one is
// missed, since each may take up to its interval.
inline std::optional<BackupState> backup_state(const model::SharedSettings& settings, KeyspaceId id,
                                               const directory::Keyspace& keyspace, WallTime now) {
    constexpr std::int64_t kHourly = 3600;  // The interval of the package's systemd timer.
    if (keyspace.state != directory::KeyspaceState::kLive || orphans::listed_by(keyspace) ||
        !keyspace.view.empty()) {
        return std::nullopt;
    }
    const std::int64_t last = service::last_backup(settings, id);
    const std::int64_t every =
        base::to_number<std::int64_t>(settings.text_of(backup_interval_setting(id)))
            .value_or(kHourly);
    const std::int64_t age = (now.time_since_epoch() / std::chrono::seconds(1)) - last;
    return last == 0             ? BackupState::kNever
           : every == 0          ? BackupState::kUnplanned
           : age - every > every ? BackupState::kOverdue
                                 : BackupState::kCurrent;
}

}  // namespace distkv::admin
