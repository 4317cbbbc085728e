// What the shell knows about commands. It all comes from the server's table, which is part of this
// program, and from the names of arguments in syntax.cc. A command that is in neither is sent as it
// was typed.
#pragma once

#include "cli/resp_link.h"

namespace distkv::cli {

// Splits a line by the rules of redis-cli.
Result<CommandWords> words_of_line(std::string line);

// Returns "get" or "client|setname"; for an unknown command "".
std::string_view command_name(const CommandWords& words);

bool is_read_only(const CommandWords& words);
bool is_blocking(const CommandWords& words);

// Returns the words with WITH ... CERTIFICATE, if that changes nothing but the reply. Not for use
// inside of a transaction.
std::optional<CommandWords> with_certificate(const CommandWords& words);

// Whether the line is certain to hold no password or session token. One with an unknown command may
// be a misspelt AUTH.
bool may_be_saved(const std::string& line);

// Returns the words that may take the place of the line's last one, which may be empty.
std::vector<std::string> completions_of(const std::string& line);

// Returns the syntax and summary of the command that the line begins with, or "".
std::string hint_for(const std::string& line);

// The answer to `help`, `help get` or `help client`.
std::string shell_help(const CommandWords& topic);

// Returns the arguments of a command, by its name in the table: "key field [field ...]".
std::string_view arguments_of(std::string_view name);

}  // namespace distkv::cli
