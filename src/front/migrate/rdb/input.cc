#include "migrate/rdb/input.h"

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

namespace {

// Redis packs some hundred items, unless it is told otherwise.
constexpr std::size_t kPackedItemsMax = std::size_t{1} << 18;
constexpr ByteView kPackedEnd = "\xff";

Result<Bytes> packed_integer(RdbInput& in, std::uint64_t bytes) {
    return std::to_string(TRY(in.signed_little(static_cast<unsigned>(bytes))));
}

Result<Bytes> listpack_value(RdbInput& in) {
    const std::uint64_t first = TRY(in.big(1));
    if (first < 0x80) {
        return std::to_string(first);
    }
    if (first < 0xc0) {
        return Bytes(TRY(in.take(first & 63U)));
    }
    if (first < 0xe0) {  // Thirteen bits with a sign.
        const auto number = static_cast<int>(((first & 31U) << 8U) | TRY(in.big(1)));
        return std::to_string(number < 4096 ? number : number - 8192);
    }
    if (first <= 0xf0) {
        const std::uint64_t size =
            first == 0xf0 ? TRY(in.little(4)) : ((first & 15U) << 8U) | TRY(in.big(1));
        return Bytes(TRY(in.take(size)));
    }
    return first <= 0xf4 ? packed_integer(in, first == 0xf4 ? 8 : 1 + (first & 3U))
                         : damaged_rdb("an item of a listpack has no known form");
}

// An item is followed by its own size, seven bits to a byte. Some versions of Redis spend one more
// byte on the sizes 2^14 - 1 and 2^21 - 1, so the bytes are read until they give the expected size.
Result<Bytes> listpack_item(RdbInput& in) {
    const std::size_t before = in.rest().size();
    Bytes value = TRY(listpack_value(in));
    const std::uint64_t size = before - in.rest().size();
    std::uint64_t said = 0;
    for (int bytes = 0; bytes < 5 && said < size; ++bytes) {
        said = (said << 7U) | (TRY(in.big(1)) & 127U);
    }
    if (said != size) {
        return damaged_rdb("an item of a listpack has the wrong size");
    }
    return value;
}

// One byte, or 254 and four more.
Result<std::uint64_t> short_or_long(RdbInput& in) {
    const std::uint64_t first = TRY(in.big(1));
    return first < 254 ? first : in.little(4);
}

Result<Bytes> ziplist_item(RdbInput& in) {
    static_cast<void>(TRY(short_or_long(in)));  // The size of the item before.
    const std::uint64_t first = TRY(RdbInput(in).big(1));
    if (first <= 0x80) {
        return Bytes(TRY(in.take(TRY(in.length()))));
    }
    static_cast<void>(TRY(in.take(1)));
    if (first > 0xf0 && first < 0xfe) {
        return std::to_string(first - 0xf1);
    }
    // These begin integers of 1, 2, 3, 4 and 8 bytes.
    const std::size_t at = ByteView("\xfe\xc0\xf0\xd0\xe0").find(static_cast<char>(first));
    if (at == ByteView::npos) {
        return damaged_rdb("an item of a ziplist has no known form");
    }
    return packed_integer(in, at < 4 ? at + 1 : 8);
}

// Unused bytes may follow a value.
Result<Bytes> zipmap_item(RdbInput& in, bool is_value) {
    const std::uint64_t size = TRY(short_or_long(in));
    const std::uint64_t unused = is_value ? TRY(in.big(1)) : 0;
    return Bytes(TRY(in.take(size + unused)).substr(0, size));
}

// `count` is unset if the header does not know it.
Result<std::vector<Bytes>> items_until(ByteView end, RdbInput& in,
                                       std::optional<std::uint64_t> count, auto item) {
    std::vector<Bytes> items;
    while (in.rest() != end) {
        if (items.size() == kPackedItemsMax) {
            return fail(Errc::kInvalid,
                        "it has over 262,144 items in one compact string; lower the "
                        "source's settings like hash-max-listpack-entries, and restart it");
        }
        items.push_back(TRY(item(items.size())));
    }
    if (count.value_or(items.size()) != items.size()) {
        return damaged_rdb("a compact collection has the wrong count");
    }
    return items;
}

Result<std::vector<Bytes>> items_after_header(Packing packing, RdbInput in) {
    if (packing == Packing::kZipmap) {
        static_cast<void>(TRY(in.take(1)));
        return items_until(kPackedEnd, in, {},
                           [&in](std::size_t at) { return zipmap_item(in, at % 2 == 1); });
    }
    if (packing == Packing::kIntset) {
        const auto width = TRY(in.little(4));
        if (width != 2 && width != 4 && width != 8) {
            return damaged_rdb("an intset has no known width");
        }
        return items_until("", in, TRY(in.little(4)),
                           [&](std::size_t) { return packed_integer(in, width); });
    }
    const bool is_ziplist = packing == Packing::kZiplist;
    static_cast<void>(TRY(in.take(is_ziplist ? 8 : 4)));
    const std::uint64_t count = TRY(in.little(2));
    return items_until(
        kPackedEnd, in, count < UINT16_MAX ? std::optional(count) : std::nullopt,
        [&](std::size_t) { return is_ziplist ? ziplist_item(in) : listpack_item(in); });
}

}  // namespace

Result<std::vector<Bytes>> unpack_items(Packing packing, ByteView bytes) {
    Result<std::vector<Bytes>> items = items_after_header(packing, RdbInput(bytes));
    if (!items && items.error().code == Errc::kRetry) {
        return damaged_rdb("a compact collection ends too early");
    }
    return items;
}

}  // namespace distkv::migrate
