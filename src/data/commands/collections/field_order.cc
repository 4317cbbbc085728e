#include "commands/collections/field_order.h"

#include "commands/collections/collection.h"

namespace distkv::commands {

namespace {

constexpr std::uint32_t kFieldNumberMax = UINT32_MAX - 2;

ByteView field_in(ByteView sort_key) {
    return element_of(crdt::Type::kMap, sort_key);
}

Bytes hashed_sort_key(ByteView field) {
    return hash_prefix(hash_of_element(field)).append(field);
}

}  // namespace

Result<void> FieldOrder::change(ByteView field, Size before, Size after) {
    if (after.fields == before.fields && (after.is_small || !before.is_small)) {
        return {};
    }
    std::optional<std::uint32_t> number = TRY(last_number(before));
    if (after.fields > before.fields) {
        if (number && ++*number == hash_of_element(field)) {
            ++*number;
        }
        static_cast<void>(
            TRY(index_.insert(hash_prefix(number.value_or(hash_of_element(field))).append(field))));
    } else if (after.fields < before.fields) {
        TRY(number ? erase_numbered(field, before) : index_.erase(hashed_sort_key(field)));
    }
    return number && (!after.is_small || *number > kFieldNumberMax) ? sort_by_hash(after)
                                                                    : Result<void>();
}

Result<void> FieldOrder::drop_numbers(std::uint64_t fields) {
    return TRY(last_number({fields})) ? sort_by_hash({fields}) : Result<void>();
}

// Returns nullopt if the fields are sorted by their hashes.
Result<std::optional<std::uint32_t>> FieldOrder::last_number(Size size) {
    if (size.fields == 0) {
        return numbers_new_ ? std::optional<std::uint32_t>(0) : std::nullopt;
    }
    if (size.fields > kSmallElementsMax) {  // Its bytes may include those of another type.
        return std::nullopt;
    }
    const ByteView last = TRY(index_.leaf_at(size.fields - 1)).sort_key;
    std::uint32_t number = 0;
    for (const char byte : last.substr(0, sizeof number)) {
        number = number << 8U | static_cast<std::uint8_t>(byte);
    }
    return number == hash_of_element(field_in(last)) ? std::nullopt : std::optional(number);
}

Result<void> FieldOrder::erase_numbered(ByteView field, Size size) {
    for (const ByteView sort_key : TRY(index_.range(0, size.fields))) {
        if (field_in(sort_key) == field) {
            return index_.erase(sort_key);
        }
    }
    return fail(Errc::kCorrupt, "a field of a hash is not in its index");
}

Result<void> FieldOrder::sort_by_hash(Size size) {
    const std::vector<ByteView> numbered = TRY(index_.range(0, size.fields));
    for (const Bytes& sort_key : std::vector<Bytes>(numbered.begin(), numbered.end())) {
        static_cast<void>(TRY(index_.insert(hashed_sort_key(field_in(sort_key)))));
        TRY(index_.erase(sort_key));
    }
    return {};
}

}  // namespace distkv::commands
