// Completion in shells. The scripts know no verb: at each Tab they run `distkv complete WORD...`,
// which answers from the parser's own tree. So they are right for whichever version is installed.
#pragma once

#include "cli/options.h"

namespace distkv::cli {

// Adds `distkv completions SHELL`, which prints the script for that shell.
void add_completions_verb(Verb program);

// `words` follow the program's name, and the last one is still being typed. Returns a line for each
// verb or option that it may become: the name, a tab and what it does. Returns nothing where a
// value is expected; the shell then offers files.
std::string complete(const CLI::App& program, std::span<const std::string> words);

}  // namespace distkv::cli
