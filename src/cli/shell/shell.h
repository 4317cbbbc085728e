// `distkv cli`: sends commands to a server, from a person, from its arguments or from a pipe.
#pragma once

#include "cli/login.h"
#include "cli/options.h"
#include "cli/resp_link.h"

namespace distkv::cli {

struct ShellOptions {
    std::string at;
    LoginOptions login;
    std::string region;
    std::string keyspace;
    CommandWords level;
    CommandWords command;  // Empty: read commands from the input.
};

void add_shell_verb(Verb program, CommandWords command);

// If the words are those of `distkv cli`, removes the command from them and returns it. The parser
// of options must not see it: a value may be "--json", "[1,2]", or very long.
CommandWords take_shell_command(std::vector<std::string>& words);

}  // namespace distkv::cli
