// The commands on the bits of strings. A write sets the whole string, as SETRANGE does.
// Bit 0 is the highest bit of the first byte, and bits past the end are 0.

#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/step.h"

namespace distkv::commands {

namespace {

using namespace flag;

// Redis takes offsets up to its own limit for strings. Only writes are held to our limit.
constexpr std::int64_t kBitOffsetMax = (std::int64_t{1} << 32) - 1;
constexpr ByteView kBadBitOffset = "ERR bit offset is not an integer or out of range";

// The string of a command's first key, while it is read and changed.
class Bits {
public:
    static Result<Bits> open(Invocation& call);

    [[nodiscard]] bool get(std::uint64_t offset) const;
    // Makes the string long enough for that bit. Returns kInvalid if no string may be so long.
    Result<void> reach(std::uint64_t offset);
    void set(std::uint64_t offset, bool bit);  // Call reach() first.
    // Writes the string if it has changed. The key keeps its expiry.
    Result<void> store(Invocation& call) &&;

private:
    Bytes bytes_;
    bool changed_ = false;
};

Result<Bits> Bits::open(Invocation& call) {
    Bits bits;
    bits.bytes_ = TRY(string_of(call.keys, call.words[1])).value_or("");
    return bits;
}

bool Bits::get(std::uint64_t offset) const {
    return offset / 8 < bytes_.size() && (bytes_[offset / 8] & (0x80 >> (offset % 8))) != 0;
}

Result<void> Bits::reach(std::uint64_t offset) {
    if (offset / 8 >= base::limits::kValueBytesMax) {
        return refuse(kTooLong);
    }
    if (offset / 8 >= bytes_.size()) {
        bytes_.resize((offset / 8) + 1);
        changed_ = true;
    }
    return {};
}

void Bits::set(std::uint64_t offset, bool bit) {
    if (get(offset) != bit) {
        bytes_[offset / 8] = static_cast<char>(bytes_[offset / 8] ^ (0x80 >> (offset % 8)));
        changed_ = true;
    }
}

Result<void> Bits::store(Invocation& call) && {
    if (changed_) {
        const model::Action set = model::Set{.value = std::move(bytes_),
                                             .lifetime = {.kind = model::Lifetime::Kind::kKeeps}};
        static_cast<void>(TRY(call.keys.act(call.words[1], set)));
        call.keys.notify('$', "setbit", call.words[1]);
    }
    return {};
}

// ---- Single bits

Result<std::uint64_t> offset_in(ByteView word) {
    const std::int64_t offset = integer_in(word).value_or(-1);
    if (offset < 0 || offset > kBitOffsetMax) {
        return refuse(kBadBitOffset);
    }
    return static_cast<std::uint64_t>(offset);
}

Result<void> getbit(Invocation& call) {
    const std::uint64_t offset = TRY(offset_in(call.words[2]));
    call.out.integer(TRY(Bits::open(call)).get(offset) ? 1 : 0);
    return {};
}

Result<void> setbit(Invocation& call) {
    const std::uint64_t offset = TRY(offset_in(call.words[2]));
    if (call.words[3] != "0" && call.words[3] != "1") {
        return refuse("ERR bit is not an integer or out of range");
    }
    Bits bits = TRY(Bits::open(call));
    TRY(bits.reach(offset));
    call.out.integer(bits.get(offset) ? 1 : 0);
    bits.set(offset, call.words[3] == "1");
    return std::move(bits).store(call);
}

// ---- Ranges

// A range as a client writes it: both ends are included, and negative ones count from the end.
struct Range {
    std::int64_t first = 0;
    std::int64_t last = -1;
    std::int64_t unit_bits = 8;
};

Result<std::int64_t> unit_bits_in(ByteView word) {
    if (!says(word, "BIT") && !says(word, "BYTE")) {
        return refuse(kSyntaxError);
    }
    return says(word, "BIT") ? 1 : 8;
}

// The bits in [from, until). They lie in the string, or there are none.
struct Span {
    std::uint64_t from = 0;
    std::uint64_t until = 0;

