// What a secret leaves behind where it must be recognised but not readable.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace distkv::wire {

using Digest = std::array<std::uint8_t, 32>;

// SHA-256.
Digest digest_of(std::string_view bytes);

// Takes as long for digests that differ early as for equal ones, so that time tells nothing.
bool same_digest(const Digest& one, const Digest& other);

// SHA-1 in 40 small hexadecimal digits. Clients of Redis name scripts by it. Not for secrets.
std::string sha1_hex(std::string_view bytes);

}  // namespace distkv::wire
