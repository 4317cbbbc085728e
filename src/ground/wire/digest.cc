#include "wire/digest.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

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
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string hex;
    for (const unsigned char each : digest) {
        hex += kDigits[each / 16];
        hex += kDigits[each % 16];
    }
    return hex;
}

}  // namespace distkv::wire
