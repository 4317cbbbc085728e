// Ed25519 signatures. A private key is 32 bytes from a secure source of randomness.
#pragma once

#include "wire/digest.h"

namespace distkv::wire {

Bytes public_key_of(const Digest& private_key);
Bytes signature_of(ByteView text, const Digest& private_key);

struct Signature {
    ByteView public_key;
    ByteView bytes;
};
// All three may be untrusted.
bool is_signed(ByteView text, Signature signature);

}  // namespace distkv::wire
