// The stream of Redis (XADD), as the elements of one collection.
//
//     element      value, after a version byte (1)
//     'm'          id last; id highest that XDEL took; varint entries that were removed;
//                  only in an event stream: varint version and 8 bytes stamp of its start;
//                  only if events are archived: the fields of Archived
//     'x' id       bytes of each field and each value
//
// An id is its two numbers, each in eight bytes, big-endian. group.h and events.h have further
// elements, which sort before the entries.
//
// XADD writes only its entry: the last id is that of the last entry, unless 'm' has a higher one.
// 'm' is written when entries go, so an empty stream still has an element. RESTORE can bring any
// bytes; what does not fit this layout is an error for the client.
#pragma once

#include <compare>

#include "commands/collections/ordered.h"
#include "commands/streams/archive.h"

namespace distkv::commands {

struct EntryId {
    std::uint64_t ms = 0;
    std::uint64_t sequence = 0;

    auto operator<=>(const EntryId&) const = default;
    // These wrap around at the ends.
    [[nodiscard]] EntryId next() const {
        return {ms + (sequence == UINT64_MAX ? 1 : 0), sequence + 1};
    }
    [[nodiscard]] EntryId previous() const { return {ms - (sequence == 0 ? 1 : 0), sequence - 1}; }
    [[nodiscard]] std::string text() const;
    [[nodiscard]] base::Bytes bytes() const;
};
inline constexpr EntryId kLowestId{};
inline constexpr EntryId kHighestId{UINT64_MAX, UINT64_MAX};

// Both ends are included.
struct IdRange {
    EntryId first = kLowestId;
    EntryId last = kHighestId;
};

struct StreamEntry {
    EntryId id;
    model::MaybeBytes stored;  // nullopt if it was deleted.
};

// An event stream (events.h) has the events after this version. Both are 0 until a DEL.
struct StreamStart {
    std::uint64_t version = 0;
    time::Hlc at;
    Archived archived = {};
};

struct StreamFacts {
    EntryId last_id;
    EntryId deleted_id_max;
    std::uint64_t removed = 0;  // With the length, it tells how many entries were ever added.
    std::optional<StreamStart> start = {};
};
bool are_facts_of_events(base::ByteView element, base::ByteView stored);

std::unexpected<base::Error> damaged_stream();
std::unexpected<base::Error> events_are_archived(const Archived& archived);
// Returns the id with which an element ends.
base::Result<EntryId> id_at_end_of(base::ByteView element);
base::Result<std::vector<base::ByteView>> fields_and_values_in(base::ByteView stored);

// Like a Collection, it holds no state.
class XStream {
public:
    static base::Result<XStream> open(Workspace& keys, base::ByteView key);
    // Refuses an event stream, whose entries only EAPPEND and DEL may change.
    static base::Result<XStream> open_to_change(Workspace& keys, base::ByteView key);

    [[nodiscard]] bool exists() const { return !all_.empty(); }
    [[nodiscard]] Collection& all() { return all_; }
    // Return the ranks of elements with that prefix; and of those where an id in the range follows.
    base::Result<Ranks> ranks_of(base::ByteView prefix);
    base::Result<Ranks> ranks_of(const base::Bytes& prefix, IdRange range);

    base::Result<StreamFacts> facts();
    base::Result<void> put(const StreamFacts& facts);
    base::Result<bool> has_events();  // Whether it is an event stream. Corrupt facts say no.

    // Return where all entries are, and those of a range.
    base::Result<Ranks> entries();
    base::Result<Ranks> entries(IdRange range);
    // It fails if some of them are archived, so that no reader skips them unawares.
    base::Result<Ranks> entries_after(EntryId id);
    base::Result<std::vector<EntryId>> ids(Ranks ranks);
    base::Result<std::vector<StreamEntry>> read(Ranks ranks);
    base::Result<StreamEntry> read(EntryId id);
    void want(EntryId id);

    // The id must be above the last one, unless it `is_fresh`: not even a hidden value has it.
    base::Result<void> add(EntryId id, wire::RespArguments fields_and_values,
                           bool is_fresh = false);
    // The caller counts it in the facts. Returns whether it was there.
    base::Result<bool> remove(EntryId id);

private:
    explicit XStream(Collection all) : all_(all) {}

    Collection all_;
};

}  // namespace distkv::commands
