// A log entry contains cells, but a change feed must show values and events. So in a keyspace with
// a journal, the leader adds a *label* for each key that changes. A label has only what cannot be
// derived from the entry's cells, so that no value is stored twice.
#pragma once

#include "model/journal.h"
#include "storage/change_set.h"

namespace distkv::commands {

// The event of a change that came from another region. The name of the original command would
// mislead: a merged DEL may leave elements here, and a merged SET may lose to a local write.
inline constexpr ByteView kMergeEvent = "merge";
// The key could not be read. The value of the change says why.
inline constexpr ByteView kOmittedEvent = "omitted";

// What a reader of the journal needs to know of a key, once cells of another region are merged.
enum class Revealed : std::uint8_t {
    kOnlyCells,
    // The feed must show the whole key, because elements that the cells do not name may have
    // appeared or vanished. That happens if the type has changed, if a deletion has left survivors,
    // or if a later deadline has brought back a key that a snapshot has skipped as expired.
    kWholeKey,
    kAfterSweep,  // The same, but only a sweep will find out which elements those are.
};

struct Label {
    Bytes key;
    Bytes event;                          // As in model::Change.
    crdt::Type type = crdt::Type::kNone;  // The key's type after the change.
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
