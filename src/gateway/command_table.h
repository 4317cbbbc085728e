// All commands, in one table: from it they are dispatched, and from it clients and docs/commands.md
// are told about them.
#pragma once

#include <span>
#include <string>

#include "gateway/command.h"

namespace distkv::gateway {

// By name; a container's subcommands stand behind it.
std::span<const Command> all_commands();

// In any case; null: there is none.
const Command* find_command(base::ByteView name);

// The command that the words ask for, a subcommand where there are some, with as many words as it
// takes. kInvalid: as a client is told.
base::Result<const Command*> command_for(wire::RespArguments words);

inline bool is_subcommand(const Command& command) {
    return command.name.find('|') != base::ByteView::npos;
}
// Those of a container.
std::span<const Command> subcommands_of(const Command& container);

// "fast", "write", ...: what Redis calls these.
std::vector<base::ByteView> flag_names(const Command& command);
std::vector<std::string> category_names(const Command& command);  // "@read", ...

// The table of docs/commands.md.
std::string commands_page();

}  // namespace distkv::gateway