    // Returns the bits of that byte which lie in the span.
    [[nodiscard]] std::uint8_t within(std::uint64_t at, int byte) const {
        const int front = at == from / 8 ? 0xff >> (from % 8) : 0xff;
        const int back = at == until / 8 ? 0xff00 >> (until % 8) : 0xff;
        return static_cast<std::uint8_t>(byte & front & back);
    }
};

Span span_of(const Range& range, ByteView text) {
    const std::int64_t units = std::ssize(text) * 8 / range.unit_bits;
    const auto counted = [&](std::int64_t at) {
        return at < 0 ? std::max<std::int64_t>(units + at, 0) : at;
    };
    const std::int64_t first = counted(range.first);
    const std::int64_t last = std::min(counted(range.last), units - 1);
    if (first > last) {
        return {};
    }
    return {static_cast<std::uint64_t>(first * range.unit_bits),
            static_cast<std::uint64_t>((last + 1) * range.unit_bits)};
}

Result<Span> span_to_count(wire::RespArguments words, ByteView text) {
    if (words.size() == 1 || words.size() > 3) {
        return refuse(kSyntaxError);
    }
    Range range;
    if (!words.empty()) {
        range = {.first = TRY(integer_in(words[0])), .last = TRY(integer_in(words[1]))};
    }
    if (range.first < 0 && range.first > range.last) {
        return Span{};
    }
    if (words.size() == 3) {
        range.unit_bits = TRY(unit_bits_in(words[2]));
    }
    return span_of(range, text);
}

Result<void> bitcount(Invocation& call) {
    const model::MaybeBytes text = TRY(string_of(call.keys, call.words[1]));
    const Span span = text ? TRY(span_to_count(call.words.subspan(2), *text)) : Span{};
    std::int64_t count = 0;
    for (std::uint64_t at = span.from / 8; at * 8 < span.until; ++at) {
        count += std::popcount(span.within(at, (*text)[at]));
    }
    call.out.integer(count);
    return {};
}

Result<std::int64_t> position_of(bool bit, wire::RespArguments words, ByteView text) {
    if (words.size() > 3) {
        return refuse(kSyntaxError);
    }
    Range range;
    range.first = words.empty() ? 0 : TRY(integer_in(words[0]));
    range.unit_bits = words.size() < 3 ? 8 : TRY(unit_bits_in(words[2]));
    range.last = words.size() < 2 ? -1 : TRY(integer_in(words[1]));
    const Span span = span_of(range, text);
    for (std::uint64_t at = span.from / 8; at * 8 < span.until; ++at) {
        if (const std::uint8_t found = span.within(at, bit ? text[at] : ~text[at]); found != 0) {
            return static_cast<std::int64_t>(at * 8) + std::countl_zero(found);
        }
    }
    // A range without an end continues into the zeros after the string.
    const bool goes_on = !bit && words.size() < 2 && span.until > 0;
    return goes_on ? static_cast<std::int64_t>(span.until) : -1;
}

Result<void> bitpos(Invocation& call) {
    const std::int64_t bit = TRY(integer_in(call.words[2]));
    if (bit != 0 && bit != 1) {
        return refuse("ERR The bit argument must be 1 or 0.");
    }
    const model::MaybeBytes text = TRY(string_of(call.keys, call.words[1]));
    call.out.integer(text ? TRY(position_of(bit == 1, call.words.subspan(3), *text)) : -bit);
    return {};
}

// ---- BITOP

// Shorter strings are padded with zeros.
template <class Operation>
Result<Bytes> combined(Invocation& call, Operation operation) {
    Bytes result = TRY(string_of(call.keys, call.words[3])).value_or("");
    for (const ByteView key : call.words.subspan(4)) {
        Bytes next = TRY(string_of(call.keys, key)).value_or("");
        const std::size_t size = std::max(result.size(), next.size());
        TRY(call.keys.count_read(size - next.size()));
        result.resize(size);
        next.resize(size);
        std::ranges::transform(result, next, result.begin(), operation);
    }
    return result;
}

Result<Bytes> result_of_bitop(Invocation& call) {
    const ByteView name = call.words[1];
    if (says(name, "AND")) {
        return combined(call, std::bit_and<char>());
    }
    if (says(name, "OR")) {
        return combined(call, std::bit_or<char>());
    }
    if (says(name, "XOR")) {
        return combined(call, std::bit_xor<char>());
    }
    if (!says(name, "NOT")) {
        return refuse(kSyntaxError);
    }
    if (call.words.size() > 4) {
        return refuse("ERR BITOP NOT must be called with a single source key.");
    }
    Bytes text = TRY(string_of(call.keys, call.words[3])).value_or("");
    std::ranges::transform(text, text.begin(), std::bit_not<char>());
    return text;
}

Result<void> bitop(Invocation& call) {
    const WholeValue result{.type = crdt::Type::kString, .bytes = TRY(result_of_bitop(call))};
    return store_result(call, call.words[2], result, '$', "set");
}

// ---- BITFIELD and BITFIELD_RO: integers of 1 to 64 bits, anywhere in a string.

__extension__ using Wide = __int128;  // Holds the sum of any two fields.

enum class Verb : std::uint8_t { kGet, kSet, kAdd };
enum class Overflow : std::uint8_t { kWrap, kSaturate, kFail };

struct Field {
    bool is_signed = false;
    std::uint64_t width = 0;
    std::uint64_t offset = 0;

