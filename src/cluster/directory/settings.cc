// The named settings that the whole cluster shares.
#include <algorithm>

#include "directory/state.h"

namespace distkv::directory {

base::Result<Answer> State::run(const ChangeSettings& command) {
    std::vector<std::uint64_t>& done = contents_.settings_changed_by;
    if (std::ranges::find(done, command.id) != done.end()) {
        return Answer{};
    }
    TRY(contents_.settings.change(command.changes));
    if (done.size() == kSettingsCommandsMax) {
        done.erase(done.begin());
    }
    done.push_back(command.id);
    return Answer{.changed = true};
}

}  // namespace distkv::directory
