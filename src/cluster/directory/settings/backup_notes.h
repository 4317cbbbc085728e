// Each backup notes its time in the shared settings (service/last_backup.h). Unlike a user or a
// library, such a note is safe to forget: status then shows an earlier backup until the next one.
#pragma once

#include "directory/command.h"

namespace distkv::directory {

inline bool only_notes_backups(const ChangeSettings& command) {
    return std::ranges::all_of(command.changes, [](const model::SettingChange& change) {
        return change.name.starts_with(model::kBackupPrefix);
    });
}

}  // namespace distkv::directory
