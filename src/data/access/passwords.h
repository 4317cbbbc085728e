// Passwords are kept as "argon2id:SALT:HASH", in hexadecimal. What is hashed is the password's
// SHA-256, because that is all that Redis's rule #HASH tells.
//
// Hashing takes tens of milliseconds and 19 MiB, so it must not run on a reactor.
#pragma once

#include "base/prelude.h"

namespace distkv::access {

// The SHA-256 of a password, as 64 hexadecimal digits in lower case.
struct PasswordDigest {
    std::string hex;
};
PasswordDigest digest_of_password(ByteView password);

// `salt` may be any bytes that no other password has been hashed with.
std::string hash_password(const PasswordDigest& password, ByteView salt);

// Compares in constant time. `hash` must be is_password_hash().
bool is_hash_of(const PasswordDigest& password, ByteView hash);

bool is_password_hash(ByteView text);
bool is_hex(ByteView text, std::size_t digits);

}  // namespace distkv::access
