// All commands, in one table. It drives dispatch, what clients are told, and the reference page.
#pragma once

#include <span>
#include <string>

#include "resp/command.h"

namespace distkv::resp {

// Sorted by name; a container's subcommands follow it.
std::span<const Command> all_commands();

// Ignores case. Returns null if there is no such command.
const Command* find_command(base::ByteView name);

// Returns the command or subcommand that the words ask for, and checks their number. kInvalid has
// the text for the client.
base::Result<const Command*> command_for(wire::RespArguments words);

inline bool is_subcommand(const Command& command) {
    return command.name.find('|') != base::ByteView::npos;
}
std::span<const Command> subcommands_of(const Command& container);

// "fast", "write", ...: what Redis calls these.
std::vector<base::ByteView> flag_names(const Command& command);
std::vector<std::string> category_names(const Command& command);  // "@read", ...

// The table of docs/reference/commands.md.
std::string commands_page();

}  // namespace distkv::resp
