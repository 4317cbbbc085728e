// Patterns, as Redis has them.
#pragma once

#include "base/bytes.h"

namespace distkv::base {

// Glob: * ? [abc] [^a-z] \x, as KEYS and SCAN take it. Takes time proportional to the product of
// the lengths at most, whatever the pattern.
bool matches(ByteView pattern, ByteView text);

}  // namespace distkv::base
