#include "wire/crypto.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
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
    return base::hex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

namespace {

using EdKey = std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)>;
using EdContext = std::unique_ptr<EVP_MD_CTX, decltype(&::EVP_MD_CTX_free)>;

const unsigned char* as_unsigned(ByteView bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

EdKey ed_key(const Digest& secret) {
    return {::EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, secret.data(), secret.size()),
            ::EVP_PKEY_free};
}

}  // namespace

Bytes public_key_of(const Digest& private_key) {
    Digest key{};
    std::size_t size = key.size();
    CHECK(::EVP_PKEY_get_raw_public_key(ed_key(private_key).get(), key.data(), &size) == 1);
    return {key.begin(), key.end()};
}

Bytes signature_of(ByteView text, const Digest& private_key) {
    const EdKey key = ed_key(private_key);
    const EdContext context(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
    std::array<unsigned char, 64> bytes{};
    std::size_t size = bytes.size();
    CHECK(::EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1);
    CHECK(::EVP_DigestSign(context.get(), bytes.data(), &size, as_unsigned(text), text.size()) ==
          1);
    return {bytes.begin(), bytes.end()};
}

bool is_signed(ByteView text, Signature signature) {
    const auto [public_key, bytes] = signature;
    const EdKey key(::EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr,
                                                  as_unsigned(public_key), public_key.size()),
                    ::EVP_PKEY_free);
    const EdContext context(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
    const bool holds =
        key && ::EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
        ::EVP_DigestVerify(context.get(), as_unsigned(bytes), bytes.size(), as_unsigned(text),
                           text.size()) == 1;
    ::ERR_clear_error();  // TLS on this thread would take it for its own.
    return holds;
}

}  // namespace distkv::wire
