#include "storage/version_key.h"

#include <concepts>

namespace distkv::storage {

using base::Encoder;
using crdt::Field;
using crdt::Tag;
using model::KeyName;
using model::Origin;

namespace {

constexpr std::uint8_t kVersionFollows = 2;

constexpr std::size_t kRestOfNameBytes = 48;  // Room for all but the key and the element.

template <std::unsigned_integral T>
void put_big_endian(Encoder& out, T value) {
    out.fixed(std::byteswap(value));
}

void put_escaped(Encoder& out, ByteView bytes) {
    const std::size_t zero = std::min(bytes.find('\0'), bytes.size());
    out.raw(bytes.substr(0, zero));
    for (const char byte : bytes.substr(zero)) {
        byte == '\0' ? out.raw({"\0\xff", 2}) : out.fixed(static_cast<std::uint8_t>(byte));
    }
    out.fixed(std::uint16_t{0});
}

void put_element_suffix(Tag tag, ByteView element, Encoder& into) {
    into.fixed(std::to_underlying(tag));
    if (crdt::has_element(tag)) {
        put_escaped(into, element);
    }
}

Encoder begin_name(const KeyName& name, ByteView element = {}) {
    Encoder out(name.key.size() + element.size() + kRestOfNameBytes);
    put_key_prefix(name.space, name.slot, name.key, out);
    return out;
}

// Returns the prefix, followed by the numbers.
Bytes with_numbers(ByteView prefix, std::unsigned_integral auto... numbers) {
    Encoder out;
    out.raw(prefix);
    (put_big_endian(out, numbers), ...);
    return std::move(out).take();
}

void put_origin(Encoder& out, const Origin& origin, std::uint8_t flip) {
    const auto mask = static_cast<std::uint32_t>(flip) * 0x01010101U;
    put_big_endian(out, static_cast<std::uint16_t>(origin.region.value ^ mask));
    put_big_endian(out, static_cast<std::uint32_t>(origin.incarnation ^ mask));
}

void put_field(Encoder& out, const Field& field) {
    put_element_suffix(field.tag, field.element, out);
    if (!crdt::is_shared(field.tag)) {
        put_origin(out, field.owner, 0);
    }
}

// Reads what the functions above wrote.
class Reader {
public:
    explicit Reader(ByteView bytes) : left_(bytes) {}

    template <std::unsigned_integral T>
    Result<T> big_endian() {
        if (left_.size() < sizeof(T)) {
            return bad();
        }
        T value = 0;
        for (std::size_t i = 0; i < sizeof(T); ++i) {
            value = static_cast<T>(value << 8U | static_cast<std::uint8_t>(left_[i]));
        }
        left_.remove_prefix(sizeof(T));
        return value;
    }

    Result<Bytes> escaped() {
        Bytes out;
        for (;;) {
            const std::size_t zero = left_.find('\0');
            if (zero == ByteView::npos || zero + 1 == left_.size()) {
                return bad();
            }
            out.append(left_.substr(0, zero));
            const char next = left_[zero + 1];
            left_.remove_prefix(zero + 2);
            if (next == '\0') {
                return out;
            }
            if (next != '\xff') {
                return bad();
            }
            out += '\0';
        }
    }

    Result<void> skip_escaped() {
        for (;;) {
            const std::size_t zero = left_.find('\0');
            if (zero == ByteView::npos || zero + 1 == left_.size()) {
                return bad();
            }
            const char next = left_[zero + 1];
            left_.remove_prefix(zero + 2);
            if (next == '\0') {
                return {};
            }
        }
    }

    Result<Origin> origin(std::uint8_t flip) {
        const auto mask = static_cast<std::uint32_t>(flip) * 0x01010101U;
        const auto region = static_cast<std::uint16_t>(TRY(big_endian<std::uint16_t>()) ^ mask);
        const std::uint32_t incarnation = TRY(big_endian<std::uint32_t>()) ^ mask;
        return Origin{{region}, incarnation};
    }

    Result<Tag> tag() {
        const auto tag = static_cast<Tag>(TRY(big_endian<std::uint8_t>()));
        return crdt::is_known(tag) ? Result<Tag>(tag) : bad();
    }

    [[nodiscard]] std::size_t left() const { return left_.size(); }