    [[nodiscard]] Wide lowest() const { return is_signed ? -(Wide{1} << (width - 1)) : 0; }
    [[nodiscard]] Wide highest() const { return lowest() + (Wide{1} << width) - 1; }
    [[nodiscard]] Wide wrapped(Wide number) const {
        return lowest() + ((number - lowest()) & ((Wide{1} << width) - 1));
    }
};

struct FieldOperation {
    Verb verb = Verb::kGet;
    Field field;
    std::int64_t number = 0;
    Overflow overflow = Overflow::kWrap;
};

// ---- The words

// Reads "u8" and "100"; or "u8" and "#2", the third field of that width.
Result<Field> parse_field(ByteView type, ByteView place) {
    const bool is_signed = type.starts_with('i');
    const std::int64_t width =
        is_signed || type.starts_with('u') ? integer_in(type.substr(1)).value_or(0) : 0;
    if (width < 1 || width > (is_signed ? 64 : 63)) {
        return refuse(
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported "
            "but i64 is.");
    }
    const bool counts_fields = place.starts_with('#');
    const Wide offset = Wide{integer_in(place.substr(counts_fields ? 1 : 0)).value_or(-1)} *
                        (counts_fields ? width : 1);
    if (offset < 0 || offset > kBitOffsetMax) {
        return refuse(kBadBitOffset);
    }
    return Field{is_signed, static_cast<std::uint64_t>(width), static_cast<std::uint64_t>(offset)};
}

Result<std::vector<FieldOperation>> operations_in(wire::RespArguments words) {
    std::vector<FieldOperation> operations;
    Overflow overflow = Overflow::kWrap;
    while (!words.empty()) {
        if (says(words[0], "OVERFLOW") && words.size() >= 2) {
            overflow = TRY(choice_in<Overflow>(words[1], {"WRAP", "SAT", "FAIL"},
                                               "ERR Invalid OVERFLOW type specified"));
            words = words.subspan(2);
        } else if (says(words[0], "GET") && words.size() >= 3) {
            operations.push_back({.field = TRY(parse_field(words[1], words[2]))});
            words = words.subspan(3);
        } else if ((says(words[0], "SET") || says(words[0], "INCRBY")) && words.size() >= 4) {
            operations.push_back({.verb = says(words[0], "SET") ? Verb::kSet : Verb::kAdd,
                                  .field = TRY(parse_field(words[1], words[2])),
                                  .number = TRY(integer_in(words[3])),
                                  .overflow = overflow});
            words = words.subspan(4);
        } else {
            return refuse(kSyntaxError);
        }
    }
    return operations;
}

// ---- The numbers

Wide number_in(const Bits& bits, const Field& field) {
    Wide number = 0;
    for (std::uint64_t i = 0; i < field.width; ++i) {
        number = (number * 2) + (bits.get(field.offset + i) ? 1 : 0);
    }
    return field.wrapped(number);
}

// Returns what a writing operation makes of the field; nullopt if it fails.
std::optional<Wide> number_after(const FieldOperation& operation, Wide before) {
    const Field& field = operation.field;
    Wide number = operation.number;
    if (operation.verb == Verb::kAdd) {
        number += before;
    } else if (!field.is_signed) {  // Redis takes a negative number for a very large one.
        number = static_cast<std::uint64_t>(operation.number);
    }
    if (operation.overflow == Overflow::kSaturate) {
        return std::clamp(number, field.lowest(), field.highest());
    }
    if (operation.overflow == Overflow::kFail && field.wrapped(number) != number) {
        return std::nullopt;
    }
    return field.wrapped(number);
}

// Returns the answer of the operation.
std::optional<Wide> carry_out(const FieldOperation& operation, Bits& bits) {
    const Field& field = operation.field;
    const Wide before = number_in(bits, field);
    if (operation.verb == Verb::kGet) {
        return before;
    }
    const std::optional<Wide> after = number_after(operation, before);
    for (std::uint64_t i = 0; after && i < field.width; ++i) {
        bits.set(field.offset + i, ((*after >> (field.width - 1 - i)) & 1) != 0);
    }
    return after && operation.verb == Verb::kSet ? before : after;
}

Result<void> bitfield(Invocation& call) {
    const std::vector<FieldOperation> operations = TRY(operations_in(call.words.subspan(2)));
    const auto writes = [](const FieldOperation& each) { return each.verb != Verb::kGet; };
    if (says(call.words[0], "BITFIELD_RO") && std::ranges::any_of(operations, writes)) {
        return refuse("ERR BITFIELD_RO only supports the GET subcommand");
    }
    Bits bits = TRY(Bits::open(call));
    call.out.array(operations.size());
    for (const FieldOperation& operation : operations) {
        if (writes(operation)) {
            TRY(bits.reach(operation.field.offset + operation.field.width - 1));
        }
        if (const std::optional<Wide> answer = carry_out(operation, bits)) {
            call.out.integer(static_cast<std::int64_t>(*answer));
        } else {
            call.out.null();
        }
    }
    return std::move(bits).store(call);
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kBitCommands = {
    {"bitcount", -2, kReadonly, kOneKey, "bitmap", "2.6.0",
     "Counts the bits of a string that are set.", bitcount},
    {"bitfield", -2, kWrite | kDenyOom, kOneKey, "bitmap", "3.2.0",
     "Reads, sets and adds to integers of any width in a string.", bitfield},
    {"bitfield_ro", -2, kReadonly | kFast, kOneKey, "bitmap", "6.0.0",
     "The same as BITFIELD, with GET only.", bitfield},
    {"bitop", -4, kWrite | kDenyOom, {.first = 2, .last = -1, .step = 1}, "bitmap", "2.6.0",
     "Stores the AND, OR, XOR or NOT of strings.", bitop},
    {"bitpos", -3, kReadonly, kOneKey, "bitmap", "2.8.7",
     "Finds the first set or clear bit of a string.", bitpos},
    {"getbit", 3, kReadonly | kFast, kOneKey, "bitmap", "2.2.0",
     "Returns one bit of a string.", getbit},
    {"setbit", 4, kWrite | kDenyOom, kOneKey, "bitmap", "2.2.0",
     "Sets one bit of a string; returns the previous bit.", setbit},
};
// clang-format on

}  // namespace distkv::commands
