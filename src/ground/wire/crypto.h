// The cryptography that needs no secret randomness, from OpenSSL: digests and signatures.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

// Digests, for secrets that must be recognised but not readable.

using Digest = std::array<std::uint8_t, 32>;

// SHA-256.
Digest digest_of(std::string_view bytes);

// Compares in constant time, so that timing reveals nothing.
bool same_digest(const Digest& one, const Digest& other);

// SHA-1 as 40 lowercase hexadecimal digits. Clients of Redis name scripts by it. Not for secrets.
std::string sha1_hex(std::string_view bytes);

// Ed25519 signatures. A private key is 32 bytes from a secure source of randomness.

Bytes public_key_of(const Digest& private_key);
Bytes signature_of(ByteView text, const Digest& private_key);

struct Signature {
    ByteView public_key;
    ByteView bytes;
};
// All three may be untrusted.
bool is_signed(ByteView text, Signature signature);

}  // namespace distkv::wire
