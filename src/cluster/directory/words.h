// The texts allowed in the directory. They are shown to people, and put into addresses.
#pragma once

#include "base/prelude.h"

namespace distkv::directory {

bool is_name(std::string_view text);      // 1 to 64 of a-z 0-9 _ - .
bool is_label(std::string_view text);     // Up to 64 visible characters and spaces, perhaps none.
bool is_endpoint(std::string_view text);  // "host:port"

}  // namespace distkv::directory
