// Bytes as text: RFC 4648, with padding.
#pragma once

#include <string>

#include "base/bytes.h"

namespace distkv::wire {

std::string to_base64(base::ByteView bytes);

}  // namespace distkv::wire
