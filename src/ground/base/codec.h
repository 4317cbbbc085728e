// The binary encoding of everything on disk and between peers. Integers are little-endian and of
// fixed width, or varints (7 bits a byte, low bits first, shortest form only, so that equal values
// have equal bytes); byte strings carry a varint length. Every encoded struct starts with a version
// byte and has a golden-bytes test. From release 1.0 on, what was written must stay readable.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "base/bytes.h"
#include "base/result.h"

namespace distkv::base {

static_assert(std::endian::native == std::endian::little, "the codec copies little-endian words");

inline constexpr std::uint8_t kVarintHasMore = 0x80;

class Encoder {
public:
    Encoder() = default;
    explicit Encoder(std::size_t expected_bytes) { out_.reserve(expected_bytes); }

    template <std::unsigned_integral T>
    void fixed(T value) {
        out_.append(reinterpret_cast<const char*>(&value), sizeof value);
    }
    void varint(std::uint64_t value) {
        value < kVarintHasMore ? out_.push_back(static_cast<char>(value)) : long_varint(value);
    }
    void signed_varint(std::int64_t value);  // zigzag: small magnitudes are short.
    void bytes(ByteView value);
    void raw(ByteView value) { out_.append(value); }

    // Like bytes() for the output of `write`, which writes into this encoder: no second buffer.
    void nested(std::invocable auto write) {
        const std::size_t at = out_.size();
        out_.push_back('\0');
        write();
        put_length(at);
    }

    // Empties the encoder. Keeps its buffer, unless that has grown large.
    void clear();

    [[nodiscard]] const Bytes& view() const { return out_; }
    [[nodiscard]] Bytes take() && { return std::move(out_); }

private:
    void long_varint(std::uint64_t value);
    void put_length(std::size_t at);

    Bytes out_;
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
        if (left_.empty() || static_cast<std::uint8_t>(left_[0]) >= kVarintHasMore) {
            return long_varint();
        }
        return static_cast<std::uint64_t>(take(1)[0]);
    }
    Result<std::int64_t> signed_varint();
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
