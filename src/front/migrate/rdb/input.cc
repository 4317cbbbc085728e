#include "migrate/rdb/input.h"

#include <bit>

namespace distkv::migrate {

namespace {

constexpr auto kCrc64OfByte = [] {
    std::array<std::uint64_t, 256> table{};
    for (std::uint64_t byte = 0; byte < table.size(); ++byte) {
        table[byte] = byte;
        for (int bit = 0; bit < 8; ++bit) {
            table[byte] = (table[byte] >> 1U) ^ ((table[byte] & 1U) * 0x95ac9329ac4bc9b5);
        }
    }
    return table;
}();

// A control byte below 32 counts the plain bytes that follow. Any other one repeats earlier output.
Result<Bytes> unpack_runs(RdbInput in, std::size_t size) {
    Bytes out;
    out.reserve(size);
    while (!in.rest().empty() && out.size() <= size) {
        const std::uint64_t control = TRY(in.little(1));
        if (control < 32) {
            out += TRY(in.take(control + 1));
            continue;
        }
        const std::uint64_t count = 2 + (control >> 5U) + (control >= 0xe0 ? TRY(in.little(1)) : 0);
        const std::uint64_t back = 1 + ((control & 31U) << 8U) + TRY(in.little(1));
        if (back > out.size()) {
            return damaged_rdb("it repeats what is not there");
        }
        for (std::uint64_t i = 0; i < count; ++i) {
            out.push_back(out[out.size() - back]);
        }
    }
    return out;
}

Result<std::size_t> string_size(std::uint64_t size) {
    if (size > kRdbStringBytesMax) {
        return fail(Errc::kInvalid, "it has a value of {} bytes, and DistKV holds 16 MiB", size);
    }
    return size;
}

}  // namespace

std::uint64_t crc64(std::uint64_t crc, ByteView bytes) {
    for (const char byte : bytes) {
        crc = kCrc64OfByte[(crc ^ static_cast<std::uint8_t>(byte)) & 255U] ^ (crc >> 8U);
    }
    return crc;
}

Result<Bytes> unpack_lzf(ByteView packed, std::size_t size) {
    Result<Bytes> out = unpack_runs(RdbInput(packed), size);
    if (!out || out->size() != size) {
        return damaged_rdb("a compressed string does not unpack");
    }
    return out;
}

std::unexpected<Error> damaged_rdb(std::string_view what) {
    return fail(Errc::kCorrupt, "the RDB is damaged: " + std::string(what));
}

// The id of a module begins with its name: nine letters of six bits.
std::unexpected<Error> needs_module(std::uint64_t id) {
    constexpr ByteView kLetters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    std::string name;
    for (int shift = 58; shift >= 10; shift -= 6) {
        name += kLetters[(id >> shift) & 63U];
    }
    return fail(Errc::kInvalid, "it has data of the module '{}', and DistKV has no modules", name);
}

Result<ByteView> RdbInput::take(std::uint64_t bytes) {
    if (bytes > rest_.size()) {
        return fail(Errc::kRetry, "");
    }
    const ByteView taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
}

Result<std::uint64_t> RdbInput::little(unsigned bytes) {
    return std::byteswap(TRY(big(bytes))) >> (64 - (8 * bytes));
}

Result<std::int64_t> RdbInput::signed_little(unsigned bytes) {
    return static_cast<std::int64_t>(std::byteswap(TRY(big(bytes)))) >> (64 - (8 * bytes));
}

Result<std::uint64_t> RdbInput::big(unsigned bytes) {
    std::uint64_t number = 0;
    for (const char byte : TRY(take(bytes))) {
        number = (number << 8U) | static_cast<std::uint8_t>(byte);
    }
    return number;
}

Result<std::uint64_t> RdbInput::length() {
    const std::uint64_t first = TRY(big(1));
    if (first < 0x80) {
        return first < 0x40 ? first : ((first & 63U) << 8U) | TRY(big(1));
    }
    return first <= 0x81 ? big(first == 0x80 ? 4 : 8) : damaged_rdb("a length has no known form");
}

// 0xc0 to 0xc2 begin an integer of 1, 2 or 4 bytes, and 0xc3 a compressed string.
Result<Bytes> RdbInput::string() {
    const std::uint64_t first = TRY(RdbInput(rest_).big(1));
    if (first < 0xc0 || first > 0xc3) {
        return Bytes(TRY(take(TRY(string_size(TRY(length()))))));
    }
    rest_.remove_prefix(1);
    if (first < 0xc3) {
        return std::to_string(TRY(signed_little(1U << (first & 3U))));
    }
    const std::size_t packed = TRY(string_size(TRY(length())));
    const std::size_t size = TRY(string_size(TRY(length())));
    return unpack_lzf(TRY(take(packed)), size);
}

}  // namespace distkv::migrate
