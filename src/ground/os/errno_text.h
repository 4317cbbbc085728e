// What an errno means, to people and to a socket that must not block.
#pragma once

#include <cerrno>
#include <system_error>

#include "base/prelude.h"

namespace distkv::os {

// "cannot open a/b: No such file or directory"
inline std::string errno_text(std::string_view what, int error) {
    return std::string(what) + ": " + std::generic_category().message(error);
}

inline bool would_block(int error) {
    return error == EAGAIN || error == EWOULDBLOCK;
}

}  // namespace distkv::os
