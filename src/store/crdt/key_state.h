// The cells of one key that are in memory: all of them, or those that a command needs. Sorted as
// fields are, so that the cells of one element stand side by side.
#pragma once

#include <numeric>

#include "crdt/cell.h"
#include "crdt/field.h"
#include "model/version_vector.h"

namespace distkv::crdt {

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

struct Header;

class KeyState {
public:
    using Group = std::span<const Effect>;

    // Null when there is no such cell, or it was not loaded.
    [[nodiscard]] const Cell* find(Tag tag, ByteView element, const model::Origin& owner) const {
        for (const Effect& each : group(tag, element)) {
            if (each.field.owner == owner) {
                return &each.cell;
            }
        }
        return nullptr;
    }
    [[nodiscard]] const Cell* find(const Field& field) const {
        return find(field.tag, field.element, field.owner);
    }
    // The caller may change the cell, until its next call.
    [[nodiscard]] Cell* edit(const Field& field) {
        header_.reset();
        return const_cast<Cell*>(find(field));
    }

    // The cells of one element, owners ascending.
    [[nodiscard]] Group group(Tag tag, ByteView element = {}) const {
        return has_element(tag) && (tags_ & bit_of(tag)) != 0 ? find_group(tag, element) : all(tag);
    }
    // The cells of all elements. It walks up to their end, which is near in a core or an element.
    [[nodiscard]] Group all(Tag tag) const {
        if ((tags_ & bit_of(tag)) == 0) {
            return {};
        }
        auto first = cells_.begin();
        auto last = first;
        for (; last != cells_.end() && last->field.tag <= tag; ++last) {
            first += last->field.tag < tag ? 1 : 0;
        }
        return {first, last};
    }
    [[nodiscard]] Group all() const { return cells_; }

    // Calls the function once for each element under the tag, in order, with its cells.
    void for_each_group(Tag tag, const std::function<void(Group)>& each) const;

    // Replaces the cell of that field. Use merge() for effects that came from elsewhere.
    void put(Effect&& effect);
    void put(const Effect& effect) { put(Effect(effect)); }
    // Adds an empty cell, for the caller to fill in. Its field must sort behind all others.
    Cell& append(Tag tag, ByteView element, const model::Origin& owner);
    void reserve(std::size_t cells) { cells_.reserve(cells); }
    void erase(const Field& field);

    [[nodiscard]] bool empty() const { return cells_.empty(); }

    // How many elements show. Right for a part of a key too, if it was loaded with it.
    Summary summary;

    // Whether every cell of the key is loaded. A merge that must recount requires it.
    bool whole = true;

    bool operator==(const KeyState& other) const {
        return summary == other.summary && whole == other.whole && cells_ == other.cells_;
    }

private:
    friend const Header& header_of(const KeyState& state);

    static std::uint64_t bit_of(Tag tag) {
        return std::uint64_t{1} << ((std::to_underlying(tag) + 1U) / 2 % 64);
    }
    [[nodiscard]] Group find_group(Tag tag, ByteView element) const;

    std::vector<Effect> cells_;
    std::uint64_t tags_ = 0;  // Has the bit of each cell's tag. Most lookups are for other tags.
    // What header_of() has decoded since the last change. A command asks for it about ten times.
    mutable std::shared_ptr<const Header> header_;
};

// The run of cells of one element that `cells` begins with.
KeyState::Group first_group(KeyState::Group cells);

}  // namespace distkv::crdt
