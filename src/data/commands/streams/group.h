// The consumer groups of a stream. They are further elements of its collection (stream.h):
//
//     element                              value, after a version byte (1)
//     'c' bytes group, consumer            varint when it was seen last, in ms; from feature
//                                          level 2 on, if it differs: varint when it was served
//     'g' group                            id delivered last; varint entries read + 1, 0: unknown
//     'o' bytes group, bytes consumer, id  nothing: the consumer owns that pending entry
//     'p' bytes group, id                  bytes consumer; varint delivered at; varint deliveries
//
// Each 'p' has its 'o', so that the pending entries of one consumer are a range too.
#pragma once

#include "commands/streams/stream.h"

namespace distkv::commands {

struct GroupFacts {
    EntryId last_id;
    std::optional<std::uint64_t> entries_read;
};

struct ConsumerTimes {
    std::uint64_t seen_ms = 0;
    std::uint64_t served_ms = 0;  // When an entry last became pending for it. 0: never.
};

struct Consumer {
    Bytes name;
    ConsumerTimes times;
};

// An entry that was delivered, and is not acknowledged yet.
struct PendingEntry {
    EntryId id;
    Bytes consumer;
    std::uint64_t delivered_ms = 0;
    std::uint64_t deliveries = 1;
};

// Returns the time to record for a delivery. In a fill the workspace's clock stands at 0, so the
// write's stamp is used.
std::uint64_t delivery_ms(const Workspace& keys);
// Returns 0 if that moment is still to come.
std::int64_t idle_ms(const Workspace& keys, std::uint64_t since_ms);
// Returns the name of a group or a consumer as the elements above have it, behind its length.
Bytes with_length(ByteView name);

// Checks the name of a group or a consumer that may be created.
Result<void> check_name(ByteView name);

// The facts that tell how far a group has read. Deletions among the entries can make that unknown.
struct StreamHistory {
    StreamFacts facts;
    std::uint64_t length = 0;
    EntryId first_id;

    static Result<StreamHistory> of(XStream& stream);

    [[nodiscard]] std::uint64_t added() const { return facts.removed + length; }
    // Records that the group was given this entry, which is its next one.
    void advance(GroupFacts& group, EntryId id) const;
    [[nodiscard]] std::optional<std::uint64_t> lag_of(const GroupFacts& group) const;

private:
    [[nodiscard]] bool has_gap_from(EntryId id) const;
    [[nodiscard]] std::optional<std::uint64_t> added_up_to(EntryId id) const;
};

// A group that may exist. It holds no state.
class StreamGroup {
public:
    StreamGroup(XStream stream, ByteView name);
    static Result<Ranks> all_in(XStream& stream);
    static Result<std::vector<StreamGroup>> read_all(XStream& stream);

    [[nodiscard]] const Bytes& name() const { return name_; }
    Result<std::optional<GroupFacts>> facts();
    Result<void> put(const GroupFacts& facts);
    // Also removes its consumers and pending entries. Returns whether the group existed.
    Result<bool> remove();

    Result<Ranks> consumers();
    Result<std::vector<Consumer>> read_consumers();
    Result<bool> has_consumer(ByteView consumer);
    // Notes that the consumer is seen now. If it is new, that is an event of the key.
    Result<void> see(Workspace& keys, ByteView key, ByteView consumer, bool has_taken);
    // Returns how many pending entries went with it.
    Result<std::uint64_t> remove_consumer(ByteView consumer);

    // Return where the pending entries are, of all consumers and of one.
    Result<Ranks> pending(IdRange range = {});
    Result<Ranks> pending_of(ByteView consumer, IdRange range = {});
    Result<std::vector<PendingEntry>> read(Ranks pending);
    Result<std::optional<PendingEntry>> read(EntryId id);
    void want(EntryId id);
    // Takes the entry away from the consumer that had it.
    Result<void> put(const PendingEntry& entry);
    Result<void> remove(const PendingEntry& entry);
    Result<bool> acknowledge(EntryId id);  // Returns whether it was pending.
    // Whether the group has yet to read that entry, or to acknowledge it.
    Result<bool> needs(EntryId id);

private:
    [[nodiscard]] Bytes prefix(char kind) const;
    [[nodiscard]] Bytes prefix_of_owner(ByteView consumer) const;

    XStream stream_;
    Bytes name_;
};

}  // namespace distkv::commands
