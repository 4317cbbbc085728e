// Ed25519 signatures. A private key is 32 bytes from a secure source of randomness.
#pragma once

#include "base/bytes.h"
#include "wire/digest.h"

namespace distkv::wire {

base::Bytes public_key_of(const Digest& private_key);
base::Bytes signature_of(base::ByteView text, const Digest& private_key);

struct Signature {
    base::ByteView public_key;
    base::ByteView bytes;
};
// All three may be untrusted.
bool is_signed(base::ByteView text, Signature signature);

}  // namespace distkv::wire
