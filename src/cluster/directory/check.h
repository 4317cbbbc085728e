// The invariants of a directory. Decoding checks them, and tests do so after every command.
#pragma once

#include "directory/contents.h"

namespace distkv::directory {

// Returns every violation, each as the end of the sentence "a directory in which ...".
std::vector<std::string> check(const Contents& contents);

// Returns what is wrong with a node's description of itself; empty if it is valid.
std::string check_info(const MemberInfo& info);

// The texts allowed in the directory. They are shown to people, and put into addresses.

bool is_name(std::string_view text);      // 1 to 64 of a-z 0-9 _ - .
bool is_label(std::string_view text);     // Up to 64 visible characters and spaces, perhaps none.
bool is_endpoint(std::string_view text);  // "host:port"

}  // namespace distkv::directory
