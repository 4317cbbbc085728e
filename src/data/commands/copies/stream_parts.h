// All that a stream holds, for imports and exports. Its elements are stored in this order:
// consumers, groups, the head, pending entries, entries.
#pragma once

#include "model/journal.h"

namespace distkv::commands::stream_parts {

struct Id {
    std::uint64_t ms = 0;
    std::uint64_t sequence = 0;

    auto operator<=>(const Id&) const = default;
    [[nodiscard]] std::string text() const;
};

// Optional: a stream need not have a head.
struct Head {
    Id last;  // The last entry may be above it.
    Id deleted_max;
    std::uint64_t removed = 0;  // The entries that were added, and are gone.
};
struct Entry {
    Id id;
    std::vector<Bytes> words = {};  // Fields and values.
};
struct Group {
    Bytes name;
    Id last;
    std::optional<std::uint64_t> entries_read = {};
};
struct Consumer {
    Bytes group;
    Bytes name;
    std::uint64_t seen_ms = 0;
};
struct Pending {
    Bytes group;
    Id id;
    Bytes consumer;
    std::uint64_t delivered_ms = 0;
    std::uint64_t deliveries = 0;
};
using Part = std::variant<Head, Entry, Group, Consumer, Pending>;

std::vector<model::Change::Element> elements_of(const Part& part);
// Returns nullopt for a removed element, and for one that is derived from others, such as an index
// or a saved state. So an event stream yields the parts of a plain stream.
Result<std::optional<Part>> part_in(const model::Change::Element& element);

}  // namespace distkv::commands::stream_parts
