#include "migrate/digest.h"

#include "base/overloaded.h"
#include "crdt/field.h"
#include "crdt/types/sketch.h"

namespace distkv::migrate {

namespace parts = commands::stream_parts;

namespace {

std::uint64_t hash_of(ByteView name, ByteView value) {
    const std::hash<ByteView> hash;
    return hash(fmt::format("{} {}", hash(name), hash(value)));
}

// Redis caches a count in the header of a HyperLogLog, and DistKV always marks it as stale. That
// difference stays in the string if a command such as APPEND makes it no HyperLogLog any more.
std::uint64_t hash_of_value(ByteView value) {
    constexpr std::size_t kCountAt = 8;
    constexpr std::size_t kCountEnd = 16;
    return value.starts_with("HYLL") && value.size() >= kCountEnd
               ? hash_of(value.substr(0, kCountAt), value.substr(kCountEnd))
               : hash_of("", value);
}

// A stream without a head equals one whose head says nothing.
std::uint64_t hash_of_part(const model::Change::Element& element, const parts::Part& part,
                           parts::Id& last_id) {
    const auto head = [&](const parts::Head& one) {
        last_id = std::max(last_id, one.last);
        return hash_of(one.deleted_max.text(), std::to_string(one.removed)) - hash_of("0-0", "0");
    };
    const auto entry = [&](const parts::Entry& one) {
        last_id = std::max(last_id, one.id);
        return hash_of(element.name, *element.value);
    };
    return std::visit(
        base::Overloaded{
            head, entry,
            [&](const parts::Group& one) { return hash_of(element.name, one.last.text()); },
            [&](const parts::Pending& one) { return hash_of(element.name, one.consumer); },
            [](const parts::Consumer&) { return std::uint64_t{0}; }},
        part);
}

}  // namespace

Result<void> Digest::add(const model::Change& piece) {
    if (piece.is_whole) {
        *this = {piece.type, piece.expires_ms, hash_of_value(piece.value.value_or(""))};
    }
    // One side may hold a HyperLogLog as a plain string, and only its registers must be equal.
    if (piece.is_whole && piece.value &&
        static_cast<crdt::Type>(piece.type) == crdt::Type::kString) {
        if (const auto sketch = crdt::Sketch::from_redis_string(*piece.value)) {
            *this = {std::to_underlying(crdt::Type::kHyperLogLog), piece.expires_ms,
                     hash_of_value(sketch->encode())};
        }
    }
    for (const model::Change::Element& element : piece.elements) {
        if (static_cast<crdt::Type>(piece.type) == crdt::Type::kStream) {
            const std::optional<parts::Part> part = TRY(parts::part_in(element));
            sum += part ? hash_of_part(element, *part, last_id) : 0;
        } else {
            const bool is_list = static_cast<crdt::Type>(piece.type) == crdt::Type::kList;
            sum += hash_of(is_list ? std::to_string(elements) : element.name,
                           element.value.value_or(""));
            ++elements;
            const bool stays = element.expires_ms == 0;
            sum += stays ? 0 : hash_of(element.name, "until " + std::to_string(element.expires_ms));
            emptied_ms = std::max(emptied_ms.value_or(0), stays ? UINT64_MAX : element.expires_ms);
        }
    }
    return {};
}

}  // namespace distkv::migrate
