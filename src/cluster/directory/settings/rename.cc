// How a keyspace gets another name (decision 73).

#include "directory/state.h"
#include "directory/words.h"

namespace distkv::directory {

Result<Answer> State::run(const RenameKeyspace& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    if (keyspace.name == command.to && command.from != command.to) {
        return Answer{};
    }
    if (keyspace.name != command.from || contents_.settings.version != command.settings_version) {
        return fail(Errc::kInvalid, "the keyspace or the users have changed meanwhile; ask again");
    }
    if (!is_name(command.to)) {
        return fail(Errc::kInvalid,
                    "a keyspace needs a name of 1 to 64 letters a-z, digits, '_-.'");
    }
    if (const auto other = keyspace_named(command.to);
        other && find(*other)->state == KeyspaceState::kLive) {
        return fail(Errc::kInvalid, "keyspace '" + command.to + "' already exists");
    }
    if (!keyspace.view.empty()) {
        return fail(Errc::kInvalid, "a view keeps its name; create it again under the new one");
    }
    // A restore or an import fills it by its name.
    if (keyspace.access != model::Access::kReadWrite || keyspace.is_opening) {
        return fail(Errc::kInvalid,
                    "'{}' takes no writes, as during a restore or an import; let that "
                    "end, or set access=readwrite",
                    keyspace.name);
    }
    // The definition of a view names its source, and never changes.
    for (const auto& [id, other] : contents_.keyspaces) {
        if (other.source == command.keyspace && !other.view.empty() &&
            other.state == KeyspaceState::kLive) {
            return fail(Errc::kInvalid,
                        "the view or index '{}' reads it by its name; drop that first, "
                        "and create it again afterwards",
                        other.name);
        }
    }
    TRY(contents_.settings.change(command.users));
    take_name(command.to);
    if (keyspace.first_name.empty()) {
        keyspace.first_name = keyspace.name;
    }
    keyspace.former_name = std::exchange(keyspace.name, command.to);
    return Answer{.changed = true};
}

void State::take_name(std::string_view name) {
    for (auto& [id, keyspace] : contents_.keyspaces) {
        if (keyspace.former_name == name) {
            keyspace.former_name.clear();
        }
    }
}

}  // namespace distkv::directory
