// Digests, for secrets that must be recognised but not readable.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

using Digest = std::array<std::uint8_t, 32>;

// SHA-256.
Digest digest_of(std::string_view bytes);

// Compares in constant time, so that timing reveals nothing.
bool same_digest(const Digest& one, const Digest& other);

// SHA-1 as 40 lowercase hexadecimal digits. Clients of Redis name scripts by it. Not for secrets.
std::string sha1_hex(std::string_view bytes);

}  // namespace distkv::wire
