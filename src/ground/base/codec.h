// The binary encoding of everything on disk and between peers. Integers are little-endian and of
// fixed width, or varints (7 bits a byte, low bits first, shortest form only, so that equal values
// have equal bytes); byte strings carry a varint length. Every encoded struct starts with a version
// byte and has a golden-bytes test. From release 1.0 on, what was written must stay readable.
#pragma once

#include <bit>
#include <concepts>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"

namespace distkv::base {

static_assert(std::endian::native == std::endian::little, "the codec copies little-endian words");

inline constexpr std::uint8_t kVarintHasMore = 0x80;
inline constexpr std::size_t kVarintBytesMax = 10;

constexpr std::size_t varint_bytes(std::uint64_t value) {
    return value < kVarintHasMore ? 1 : (std::bit_width(value) + 6) / 7;
}

class Encoder {
public:
    Encoder() = default;
    explicit Encoder(std::size_t expected_bytes) { reserve(expected_bytes); }
    Encoder(const Encoder& other) = default;
    Encoder(Encoder&& other) noexcept
        : buffer_(std::move(other.buffer_)), size_(std::exchange(other.size_, 0)) {}
    Encoder& operator=(Encoder other) noexcept {
        buffer_.swap(other.buffer_);
        size_ = other.size_;
        return *this;
    }
    ~Encoder() = default;

    template <std::unsigned_integral T>
    void fixed(T value) {
        std::memcpy(extend(sizeof value), &value, sizeof value);
    }
    void varint(std::uint64_t value) {
        value < kVarintHasMore ? fixed(static_cast<std::uint8_t>(value)) : long_varint(value);
    }
    // Zigzag: small magnitudes are short.
    void signed_varint(std::int64_t value) {
        varint((static_cast<std::uint64_t>(value) << 1U) ^ (value < 0 ? UINT64_MAX : 0));
    }
    void bytes(ByteView value) {
        varint(value.size());
        raw(value);
    }
    // The value must not be a view of this encoder.
    void raw(ByteView value) {
        if (!value.empty()) {
            std::memcpy(extend(value.size()), value.data(), value.size());
        }
    }

    // Like bytes() for the output of `write`, which writes into this encoder: no second buffer. The
    // output is moved if its length takes more bytes than that of `bytes_min` does.
    void nested(std::invocable auto write, std::size_t bytes_min = 0) {
        const std::size_t at = size_;
        extend(varint_bytes(bytes_min));
        write();
        put_length(at, varint_bytes(bytes_min));
    }

    // Makes room for that many more bytes.
    void reserve(std::size_t more) {
        if (size_ + more > buffer_.size()) [[unlikely]] {
            grow(size_ + more);
        }
    }
    // Empties the encoder. Keeps its buffer, unless that has grown large.
    void clear();

    [[nodiscard]] ByteView view() const { return {buffer_.data(), size_}; }
    [[nodiscard]] Bytes take() && { return std::move(buffer_.erase(std::exchange(size_, 0))); }

private:
    // Returns the place of that many new bytes.
    char* extend(std::size_t more) {
        reserve(more);
        return buffer_.data() + std::exchange(size_, size_ + more);
    }
    void grow(std::size_t size);
    void long_varint(std::uint64_t value);
    void put_length(std::size_t at, std::size_t reserved);

    // Appending to a string costs several times as much as a store. So the string always has the
    // size of its memory, and only its first `size_` bytes count.
    Bytes buffer_;
    std::size_t size_ = 0;
};

// Reads what Encoder wrote. The input is untrusted: every read checks the bounds, and fails with a
// kCorrupt that names what was expected.
class Decoder {
public:
    explicit Decoder(ByteView input) : left_(input) {}

    template <std::unsigned_integral T>
    Result<T> fixed() {
        if (left_.size() < sizeof(T)) {
            return truncated(sizeof(T));
        }
        T value;
        std::memcpy(&value, left_.data(), sizeof value);
        left_.remove_prefix(sizeof value);
        return value;
    }
    Result<std::uint64_t> varint() {
        const auto byte = [this](std::size_t at) -> std::uint64_t {
            return at < left_.size() ? static_cast<std::uint8_t>(left_[at]) : kVarintHasMore;
        };
        const std::uint64_t first = byte(0);
        if (first < kVarintHasMore) {
            take(1);
            return first;
        }
        const std::uint64_t second = byte(1);
        if (second == 0 || second >= kVarintHasMore) {
            return long_varint();
        }
        take(2);
        return first - kVarintHasMore + (second * kVarintHasMore);
    }
    Result<std::int64_t> signed_varint() { return from_zigzag(TRY(varint())); }
    static std::int64_t from_zigzag(std::uint64_t word) {
        return static_cast<std::int64_t>((word >> 1U) ^ (0 - (word & 1U)));
    }
    // Returns a view into the input.
    Result<ByteView> bytes(std::size_t bytes_max) {
        const std::uint64_t size = TRY(varint());
        if (size > bytes_max || size > left_.size()) {
            return too_long(size, bytes_max);
        }
        return take(size);
    }

    // Reads the version byte that opens every struct. An unknown version is kCorrupt.
    Result<std::uint8_t> version(std::uint8_t known_max);

    // Trailing bytes are an error: they would be lost silently on the next write.
    Result<void> finish() const;

    [[nodiscard]] ByteView rest() const { return left_; }

private:
    ByteView take(std::size_t size) {
        const ByteView first(left_.data(), size);
        left_.remove_prefix(size);
        return first;
    }
    Result<std::uint64_t> long_varint();
    [[nodiscard]] std::unexpected<Error> truncated(std::size_t wanted) const;
    [[nodiscard]] std::unexpected<Error> too_long(std::size_t size, std::size_t bytes_max) const;

    ByteView left_;
};

}  // namespace distkv::base
