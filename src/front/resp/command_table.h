// All commands, in one table. It drives dispatch, what clients are told, and the reference page.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// Returns the table, for code that describes commands. Code that runs a command must get its row
// from admit() in rights.h, which checks the client's rights.
const commands::Table<Command>& command_table();

// Sorted by name; a container's subcommands follow it.
inline std::span<const Command> all_commands() {
    return command_table().all();
}

inline bool is_subcommand(const Command& command) {
    return command.name.find('|') != ByteView::npos;
}

// "fast", "write", ...: what Redis calls these.
std::vector<ByteView> flag_names(const Command& command);
std::vector<std::string> category_names(const Command& command);  // "@read", ...

}  // namespace distkv::resp
