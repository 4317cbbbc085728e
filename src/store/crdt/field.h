// A key is a set of cells, and a field says which cell: what it is for (tag), of which element of a
// collection, and who owns it. An owned cell is written by its owner only, so that a reader merges
// at most one cell an origin. The register and derived cells are shared: the greatest dot wins.
//
// Tags are written to disk and order the cells of a key there. A string is read by seeking to the
// first cell of its key: everything that would change what the register means sorts before it.
#pragma once

#include <compare>

#include "model/origin.h"

namespace distkv::crdt {

enum class Tag : std::uint8_t {
    kHeader = 0x08,        // Expiry, and "cleared up to".
    kSummary = 0x10,       // Not a cell: what this replica counted (key_state.h). Never travels.
    kRenewal = 0x12,       // Derived: what an expiry has hidden by mistake is still to be restored.
    kDebris = 0x14,        // Derived: the deleted collections that are still to be swept.
    kSiblings = 0x18,      // Multi-value register.
    kFlag = 0x20,          //
    kEscrow = 0x28,        // Bounded counter.
    kSketch = 0x30,        // HyperLogLog.
    kCount = 0x38,         // What was added to a string by increments.
    kRegister = 0x40,      // A string.
    kMember = 0x48,        // Add-wins set.
    kStrictMember = 0x50,  // Remove-wins set.
    kMapField = 0x58,      // Map: what was set,
    kMapAmount = 0x59,     // and what was added.
    kScore = 0x60,         // Sorted set: the score that was set,
    kScoreAmount = 0x61,   // and what was added.
    kListItem = 0x68,      // The element is its position.
    kStreamPart = 0x70,    // An entry of a stream, or what its consumer groups know.
    kIndex = 0x78,         // Derived: a node of the tree that orders the elements.
};

// Each branch of an active keyspace makes these cells for itself. They hold no client's data.
constexpr bool is_derived(Tag tag) {
    return tag == Tag::kIndex || tag == Tag::kDebris || tag == Tag::kRenewal;
}
constexpr bool is_shared(Tag tag) {
    return tag == Tag::kRegister || is_derived(tag);
}
constexpr bool is_amount(Tag tag) {
    return tag == Tag::kCount || tag == Tag::kMapAmount || tag == Tag::kScoreAmount;
}
constexpr bool has_element(Tag tag) {
    return tag > Tag::kRegister;
}
bool is_known(Tag tag);

// These map the tag of what was added to the tag of what was set, and back.
constexpr Tag value_tag(Tag tag) {
    switch (tag) {
        case Tag::kCount:
            return Tag::kRegister;
        case Tag::kMapAmount:
            return Tag::kMapField;
        case Tag::kScoreAmount:
            return Tag::kScore;
        default:
            return tag;
    }
}

constexpr std::optional<Tag> amount_tag(Tag tag) {
    switch (tag) {
        case Tag::kRegister:
            return Tag::kCount;
        case Tag::kMapField:
            return Tag::kMapAmount;
        case Tag::kScore:
            return Tag::kScoreAmount;
        default:
            return std::nullopt;
    }
}

// The type that clients see. If concurrent writers gave one key different types, all their cells
// are kept; the greater type shows, and the others are reported. Types that hold many writes beat
// those that hold few. (Letting the earliest win was rejected: the cells that would have to
// remember who was first are cleared by removals that did not see the later writes.)
enum class Type : std::uint8_t {
    kNone = 0,
    kString = 1,
    kSiblings = 2,
    kFlag = 3,
    kHyperLogLog = 4,
    kBoundedCounter = 5,
    kRemoveWinsSet = 6,
    kAddWinsSet = 7,
    kSortedSet = 8,
    kList = 9,
    kMap = 10,
    kStream = 11,
};
inline constexpr std::size_t kTypes = 12;

std::string_view name_of(Type type);
Type type_of(Tag tag);  // kNone for the header.
Tag tag_of(Type type);  // The tag that holds the type's values.

struct Field {
    Tag tag = Tag::kRegister;
    Bytes element;
    model::Origin owner;  // Zero for a shared cell.

    auto operator<=>(const Field&) const = default;
};

}  // namespace distkv::crdt
