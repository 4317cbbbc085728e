#include "commands/keys/dump.h"

#include "base/crc32c.h"
#include "commands/words.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {

using crdt::Type;
using namespace base::limits;

namespace {

constexpr ByteView kMagic = "DKV";
constexpr std::uint8_t kVersion = 1;
constexpr std::uint8_t kHashWithLifetimes = 128 + static_cast<std::uint8_t>(Type::kMap);
constexpr std::size_t kChecksumBytes = 4;
constexpr ByteView kBadData = "ERR Bad data format";

bool has_values(Type type) {
    return type != Type::kAddWinsSet && type != Type::kSortedSet;
}

bool any_expires(const std::vector<Item>& items) {
    return std::ranges::any_of(items, [](const Item& item) { return item.expires_ms != 0; });
}

// Redis ends a payload with the version of its format in two bytes, and a checksum in eight.
bool looks_like_redis(ByteView payload) {
    constexpr std::size_t kFooterBytes = 10;
    constexpr char kVersionMax = 20;  // Redis 7.0 has 10.
    if (payload.size() <= kFooterBytes || payload.starts_with(kMagic)) {
        return false;
    }
    const ByteView footer = payload.substr(payload.size() - kFooterBytes);
    return footer[0] > 0 && footer[0] <= kVersionMax && footer[1] == 0;
}

// Returns what stands between the version and the checksum.
Result<ByteView> content_of(ByteView payload) {
    constexpr std::size_t kFrontBytes = kMagic.size() + 1;
    if (looks_like_redis(payload)) {
        return refuse("ERR this payload is from Redis; RESTORE accepts only DistKV dumps");
    }
    if (payload.size() >= kFrontBytes + kChecksumBytes && payload.starts_with(kMagic) &&
        payload[kMagic.size()] == kVersion) {
        const ByteView summed = payload.substr(0, payload.size() - kChecksumBytes);
        base::Decoder checksum(payload.substr(summed.size()));
        if (TRY(checksum.fixed<std::uint32_t>()) == base::crc32c(summed)) {
            return summed.substr(kFrontBytes);
        }
    }
    return refuse("ERR DUMP payload version or checksum are wrong");
}

Result<std::vector<Item>> decode_items(base::Decoder& in, Type type, bool has_lifetimes) {
    std::vector<Item> items;
    std::set<ByteView> elements;
    do {
        if (items.size() == kElementsWalkedMax) {
            return refuse(kBadData);
        }
        Item& item = items.emplace_back();
        if (type != Type::kList) {
            const ByteView element = TRY(in.bytes(kElementBytesMax));
            if (!elements.insert(element).second) {
                return refuse(kBadData);
            }
            item.element = element;
        }
        if (has_values(type)) {
            item.value = TRY(in.bytes(kValueBytesMax - kElementBytesMax));
        } else if (type == Type::kSortedSet) {
            item.score = std::bit_cast<double>(TRY(in.fixed<std::uint64_t>()));
        }
        item.expires_ms = has_lifetimes ? TRY(in.varint()) : 0;
        if (std::isnan(item.score) || item.expires_ms > kFieldExpiryMsMax) {
            return refuse(kBadData);
        }
    } while (!in.rest().empty());
    if (has_lifetimes != any_expires(items)) {
        return refuse(kBadData);
    }
    return items;
}

Result<WholeValue> decode_content(ByteView content) {
    base::Decoder in(content);
    const std::uint8_t form = TRY(in.fixed<std::uint8_t>());
    WholeValue value{.type = form == kHashWithLifetimes ? Type::kMap : static_cast<Type>(form)};
    if (is_collection(value.type)) {
        value.items = TRY(decode_items(in, value.type, form == kHashWithLifetimes));
    } else if (value.type == Type::kHyperLogLog) {
        value.bytes = TRY(crdt::Sketch::decode(in.rest())).encode();
    } else if (value.type == Type::kString && in.rest().size() <= kValueBytesMax) {
        value.bytes = in.rest();
    } else {
        return refuse(kBadData);
    }
    return value;
}

}  // namespace

Bytes encode_dump(const WholeValue& value) {
    base::Encoder out;
    out.raw(kMagic);
    out.fixed(kVersion);
    const bool has_lifetimes = any_expires(value.items);
    out.fixed(has_lifetimes ? kHashWithLifetimes : static_cast<std::uint8_t>(value.type));
    out.raw(value.bytes);
    for (const Item& item : value.items) {
        if (value.type != Type::kList) {
            out.bytes(item.element);
        }
        if (has_values(value.type)) {
            out.bytes(item.value);
        } else if (value.type == Type::kSortedSet) {
            out.fixed(std::bit_cast<std::uint64_t>(item.score));
        }
        if (has_lifetimes) {
            out.varint(item.expires_ms);
        }
    }
    out.fixed(base::crc32c(out.view()));
    return std::move(out).take();
}

Result<WholeValue> decode_dump(ByteView payload) {
    Result<WholeValue> value = decode_content(TRY(content_of(payload)));
    if (!value) {
        return refuse(kBadData);
    }
    return value;
}

}  // namespace distkv::commands
