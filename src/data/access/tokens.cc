#include "access/tokens.h"

#include <sodium.h>

namespace distkv::access {

namespace {

constexpr std::size_t kTokenBytesMax = 2048;
constexpr std::size_t kSignatureBytes = 16;
constexpr int kBase64Url = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

const unsigned char* unsigned_bytes(ByteView bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string to_base64url(ByteView bytes) {
    std::string text(sodium_base64_encoded_len(bytes.size(), kBase64Url), '\0');
    sodium_bin2base64(text.data(), text.size(), unsigned_bytes(bytes), bytes.size(), kBase64Url);
    text.pop_back();
    return text;
}

// Returns nothing unless all of the text is base64url.
Bytes from_base64url(ByteView text) {
    Bytes bytes(text.size(), '\0');
    std::size_t size = 0;
    const bool is_whole =
        sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size, nullptr, kBase64Url) == 0;
    bytes.resize(is_whole ? size : 0);
    return bytes;
}

// A key that has replaced another ends in a dot and the number of that replacement, and so do its
// session tokens. A node that has missed it can then tell such a token from a wrong one.
ByteView generation_in(ByteView text) {
    return text.substr(std::min(text.find('.'), text.size()));
}

std::uint64_t number_of_generation(ByteView text) {
    return base::to_number<std::uint64_t>(text.substr(text.find('.') + 1)).value_or(0);
}

constexpr auto kSessionFields = [](auto& f, auto& session) {
    f(session.seen, session.checked);
    bool is_exposed = session.unprotected != Hlc{};
    bool has_snapshot = session.snapshot != Hlc{};
    bool has_regions = !session.regions.empty();
    f.bits(is_exposed, has_snapshot, has_regions);
    if (has_regions) {
        f(session.regions);
    }
    if (has_snapshot) {
        f(session.snapshot);
    }
    if (is_exposed) {
        f(session.unprotected);
    }
};

}  // namespace

Bytes Signer::digest(Purpose purpose, ByteView bytes) const {
    base::Encoder all;
    all.fixed(cluster_.value);
    all.fixed(std::to_underlying(purpose));
    all.raw(bytes);
    Bytes digest(kSignatureBytes, '\0');
    crypto_generichash(reinterpret_cast<unsigned char*>(digest.data()), digest.size(),
                       unsigned_bytes(all.view()), all.view().size(), unsigned_bytes(key_),
                       std::min<std::size_t>(key_.size(), crypto_generichash_KEYBYTES_MAX));
    return digest;
}

std::string Signer::sign(Purpose purpose, ByteView body) const {
    return to_base64url(static_cast<char>(purpose) + Bytes(body) + digest(purpose, body)) +
           Bytes(purpose == Purpose::kSession ? generation_in(key_) : "");
}

std::optional<Bytes> Signer::verify(Purpose purpose, ByteView text) const {
    std::optional<Bytes> body = verify_by_own_key(purpose, text);
    return body ? body : of(purpose, text).verify_by_own_key(purpose, text);
}

Signer Signer::of(Purpose purpose, ByteView text) const {
    Signer other = *this;
    const auto has_signed = [&](ByteView key) {
        other.key_ = key;
        return !key.empty() && other.verify_by_own_key(purpose, text);
    };
    const ByteView former =
        purpose == Purpose::kSession ? settings_->text_of(kFormerKeysSetting) : "";
    const bool is_other = has_signed(settings_->text_of(kNextKeySetting)) ||
                          std::ranges::any_of(std::views::split(former, ' '),
                                              [&](auto key) { return has_signed(ByteView(key)); });
    return is_other ? other : *this;
}

std::optional<Bytes> Signer::verify_by_own_key(Purpose purpose, ByteView text) const {
    if (generation_in(text) != (purpose == Purpose::kSession ? generation_in(key_) : "")) {
        return std::nullopt;
    }
    text.remove_suffix(generation_in(text).size());
    const Bytes all = text.size() > kTokenBytesMax ? Bytes() : from_base64url(text);
    if (all.size() <= kSignatureBytes || all.front() != static_cast<char>(purpose)) {
        return std::nullopt;
    }
    Bytes body = all.substr(1, all.size() - 1 - kSignatureBytes);
    const bool is_ours = sodium_memcmp(digest(purpose, body).data(), all.data() + 1 + body.size(),
                                       kSignatureBytes) == 0;
    return is_ours ? std::optional(std::move(body)) : std::nullopt;
}

std::string to_token(const Signer& signer, const model::SessionToken& session) {
    return signer.sign(Purpose::kSession, base::to_bytes(session, kSessionFields));
}

Result<model::SessionToken> parse_token(const Signer& signer, ByteView text) {
    const std::optional<Bytes> body = signer.verify(Purpose::kSession, text);
    if (!body && number_of_generation(generation_in(text)) >
                     number_of_generation(generation_in(signer.sign(Purpose::kSession, "")))) {
        return fail(Errc::kRetry,
                    "this node has not heard yet that the cluster's secrets were replaced, "
                    "or the session token belongs to another cluster");
    }
    if (!body) {
        return fail(Errc::kInvalid,
                    "invalid session token: it is corrupt, or belongs to another cluster; "
                    "get one from SESSION, or from the X-DistKV-Session header of a response");
    }
    return base::from_bytes<model::SessionToken>(*body, "session token", kSessionFields);
}

}  // namespace distkv::access
