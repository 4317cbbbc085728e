#include "base/codec.h"

#include <array>

#include "base/format.h"

namespace distkv::base {
namespace {

constexpr std::uint64_t kMore = kVarintHasMore;
constexpr unsigned kVarintBits = 7;
constexpr std::size_t kKeptBytesMax = std::size_t{64} << 10;

using Varint = std::array<char, 10>;

ByteView to_varint(std::uint64_t value, Varint& into) {
    std::size_t size = 0;
    for (; value >= kMore; value >>= kVarintBits) {
        into[size++] = static_cast<char>(value | kMore);
    }
    into[size++] = static_cast<char>(value);
    return {into.data(), size};
}

}  // namespace

void Encoder::long_varint(std::uint64_t value) {
    Varint room;
    raw(to_varint(value, room));
}

// One byte is reserved at `at` for the length of all that follows.
void Encoder::put_length(std::size_t at) {
    const std::size_t size = out_.size() - at - 1;
    if (size < kMore) {
        out_[at] = static_cast<char>(size);
        return;
    }
    Varint room;
    out_.replace(at, 1, to_varint(size, room));
}

void Encoder::clear() {
    out_.clear();
    if (out_.capacity() > kKeptBytesMax) {
        out_.shrink_to_fit();
    }
}

void Encoder::signed_varint(std::int64_t value) {
    const auto bits = static_cast<std::uint64_t>(value);
    varint((bits << 1U) ^ (value < 0 ? ~std::uint64_t{0} : 0));
}

void Encoder::bytes(ByteView value) {
    varint(value.size());
    raw(value);
}

Result<std::uint64_t> Decoder::long_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += kVarintBits) {
        if (left_.empty()) {
            return truncated(1);
        }
        const std::uint64_t byte = static_cast<std::uint8_t>(take(1)[0]);
        const std::uint64_t bits = byte & ~kMore;
        if (shift == 63 && bits > 1) {
            return fail(Errc::kCorrupt, "a varint above 64 bits");
        }
        value |= bits << shift;
        if ((byte & kMore) == 0) {
            if (byte == 0 && shift > 0) {
                return fail(Errc::kCorrupt, "a varint that is not in its shortest form");
            }
            return value;
        }
    }
    return fail(Errc::kCorrupt, "a varint above 10 bytes");
}

Result<std::int64_t> Decoder::signed_varint() {
    const std::uint64_t zigzag = TRY(varint());
    return static_cast<std::int64_t>((zigzag >> 1U) ^ (0 - (zigzag & 1U)));
}

std::unexpected<Error> Decoder::too_long(std::size_t size, std::size_t bytes_max) const {
    if (size <= bytes_max) {
        return truncated(size);
    }
    return fail(
        Errc::kCorrupt,
        fmt::format("a byte string of {} bytes; at most {} are allowed here", size, bytes_max));
}

Result<std::uint8_t> Decoder::version(std::uint8_t known_max) {
    const std::uint8_t found = TRY(fixed<std::uint8_t>());
    if (found == 0 || found > known_max) {
        return fail(
            Errc::kCorrupt,
            fmt::format("version {} of an encoding; this program knows 1 to {}", found, known_max));
    }
    return found;
}

Result<void> Decoder::finish() const {
    if (!left_.empty()) {
        return fail(Errc::kCorrupt,
                    std::to_string(left_.size()) + " bytes after the end of an encoding");
    }
    return {};
}

std::unexpected<Error> Decoder::truncated(std::size_t wanted) const {
    return fail(Errc::kCorrupt,
                fmt::format("the input ends early: {} bytes were expected, {} are left", wanted,
                            left_.size()));
}

}  // namespace distkv::base
