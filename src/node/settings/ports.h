// Where a node listens. 0: nowhere, or not known yet.
#pragma once

#include "base/prelude.h"

namespace distkv::node {

struct Ports {
    std::uint16_t peer = 0;
    std::uint16_t resp = 0;
    std::uint16_t http = 0;
    std::uint16_t cluster = 0;
};

}  // namespace distkv::node
