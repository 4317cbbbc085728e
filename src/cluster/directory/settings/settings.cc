// The named settings that the whole cluster shares.

#include "directory/settings/backup_notes.h"
#include "directory/state.h"

namespace distkv::directory {

Result<Answer> State::run(const ChangeSettings& command) {
    std::vector<std::uint64_t>& done = contents_.settings_changed_by;
    if (std::ranges::find(done, command.id) != done.end()) {
        return Answer{};
    }
    const std::uint64_t version = contents_.settings.version;
    TRY(contents_.settings.change(command.changes));
    // A node takes new users only from a higher version. If a note counted and was forgotten
    // (rejoin.cc), a node that had seen it would miss the next change of a user.
    if (cluster().feature_level >= model::kFeatureLevel2 && only_notes_backups(command)) {
        contents_.settings.version = version;
    }
    if (done.size() == kSettingsCommandsMax) {
        done.erase(done.begin());
    }
    done.push_back(command.id);
    return Answer{.changed = true};
}

}  // namespace distkv::directory
