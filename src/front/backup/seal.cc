#include "backup/seal.h"

#include <sodium.h>
#include <zstd.h>

#include "backup/object_store.h"
#include "wire/crypto.h"

namespace distkv::backup {

namespace {

constexpr ByteView kSealFormat = "DKVB\x01";
constexpr int kZstdLevel = 3;
constexpr std::size_t kStreamHeadBytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr std::size_t kStreamBytes =
    kStreamHeadBytes + crypto_secretstream_xchacha20poly1305_ABYTES;

const unsigned char* source_of(ByteView bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* room_of(Bytes& bytes) {
    return reinterpret_cast<unsigned char*>(bytes.data());
}

Bytes encrypted(ByteView plain, const Key& key) {
    CHECK(sodium_init() >= 0);
    Bytes secret(plain.size() + kStreamBytes, '\0');
    crypto_secretstream_xchacha20poly1305_state state;
    crypto_secretstream_xchacha20poly1305_init_push(&state, room_of(secret), key.data());
    crypto_secretstream_xchacha20poly1305_push(&state, room_of(secret) + kStreamHeadBytes, nullptr,
                                               source_of(plain), plain.size(), nullptr, 0,
                                               crypto_secretstream_xchacha20poly1305_TAG_FINAL);
    return secret;
}

Result<Bytes> decrypted(ByteView secret, const Key& key) {
    CHECK(sodium_init() >= 0);
    Bytes plain(secret.size() - std::min(secret.size(), kStreamBytes), '\0');
    crypto_secretstream_xchacha20poly1305_state state;
    if (plain.empty() ||
        crypto_secretstream_xchacha20poly1305_init_pull(&state, source_of(secret), key.data()) !=
            0 ||
        crypto_secretstream_xchacha20poly1305_pull(
            &state, room_of(plain), nullptr, nullptr, source_of(secret) + kStreamHeadBytes,
            secret.size() - kStreamHeadBytes, nullptr, 0) != 0) {
        return fail(Errc::kInvalid, "is encrypted with another key; check --key-file");
    }
    return plain;
}

Bytes packed(ByteView plain) {
    Bytes frame(ZSTD_compressBound(plain.size()), '\0');
    const std::size_t size =
        ZSTD_compress(frame.data(), frame.size(), plain.data(), plain.size(), kZstdLevel);
    CHECK(ZSTD_isError(size) == 0);
    frame.resize(size);
    return frame;
}

Result<Bytes> unpacked(ByteView frame) {
    const std::uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
    Bytes plain(size <= kFileBytesMax ? size : 0, '\0');
    if (size > kFileBytesMax ||
        ZSTD_decompress(plain.data(), plain.size(), frame.data(), frame.size()) != size) {
        return fail(Errc::kCorrupt, "is damaged: it cannot be unpacked");
    }
    return plain;
}

}  // namespace

Result<Key> parse_key(ByteView text) {
    Key key{};
    text = text.substr(0, text.find_last_not_of("\r\n") + 1);
    if (text.size() != 2 * key.size() ||
        sodium_hex2bin(key.data(), key.size(), text.data(), text.size(), nullptr, nullptr,
                       nullptr) != 0) {
        return fail(Errc::kInvalid,
                    "a key is 64 hexadecimal digits; `openssl rand -hex 32` makes one");
    }
    return key;
}

Bytes sha256_of(ByteView bytes) {
    const wire::Digest digest = wire::digest_of(bytes);
    return {digest.begin(), digest.end()};
}

Bytes seal(ByteView plain, const std::optional<Key>& key) {
    const Bytes body = key ? encrypted(packed(plain), *key) : packed(plain);
    Bytes sealed;
    sealed.reserve(kSealFormat.size() + 1 + body.size() + kDigestBytes);
    sealed.append(kSealFormat).append(1, key ? '\1' : '\0').append(body);
    sealed += sha256_of(sealed);
    return sealed;
}

Result<Bytes> unseal(ByteView sealed, const std::optional<Key>& key) {
    if (sealed.size() <= kSealFormat.size() + kDigestBytes || !sealed.starts_with(kSealFormat)) {
        return fail(Errc::kCorrupt, "is damaged, or of no backup that this program knows");
    }
    ByteView body = sealed.substr(0, sealed.size() - kDigestBytes);
    if (!sealed.ends_with(sha256_of(body))) {
        return fail(Errc::kCorrupt, "is damaged: its SHA-256 is wrong");
    }
    // A reader with a key refuses a plain file, because an attacker could have written it.
    if ((body[kSealFormat.size()] != '\0') != key.has_value()) {
        return fail(Errc::kInvalid,
                    key ? "is not encrypted; leave --key-file out, or use another place"
                        : "is encrypted; give its key by --key-file");
    }
    body.remove_prefix(kSealFormat.size() + 1);
    return key ? unpacked(TRY(decrypted(body, *key))) : unpacked(body);
}

}  // namespace distkv::backup
