// The invariants of a directory. Decoding checks them, and tests do so after every command.
#pragma once

#include "directory/contents.h"

namespace distkv::directory {

// Returns every violation, each as the end of the sentence "a directory in which ...".
std::vector<std::string> check(const Contents& contents);

// Returns what is wrong with a node's description of itself; empty if it is valid.
std::string check_info(const MemberInfo& info);

}  // namespace distkv::directory
