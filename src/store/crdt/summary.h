// What a replica counts about a key beside its cells, so that sizes and types are known without
// reading a million fields. Derived: it never travels between regions, and no checksum covers it. A
// key that has none is a plain register, or nothing.
//
//     byte    version, 1
//     byte    1: there are cells that are not counted; + 2: it has bytes; + 4: it has `merged`;
//             + 8: it has strays; + 16: it has fields that expire
//     varint  how many types follow, then of each, types ascending: byte type, varint live elements
//     version vector of what was written
//     varint  bytes, unless they are 0
//     varint  merged, unless it is 0
//     of the fields that expire, if any: varint count, varint first, varint last
#pragma once

#include <numeric>

#include "crdt/field.h"
#include "model/version_vector.h"

namespace distkv::crdt {

// The fields of a hash that have a lifetime. They count as live until they are removed.
struct ExpiringFields {
    std::uint64_t count = 0;     // Invariant: count <= Summary::of(Type::kMap)
    std::uint64_t first_ms = 0;  // Invariant: 0 < first_ms <= last_ms, unless count is 0
    std::uint64_t last_ms = 0;

    bool operator==(const ExpiringFields&) const = default;
};

struct Summary {
    std::array<std::uint64_t, kTypes> live{};  // Elements that show. Strings are not counted.
    model::VersionVector written;              // Covers the dot of every cell that is counted.
    bool uncounted = false;   // There are cells of a header, or amounts of a string.
    std::uint64_t bytes = 0;  // Of the elements that show, as commands::Collection counts them.
    // The local stamp of the last merge that changed the key, but brought no newer dot.
    Hlc merged = {};
    // There may be *strays*: dead cells of elements that no index lists. Only an active branch
    // leaves them. The header must stay for as long as they do.
    bool has_strays = false;
    ExpiringFields expiring = {};

    void forget_elements() {
        live = {};
        bytes = 0;
        expiring = {};
    }

    [[nodiscard]] std::uint64_t of(Type type) const { return live[static_cast<std::size_t>(type)]; }
    [[nodiscard]] bool nothing_lives() const {
        return std::reduce(live.begin(), live.end(), std::uint64_t{0}, std::bit_or()) == 0;
    }
    [[nodiscard]] bool empty() const {
        return !uncounted && written.empty() && nothing_lives() && bytes == 0 && merged == Hlc{} &&
               !has_strays && expiring == ExpiringFields{};
    }
    bool operator==(const Summary&) const = default;
};

Bytes encode_summary(const Summary& summary);
Result<Summary> decode_summary(ByteView bytes);
// The same without a copy. `summary` must be empty before it is read.
void write_summary(const Summary& summary, base::Encoder& out);
Result<void> read_summary(ByteView bytes, Summary& summary);

}  // namespace distkv::crdt
