// Encodes any bytes as a JSON string. This is the only place that escapes.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

// Appends `text` in double quotes. Invalid UTF-8 becomes U+FFFD, one for each longest piece that
// could have started a character, as in browsers. Keys and values that may hold any bytes are
// better sent as base64.
void append_json_string(Bytes& out, ByteView text);

// Whether all of it is UTF-8, and so comes back from a JSON string as it was.
bool is_text(ByteView text);

}  // namespace distkv::wire
