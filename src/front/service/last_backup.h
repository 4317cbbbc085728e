// When each keyspace was last backed up. `distkv backup run` reports that, and a shared setting
// keeps it.
#pragma once

#include "base/digits.h"
#include "model/key_name.h"
#include "model/shared_settings.h"

namespace distkv::service {

// It goes by the id, so a new keyspace of the same name has had no backup.
inline std::string backup_setting(KeyspaceId keyspace) {
    return std::string(model::kBackupPrefix) + std::to_string(keyspace.value);
}

// Returns the second, since 1970, before which a backup has all writes; 0 if there is no backup.
inline std::int64_t last_backup(const model::SharedSettings& settings, KeyspaceId keyspace) {
    return base::to_number<std::int64_t>(settings.text_of(backup_setting(keyspace))).value_or(0);
}

}  // namespace distkv::service