    static std::unexpected<Error> bad() {
        return fail(Errc::kCorrupt, "a key in the store is not a version");
    }

private:
    ByteView left_;
};

bool has_element_at(ByteView row, std::size_t tag) {
    return tag < row.size() && crdt::has_element(static_cast<crdt::Tag>(row[tag]));
}

}  // namespace

Bytes space_prefix(model::SpaceId space) {
    CHECK(space.value >= 1 && space.value <= model::kSpaceIdMax);
    return with_numbers({}, static_cast<std::uint32_t>(space.value));
}

Bytes slot_prefix(model::SpaceId space, SlotId slot) {
    return with_numbers(space_prefix(space), static_cast<std::uint16_t>(slot.value));
}

SlotId slot_of(ByteView bytes) {
    const auto at = [&](std::size_t i) { return static_cast<std::uint8_t>(bytes[i]); };
    return {static_cast<std::uint64_t>(at(4) << 8 | at(5))};
}

Bytes key_prefix(const KeyName& name) {
    return begin_name(name).take();
}

void put_key_prefix(model::SpaceId space, SlotId slot, ByteView key, Encoder& into) {
    CHECK(space.value >= 1 && space.value <= model::kSpaceIdMax);
    put_big_endian(into, static_cast<std::uint32_t>(space.value));
    put_big_endian(into, static_cast<std::uint16_t>(slot.value));
    put_escaped(into, key);
}

Bytes tag_prefix(const KeyName& name, Tag tag) {
    Bytes out = key_prefix(name);
    out += static_cast<char>(tag);
    return out;
}

Bytes element_prefix(const KeyName& name, Tag tag, ByteView element) {
    Encoder out = begin_name(name, element);
    put_element_suffix(tag, element, out);
    return std::move(out).take();
}

Bytes version_key(const KeyName& name, const Field& field, const model::Dot& dot) {
    Encoder out = begin_name(name, field.element);
    put_version_suffix(field, dot, out);
    return std::move(out).take();
}

void put_version_suffix(const Field& field, const model::Dot& dot, Encoder& into) {
    put_field(into, field);
    into.fixed(kVersionFollows);
    put_big_endian(into, ~dot.hlc.word);
    if (crdt::is_shared(field.tag)) {
        put_origin(into, dot.origin, 0xff);
    } else {
        CHECK(dot.origin == field.owner, "a version of another origin than its field's owner");
    }
}

Bytes summary_key(const KeyName& name) {
    return tag_prefix(name, Tag::kSummary);
}

Result<VersionKey> decode_version_key(ByteView bytes) {
    Reader in(bytes);
    VersionKey key;
    key.name.space.value = TRY(in.big_endian<std::uint32_t>());
    key.name.slot.value = TRY(in.big_endian<std::uint16_t>());
    key.name.key = TRY(in.escaped());
    key.field.tag = TRY(in.tag());
    if (key.name.space.value == 0 || key.name.slot.value >= model::kSlots) {
        return Reader::bad();
    }
    if (key.is_summary()) {
        return in.left() == 0 ? Result<VersionKey>(std::move(key)) : Reader::bad();
    }
    if (crdt::has_element(key.field.tag)) {
        key.field.element = TRY(in.escaped());
    }
    if (!crdt::is_shared(key.field.tag)) {
        key.field.owner = TRY(in.origin(0));
    }
    if (TRY(in.big_endian<std::uint8_t>()) != kVersionFollows) {
        return Reader::bad();
    }
    key.dot.hlc.word = ~TRY(in.big_endian<std::uint64_t>());
    key.dot.origin = crdt::is_shared(key.field.tag) ? TRY(in.origin(0xff)) : key.field.owner;
    return in.left() == 0 ? Result<VersionKey>(std::move(key)) : Reader::bad();
}

Result<model::Dot> decode_register_suffix(ByteView suffix) {
    Reader in(suffix);
    const bool is_version = TRY(in.big_endian<std::uint8_t>()) == kVersionFollows;
    model::Dot dot;
    dot.hlc.word = ~TRY(in.big_endian<std::uint64_t>());
    dot.origin = TRY(in.origin(0xff));
    if (!is_version || in.left() != 0) {
        return Reader::bad();
    }
    return dot;
}

Result<Extents> extents_of(ByteView bytes) {
    Reader in(bytes);
    static_cast<void>(TRY(in.big_endian<std::uint32_t>()));
    static_cast<void>(TRY(in.big_endian<std::uint16_t>()));
    TRY(in.skip_escaped());
    Extents extents{.key = bytes.size() - in.left()};
    const Tag tag = TRY(in.tag());
    if (tag != Tag::kSummary && crdt::has_element(tag)) {
        TRY(in.skip_escaped());
    }
    if (tag != Tag::kSummary && !crdt::is_shared(tag)) {
        static_cast<void>(TRY(in.origin(0)));
    }
    extents.field = bytes.size() - in.left();
    return extents;
}

std::optional<std::size_t> key_extent(ByteView bytes) {
    constexpr std::size_t kSlotBytes = 6;
    if (bytes.size() < kSlotBytes || bytes.starts_with(ByteView("\0\0\0\0", 4))) {
        return std::nullopt;
    }
    std::size_t zero = bytes.find('\0', kSlotBytes);
    while (zero != ByteView::npos && zero + 1 < bytes.size() && bytes[zero + 1] == '\xff') {
        zero = bytes.find('\0', zero + 2);
    }
    const bool ends = zero != ByteView::npos && zero + 1 < bytes.size() && bytes[zero + 1] == '\0';
    return ends ? std::optional(zero + 2) : std::nullopt;
}

Bytes versions_from(ByteView field_prefix, Hlc stamp) {
    return with_numbers(field_prefix, kVersionFollows, ~stamp.word);
}

Bytes behind(Bytes prefix) {
    while (!prefix.empty() && prefix.back() == '\xff') {
        prefix.pop_back();
    }
    CHECK(!prefix.empty(), "there is something behind every prefix that is not all ff");
    prefix.back() = static_cast<char>(static_cast<std::uint8_t>(prefix.back()) + 1);
    return prefix;
}

Range everything_below(Bytes prefix) {
    Range range{.from = std::move(prefix)};
    range.until = behind(range.from);
    return range;
}

Range slots(model::SpaceId space, model::SlotRange range) {
    CHECK(range.from <= range.until && range.until.value <= model::kSlots);
    return {slot_prefix(space, range.from), slot_prefix(space, range.until)};
}

namespace {

Bytes own_key(std::uint8_t kind, std::uint64_t id) {
    return with_numbers({}, std::uint32_t{0}, kind, id);
}

using TwoStamps = std::pair<Hlc, Hlc>;

Bytes stamped_key(std::uint8_t kind, GroupId group, TwoStamps stamps) {
    return with_numbers(own_key(kind, group.value), stamps.first.word, stamps.second.word);
}

Result<TwoStamps> stamps_of(char kind, ByteView key) {
    constexpr std::size_t kGroupBytes = 4 + 1 + 8;
    if (key.size() != kGroupBytes + 16 || key[4] != kind) {
        return Reader::bad();
    }
    Reader in(key.substr(kGroupBytes));
    const Hlc first{TRY(in.big_endian<std::uint64_t>())};
    return TwoStamps{first, {TRY(in.big_endian<std::uint64_t>())}};
}

}  // namespace

Bytes threshold_key(GroupId group) {
    return own_key(2, group.value);
}

Bytes partition_key(GroupId group) {
    return own_key(3, group.value);
}

Bytes past_key(GroupId group, Hlc last, Hlc first) {
    return stamped_key(4, group, {last, first});
}

Range past_rows(GroupId group) {
    return everything_below(own_key(4, group.value));
}

Result<Hlc> last_of_past_key(ByteView key) {
    return TRY(stamps_of(4, key)).first;
}

Bytes journal_key(GroupId group, JournalPlace place) {
    return stamped_key(5, group, {place.at, place.finished_at});
}

Range journal_rows(GroupId group) {
    return everything_below(own_key(5, group.value));
}

Result<JournalPlace> place_of_journal_key(ByteView key) {
    const TwoStamps stamps = TRY(stamps_of(5, key));
    return JournalPlace{stamps.first, stamps.second};
}

// ---- Parts

ByteView part_of(ByteView row) {
    return part_of(row, key_extent(row).value_or(0));
}

ByteView part_of(ByteView row, std::size_t key) {
    if (key == 0 || !has_element_at(row, key)) {
        return row.substr(0, key);
    }
    // Within an element, ff follows each zero. An element with one zero tends to have many.
    for (std::size_t at = std::min(row.find('\0', key + 1), row.size()); at + 1 < row.size();
         ++at) {
        if ((row[at] | row[at + 1]) == 0) {
            return row.substr(0, at + 2);
        }
    }
    return {};
}

bool is_of_one_part(ByteView from, ByteView until) {
    const ByteView part = part_of(from);
    if (part.empty()) {
        return false;
    }
    if (key_extent(part) != part.size()) {
        return ends_with_prefix(part, until);
    }
    // The elements of a key have the same prefix as its core, and sort after it.
    constexpr char kBehindCore = static_cast<char>(crdt::Tag::kRegister) + 1;
    return until.starts_with(part) && until.substr(part.size()) <= ByteView(&kBehindCore, 1);
}

bool ends_with_prefix(ByteView prefix, ByteView until) {
    return until.starts_with(prefix) || (until.size() == prefix.size() && until.back() == '\1' &&
                                         until.starts_with(prefix.substr(0, prefix.size() - 1)));
}

// ---- The threshold

constexpr auto kThresholdFields = [](auto& f, auto& collected) {
    f.version(1);
    f(collected);
};

Bytes encode_threshold(const model::VersionVector& collected) {
    return base::to_bytes(collected, kThresholdFields);
}

Result<model::VersionVector> decode_threshold(ByteView bytes) {
    return base::from_bytes<model::VersionVector>(bytes, {}, kThresholdFields);
}

}  // namespace distkv::storage
