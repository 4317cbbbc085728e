// What clients may do in a keyspace. A restore or an import fills one that they cannot write
// (docs/decisions/0044-copies.md). No key expires for good meanwhile.
#pragma once

#include "base/prelude.h"

namespace distkv::model {

enum class Access : std::uint8_t {
    kReadWrite = 0,
    kReadOnly = 1,
    kClosed = 2,  // Coordinators refuse all requests but those with Context::passes_closed.
};

}  // namespace distkv::model
