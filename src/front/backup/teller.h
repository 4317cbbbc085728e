// Long work reports its progress to the operator through this.
#pragma once

#include "base/prelude.h"

namespace distkv::backup {

struct Reporter {
    std::function<void(const std::string& sentence)> note = [](const std::string&) {};
    // Called often. `what` is like "shop: slots read".
    std::function<void(const std::string& what, std::uint64_t done, std::uint64_t total)> progress =
        [](const std::string&, std::uint64_t, std::uint64_t) {};
};

}  // namespace distkv::backup
