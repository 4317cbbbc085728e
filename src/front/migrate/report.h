// How an import or an export tells a person what it does.
#pragma once

#include "base/prelude.h"

namespace distkv::migrate {

struct Report {
    std::function<void(const std::string& sentence)> say;  // It may show keys as they are.
    // Called often. `total` may be an estimate.
    std::function<void(const char* what, std::uint64_t done, std::uint64_t total)> progress;
};

}  // namespace distkv::migrate
