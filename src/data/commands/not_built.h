// Commands of Redis 8 and Valkey 9 that DistKV lacks. They are "not implemented", not "unknown".
#pragma once

#include "base/prelude.h"

namespace distkv::commands {

// Takes a name in lower case, such as "move" or "client|reply".
bool is_not_built(ByteView name);

}  // namespace distkv::commands
