#include "model/session_token.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/codec.h"
#include "base/crc32c.h"

namespace distkv::model {

using base::Bytes;
using base::ByteView;
using base::Errc;
using base::Result;
using time::Hlc;

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kTextMax = 2048;  // More than kTokenSourcesMax sources take.
constexpr std::size_t kChecksumBytes = 4;

constexpr std::string_view kLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::string to_base64url(ByteView bytes) {
    std::string text;
    std::uint32_t bits = 0;
    unsigned count = 0;
    for (const char byte : bytes) {
        bits = bits << 8U | static_cast<std::uint8_t>(byte);
        for (count += 8; count >= 6; count -= 6) {
            text += kLetters[bits >> (count - 6) & 63U];
        }
    }
    return count == 0 ? text : text + kLetters[bits << (6 - count) & 63U];
}

// Returns nullopt if the text has other letters.
std::optional<Bytes> from_base64url(std::string_view text) {
    Bytes bytes;
    std::uint32_t bits = 0;
    unsigned count = 0;
    for (const char letter : text) {
        const std::size_t value = kLetters.find(letter);
        if (value == std::string_view::npos) {
            return std::nullopt;
        }
        bits = bits << 6U | static_cast<std::uint32_t>(value);
        count += 6;
        if (count >= 8) {
            count -= 8;
            bytes += static_cast<char>(bits >> count & 255U);
        }
    }
    return bytes;
}

std::uint32_t short_name(base::ClusterId cluster) {
    base::Encoder out;
    out.fixed(cluster.value);
    return base::crc32c(out.view());
}

struct Token {
    std::uint32_t cluster = 0;
    Hlc seen;
    std::uint64_t checked = 0;
    Hlc unprotected = {};
};

// `bytes` starts after the version, and excludes the checksum.
Result<Token> decode(ByteView bytes) {
    base::Decoder in(bytes);
    Token token{.cluster = TRY(in.fixed<std::uint32_t>()), .seen = {}};
    const std::uint64_t sources = TRY(in.varint());
    if (sources > kTokenSourcesMax) {
        return base::fail(Errc::kCorrupt, "a token has too many sources");
    }
    for (std::uint64_t i = 0; i < sources; ++i) {
        static_cast<void>(TRY(in.varint()));  // The region.
        const std::uint64_t epoch = TRY(in.varint());
        token.checked = i == 0 ? epoch : std::min(token.checked, epoch);
        token.seen = std::max(token.seen, TRY(Hlc::decode(in)));
    }
    if (!in.rest().empty()) {
        token.unprotected = TRY(Hlc::decode(in));
    }
    TRY(in.finish());
    return token;
}

}  // namespace

std::string to_token(base::ClusterId cluster, const SessionToken& session) {
    base::Encoder out;
    out.fixed(kVersion);
    out.fixed(short_name(cluster));
    out.varint(1);                // Source,
    out.varint(0);                // region
    out.varint(session.checked);  // and epoch.
    session.seen.encode(out);
    if (session.unprotected != Hlc{}) {
        session.unprotected.encode(out);
    }
    out.fixed(base::crc32c(out.view()));
    return to_base64url(out.view());
}

Result<SessionToken> parse_token(base::ClusterId cluster, std::string_view text) {
    const auto bytes = from_base64url(text.substr(0, kTextMax));
    if (!bytes || bytes->empty() || static_cast<std::uint8_t>(bytes->front()) != kVersion) {
        return base::fail(Errc::kInvalid,
                          "invalid session token; get one from SESSION, or from the "
                          "X-DistKV-Session header of a response");
    }
    const std::unexpected damaged =
        base::fail(Errc::kInvalid, "the session token is corrupt; pass it on unchanged");
    if (bytes->size() <= kChecksumBytes || to_base64url(*bytes) != text) {
        return damaged;
    }
    const ByteView all(*bytes);
    const ByteView body = all.substr(0, all.size() - kChecksumBytes);
    const Result<std::uint32_t> sum = base::Decoder(all.substr(body.size())).fixed<std::uint32_t>();
    const Result<Token> token = decode(body.substr(1));
    if (!sum || *sum != base::crc32c(body) || !token) {
        return damaged;
    }
    if (token->cluster != short_name(cluster)) {
        return base::fail(Errc::kInvalid,
                          "the session token belongs to another cluster; start a new session here");
    }
    return SessionToken{token->seen, token->checked, token->unprotected};
}

}  // namespace distkv::model
