#include "wire/digest.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "base/digits.h"

namespace distkv::wire {

Digest digest_of(std::string_view bytes) {
    Digest digest{};
    ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
    return digest;
}

bool same_digest(const Digest& one, const Digest& other) {
    return ::CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

std::string sha1_hex(std::string_view bytes) {
    std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
    ::SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
    return base::hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace distkv::wire
