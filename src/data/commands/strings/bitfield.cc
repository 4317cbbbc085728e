// BITFIELD and BITFIELD_RO: integers of 1 to 64 bits, anywhere in a string.
#include "commands/strings/bits.h"
#include "commands/words.h"

namespace distkv::commands {

namespace {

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

Result<Overflow> overflow_in(ByteView word) {
    if (says(word, "WRAP")) {
        return Overflow::kWrap;
    }
    if (says(word, "SAT")) {
        return Overflow::kSaturate;
    }
    if (says(word, "FAIL")) {
        return Overflow::kFail;
    }
    return refuse("ERR Invalid OVERFLOW type specified");
}

Result<std::vector<FieldOperation>> operations_in(wire::RespArguments words) {
    std::vector<FieldOperation> operations;
    Overflow overflow = Overflow::kWrap;
    while (!words.empty()) {
        if (says(words[0], "OVERFLOW") && words.size() >= 2) {
            overflow = TRY(overflow_in(words[1]));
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

}  // namespace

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

}  // namespace distkv::commands
