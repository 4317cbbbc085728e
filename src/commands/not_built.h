// Commands of Redis 7 that are not here: whoever asks for one hears that, and not that he has made
// it up.
#pragma once

#include "base/bytes.h"

namespace distkv::commands {

// "hset"; of containers that are here, their parts as well: "client|kill". In small letters.
bool is_not_built(base::ByteView name);

}  // namespace distkv::commands
