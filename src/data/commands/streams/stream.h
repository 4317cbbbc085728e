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
    [[nodiscard]] Bytes bytes() const;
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
    Hlc at;
    Archived archived = {};
};

struct StreamFacts {
    EntryId last_id;
    EntryId deleted_id_max;
    std::uint64_t removed = 0;  // With the length, it tells how many entries were ever added.
    std::optional<StreamStart> start = {};
};
bool are_facts_of_events(ByteView element, ByteView stored);

std::unexpected<Error> damaged_stream();
std::unexpected<Error> events_are_archived(const Archived& archived);
// Returns the id with which an element ends.
Result<EntryId> id_at_end_of(ByteView element);
Result<std::vector<ByteView>> fields_and_values_in(ByteView stored);

// Like a Collection, it holds no state.
class XStream {
public:
    static Result<XStream> open(Workspace& keys, ByteView key);
    // Refuses an event stream, whose entries only EAPPEND and DEL may change.
    static Result<XStream> open_to_change(Workspace& keys, ByteView key);

    [[nodiscard]] bool exists() const { return !all_.empty(); }
    [[nodiscard]] Collection& all() { return all_; }
    // Return the ranks of elements with that prefix; and of those where an id in the range follows.
    Result<Ranks> ranks_of(ByteView prefix);
    Result<Ranks> ranks_of(const Bytes& prefix, IdRange range);

    Result<StreamFacts> facts();
    Result<void> put(const StreamFacts& facts);
    Result<bool> has_events();  // Whether it is an event stream. Corrupt facts say no.

    // Return where all entries are, and those of a range.
    Result<Ranks> entries();
    Result<Ranks> entries(IdRange range);
    // Fails if some of the entries are archived, so that no reader skips them unknowingly.
    Result<Ranks> entries_after(EntryId id);
    Result<std::vector<EntryId>> ids(Ranks ranks);
    Result<std::vector<StreamEntry>> read(Ranks ranks);
    Result<StreamEntry> read(EntryId id);
    void want(EntryId id);

    // The id must be above the last one, unless it `is_fresh`: not even a hidden value has it.
    Result<void> add(EntryId id, wire::RespArguments fields_and_values, bool is_fresh = false);
    // The caller counts it in the facts. Returns whether it was there.
    Result<bool> remove(EntryId id);

private:
    explicit XStream(Collection all) : all_(all) {}

    Collection all_;
};

}  // namespace distkv::commands
