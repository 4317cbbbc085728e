#include "migrate/rdb/packed.h"

#include "migrate/rdb/input.h"

namespace distkv::migrate {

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

// Its size follows, seven bits in a byte. Some versions spend one more byte on 2^14 - 1 and
// 2^21 - 1, so the bytes are read until they give that size.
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
    switch (first) {
        case 0xfe:
            return packed_integer(in, 1);
        case 0xc0:
            return packed_integer(in, 2);
        case 0xf0:
            return packed_integer(in, 3);
        case 0xd0:
            return packed_integer(in, 4);
        case 0xe0:
            return packed_integer(in, 8);
        default:
            return damaged_rdb("an item of a ziplist has no known form");
    }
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
