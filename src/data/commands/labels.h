// A change set has cells, and a feed shows values. In a keyspace with a journal the leader adds a
// *label* for each key that changes. It says what the cells alone do not, so that no
// value stands twice in an entry.
#pragma once

#include "model/journal.h"
#include "storage/change_set.h"

namespace distkv::commands {

// The event of a change that has come from another region. It cannot have that of the command,
// because a DEL may leave survivors here, and a SET may lose.
inline constexpr ByteView kMergeEvent = "merge";
// The key could not be read. The value of the change says why.
inline constexpr ByteView kOmittedEvent = "omitted";

// What a reader of the journal needs to know of a key, once cells of another region are merged.
enum class Revealed : std::uint8_t {
    kOnlyCells,
    // Elements may show or vanish that none of these cells names. The type has changed, a deletion
    // has left survivors, or a longer deadline has brought back a key that a snapshot has skipped.
    kWholeKey,
    kAfterSweep,  // The same, but only a sweep will find out which elements those are.
};

struct Label {
    Bytes key;
    Bytes event;                          // As in model::Change.
    crdt::Type type = crdt::Type::kNone;  // Afterwards.
    bool is_whole = false;
    std::optional<std::uint64_t> expires_ms = {};
    // By element: the values that differ from their cell's, such as sums. nullopt: it is removed.
    // The value of a string has the empty element.
    std::map<Bytes, std::optional<Bytes>> values = {};
    std::map<Bytes, std::uint64_t> lifetimes = {};  // Of the changed fields that have one.
    // Only in an active keyspace: the siblings or the totals that copies/pieces.h describes.
    std::vector<std::pair<Bytes, std::optional<Bytes>>> parts = {};

    bool operator==(const Label&) const = default;
};

// Adds a change for each label. All get the stamp and the client of `like`.
void add_changes(const storage::ChangeSet& set, const std::vector<Label>& labels,
                 const model::Change& like, std::vector<model::Change>& changes);

}  // namespace distkv::commands
