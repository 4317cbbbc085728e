#include "base/prelude.h"

namespace distkv::base {
namespace {

constexpr std::uint64_t kMore = kVarintHasMore;
constexpr unsigned kVarintBits = 7;
constexpr std::size_t kKeptBytesMax = std::size_t{64} << 10;

constexpr std::size_t kAllocatedBytesMin = 63;

void put_varint(std::uint64_t value, char* into) {
    for (; value >= kMore; value >>= kVarintBits) {
        *into++ = static_cast<char>(value | kMore);
    }
    *into = static_cast<char>(value);
}

}  // namespace

// A short encoding stays inside the string object.
void Encoder::grow(std::size_t size) {
    size = size <= buffer_.capacity()
               ? buffer_.capacity()
               : std::max({size, 2 * buffer_.capacity(), kAllocatedBytesMin});
    buffer_.erase(size_).resize_and_overwrite(size, [size](char*, std::size_t) { return size; });
}

void Encoder::long_varint(std::uint64_t value) {
    put_varint(value, extend(varint_bytes(value)));
}

// Some bytes are reserved at `at` for the length of all that follows them.
void Encoder::put_length(std::size_t at, std::size_t reserved) {
    const std::size_t length = size_ - at - reserved;
    if (const std::size_t needed = varint_bytes(length); needed != reserved) {
        CHECK(needed > reserved);
        extend(needed - reserved);
        std::memmove(&buffer_[at + needed], &buffer_[at + reserved], length);
    }
    put_varint(length, &buffer_[at]);
}

void Encoder::clear() {
    size_ = 0;
    if (buffer_.size() > kKeptBytesMax) {
        Bytes().swap(buffer_);
    }
}

Result<std::uint64_t> Decoder::long_varint() {
    std::uint64_t value = 0;
#pragma GCC unroll 10
    for (std::size_t at = 0; at < kVarintBytesMax; ++at) {
        if (at == left_.size()) {
            take(at);
            return truncated(1);
        }
        const std::uint64_t byte = static_cast<std::uint8_t>(left_[at]);
        if (at + 1 == kVarintBytesMax && (byte & ~kMore) > 1) {
            return fail(Errc::kCorrupt, "a varint above 64 bits");
        }
        value |= (byte & ~kMore) << (at * kVarintBits);
        if (byte < kMore) {
            take(at + 1);
            if (byte == 0 && at > 0) {
                return fail(Errc::kCorrupt, "a varint that is not in its shortest form");
            }
            return value;
        }
    }
    return fail(Errc::kCorrupt, "a varint above 10 bytes");
}

std::unexpected<Error> Decoder::too_long(std::size_t size, std::size_t bytes_max) const {
    if (size <= bytes_max) {
        return truncated(size);
    }
    return fail(Errc::kCorrupt, "a byte string of {} bytes; at most {} are allowed here", size,
                bytes_max);
}

Result<std::uint8_t> Decoder::version(std::uint8_t known_max) {
    const std::uint8_t found = TRY(fixed<std::uint8_t>());
    if (found == 0 || found > known_max) {
        return fail(Errc::kCorrupt, "version {} of an encoding; this program knows 1 to {}", found,
                    known_max);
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
    return fail(Errc::kCorrupt, "the input ends early: {} bytes were expected, {} are left", wanted,
                left_.size());
}

}  // namespace distkv::base
