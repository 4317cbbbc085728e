#include "access/passwords.h"

#include <sodium.h>

#include "wire/crypto.h"

namespace distkv::access {

namespace {

// The least that OWASP recommends. Other values need another prefix.
constexpr ByteView kHashPrefix = "argon2id:";
constexpr unsigned kPasses = 2;
constexpr std::size_t kMemoryBytes = std::size_t{19} << 20;

constexpr std::size_t kSaltDigits = 32;
constexpr std::size_t kHashDigits = 64;

// The library picks the code for this processor. It must do so before there are threads.
const int kSodiumStarted = sodium_init();

std::string hex_of(const wire::Digest& digest) {
    return base::hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::string hash_with(const PasswordDigest& password, ByteView salt_digits) {
    std::array<unsigned char, crypto_pwhash_SALTBYTES> salt{};
    CHECK(sodium_hex2bin(salt.data(), salt.size(), salt_digits.data(), salt_digits.size(), nullptr,
                         nullptr, nullptr) == 0);
    wire::Digest hash{};
    CHECK(kSodiumStarted >= 0);
    CHECK(crypto_pwhash(hash.data(), hash.size(), password.hex.data(), password.hex.size(),
                        salt.data(), kPasses, kMemoryBytes, crypto_pwhash_ALG_ARGON2ID13) == 0,
          "out of memory");
    return std::string(kHashPrefix).append(salt_digits).append(":").append(hex_of(hash));
}

}  // namespace

PasswordDigest digest_of_password(ByteView password) {
    return {hex_of(wire::digest_of(password))};
}

std::string hash_password(const PasswordDigest& password, ByteView salt) {
    return hash_with(password, hex_of(wire::digest_of(salt)).substr(0, kSaltDigits));
}

bool is_hash_of(const PasswordDigest& password, ByteView hash) {
    CHECK(is_password_hash(hash));
    const std::string again = hash_with(password, hash.substr(kHashPrefix.size(), kSaltDigits));
    return sodium_memcmp(again.data(), hash.data(), hash.size()) == 0;
}

bool is_hex(ByteView text, std::size_t digits) {
    return text.size() == digits && text.find_first_not_of("0123456789abcdef") == ByteView::npos;
}

bool is_password_hash(ByteView text) {
    const std::size_t colon = kHashPrefix.size() + kSaltDigits;
    return text.size() > colon && text.starts_with(kHashPrefix) && text[colon] == ':' &&
           is_hex(text.substr(kHashPrefix.size(), kSaltDigits), kSaltDigits) &&
           is_hex(text.substr(colon + 1), kHashDigits);
}

}  // namespace distkv::access
