#include "control/directory_machine.h"

namespace distkv::control {

Result<void> DirectoryMachine::apply(std::span<const raft::Entry> entries,
                                     const multiraft::Mark& after) {
    for (const raft::Entry& entry : entries) {
        if (entry.kind == raft::EntryKind::kNormal) {
            static_cast<void>(TRY(directory::decode_command(entry.body.view(), level_known_)));
        }
    }
    return BlobMachine::apply(entries, after);
}

void DirectoryMachine::apply_one(const raft::Entry& entry) {
    const auto command = directory::decode_command(entry.body.view());
    CHECK(command.has_value());
    copy_.apply(entry.index, *command);
}

Result<void> DirectoryMachine::decode(ByteView state) {
    copy_.replace(TRY(directory::State::decode(state, level_known_)));
    return {};
}

}  // namespace distkv::control
