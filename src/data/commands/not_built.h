// Commands of Redis 7 that DistKV lacks. Clients get "not implemented" for them, not "unknown".
#pragma once

#include "base/bytes.h"

namespace distkv::commands {

// Takes a name in lower case, such as "move" or "client|reply".
bool is_not_built(base::ByteView name);

}  // namespace distkv::commands
