#include "wire/frame.h"

#include "base/crc32c.h"

namespace distkv::wire {
namespace {

static_assert(std::endian::native == std::endian::little, "headers are copied as words");

constexpr std::size_t kLengthBytes = 4;
static_assert(base::limits::kFrameBytesMax <= UINT32_MAX);

std::uint32_t first_word(const char* bytes) {
    std::uint32_t word = 0;
    std::memcpy(&word, bytes, sizeof word);
    return word;
}

std::uint32_t sum_of(const char* length, ByteView payload) {
    return base::crc32c(payload, base::crc32c({length, kLengthBytes}));
}

}  // namespace

std::array<char, kFrameHeaderBytes> frame_header(ByteView payload) {
    CHECK(payload.size() <= base::limits::kFrameBytesMax);
    std::array<char, kFrameHeaderBytes> header;
    const auto length = static_cast<std::uint32_t>(payload.size());
    std::memcpy(header.data(), &length, sizeof length);
    const std::uint32_t sum = sum_of(header.data(), payload);
    std::memcpy(header.data() + kLengthBytes, &sum, sizeof sum);
    return header;
}

void write_frame(char* to, ByteView payload) {
    CHECK(payload.size() <= base::limits::kFrameBytesMax);
    const auto length = static_cast<std::uint32_t>(payload.size());
    std::memcpy(to, &length, sizeof length);
    std::memcpy(to + kFrameHeaderBytes, payload.data(), payload.size());
    const std::uint32_t sum = sum_of(to, payload);
    std::memcpy(to + kLengthBytes, &sum, sizeof sum);
}

void append_frame(Bytes& out, ByteView payload) {
    const std::size_t at = out.size();
    out.resize(at + kFrameHeaderBytes + payload.size());
    write_frame(out.data() + at, payload);
}

std::size_t frame_size_at(ByteView encoded) {
    CHECK(encoded.size() >= kFrameHeaderBytes);
    return kFrameHeaderBytes + first_word(encoded.data());
}

std::uint32_t FrameDecoder::sum() const {
    return sum_of(buffer_.data(), {buffer_.data() + kFrameHeaderBytes, word_at(0)});
}

Error FrameDecoder::damage() const {
    const std::size_t length = word_at(0);
    const std::string what = "a frame of " + std::to_string(length) + " bytes";
    if (length > payload_bytes_max_) {
        // The first bytes of a TLS handshake, and of a TLS alert.
        const ByteView begin{buffer_.data(), 2};
        if (begin == "\x16\x03" || begin == "\x15\x03") {
            return {Errc::kCorrupt,
                    "the peer speaks TLS, and this node does not; configure [tls] on all nodes or "
                    "on none"};
        }
        return {Errc::kCorrupt,
                fmt::format("{}; at most {} are allowed", what, payload_bytes_max_)};
    }
    return {Errc::kCorrupt, fmt::format("{} has the checksum {}, its header says {}", what, sum(),
                                        word_at(kLengthBytes))};
}

Result<std::optional<ByteView>> FrameDecoder::next() {
    ByteView payload;
    switch (find(payload)) {
        case Found::kFrame:
            return std::optional(payload);
        case Found::kNothingYet:
            return std::optional<ByteView>();
        case Found::kDamage:
            break;
    }
    return std::unexpected(damage());
}

namespace {

constexpr ByteView kMagic = "DKVP";
constexpr std::uint64_t kAside = std::uint64_t{1} << 32;

std::string name_of(const Party& party) {
    return fmt::format("{}.{}", party.node, to_string(party.reactor));
}

}  // namespace

// All that follows the magic and the version.
void fields(auto& f, base::Like<Hello> auto& hello) {
    std::uint64_t reactor = hello.from.reactor.value | (hello.is_aside ? kAside : 0);
    f.fixed(hello.cluster, hello.from.node, reactor, hello.incarnation);
    f.fixed(hello.to.node, hello.to.reactor);
    f.derive(hello.from.reactor.value, reactor & ~kAside);
    f.derive(hello.is_aside, (reactor & kAside) != 0);
}

Bytes encode_hello(const Hello& hello) {
    base::Encoder out;
    out.raw(kMagic);
    out.fixed(kPeerProtocolVersion);
    base::write_fields(out, hello);
    return std::move(out).take();
}

Result<Hello> decode_hello(ByteView payload) {
    if (!payload.starts_with(kMagic)) {
        return fail(Errc::kCorrupt, "the connection does not begin with a hello");
    }
    base::Decoder in(payload.substr(kMagic.size()));
    const auto version = TRY(in.fixed<std::uint8_t>());
    if (version != kPeerProtocolVersion) {
        return fail(Errc::kInvalid, "the peer speaks version {}, we speak {}", version,
                    kPeerProtocolVersion);
    }
    return base::from_bytes<Hello>(in.rest());
}

Result<void> check_hello(const Hello& theirs, base::ClusterId cluster, Party me) {
    if (theirs.cluster != cluster) {
        return fail(Errc::kInvalid, "{} belongs to cluster {}, we to {}", name_of(theirs.from),
                    theirs.cluster, cluster);
    }
    if (theirs.to != me) {
        return fail(Errc::kInvalid, name_of(theirs.from) + " wants " + name_of(theirs.to) +
                                        ", this is " + name_of(me));
    }
    return {};
}

}  // namespace distkv::wire
