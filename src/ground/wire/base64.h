// Bytes as text: RFC 4648, with padding.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

std::string to_base64(ByteView bytes);

// Returns nullopt unless to_base64() could have written the text.
std::optional<Bytes> from_base64(ByteView text);

}  // namespace distkv::wire
