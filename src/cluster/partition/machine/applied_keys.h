// What a replica knows about its keys in memory, besides their rows.
//
// Several questions need the time of a key's last write, even if the key is gone and has left no
// row. A transaction that watches a missing key must notice that it came and went, and a read must
// wait if the standbys lack the deletion that it shows. A table of fixed size answers these with an
// upper bound. An answer that is too late is safe: a read then waits, or a transaction is refused,
// without need.
#pragma once

#include "crdt/header.h"
#include "partition/machine/store.h"

namespace distkv::partition {

// An upper bound on when each key was last written. Keys share buckets, so the size is fixed.
class LastWrites {
public:
    LastWrites() = default;
    explicit LastWrites(Hlc all_before) : all_(all_before) {}

    void add(ByteView key, Hlc written);
    void add_all(Hlc written) { all_ = written; }

    // Returns a stamp no earlier than the last write that was added for the key.
    [[nodiscard]] Hlc last_written(ByteView key) const;

private:
    static constexpr std::size_t kPlaces = 1024;  // 8 KiB, once a key was added.

    Hlc all_;
    std::vector<Hlc> places_;
};

// Returns when the key expired, if it has by `now`; zero if it lives or never existed. Reporting an
// expiry binds all later leaders: none may judge expiry by an earlier time. If only some fields
// have expired, the header does not say when the last did, so the answer is `now`.
Hlc gone_since(const crdt::Header& header, Hlc now);

struct Staged;

// Keeps the buffer pool, the events and the last writes of a group in step with its applied rows.
class AppliedKeys {
public:
    AppliedKeys(Store& store, GroupId group);

    // Forgets the single keys: any of them may have been written by the record's last write.
    void begin_from(const Record& record);

    // Call these in this order for a batch that the engine has taken, with the record as it is
    // before or after that batch.
    void note_keys(const Staged& staged, const Record& before);
    void note_events(Staged& staged, const Record& before);
    void note_steps(const Staged& staged, const Record& after);

    // It tells keys apart only with standbys or commit-wait, where a read may have to wait.
    [[nodiscard]] const LastWrites& written() const { return written_; }
    [[nodiscard]] const LastWrites& transacted() const { return transacted_; }

private:
    Store& store_;
    GroupId group_;
    GroupEvents& events_;
    LastWrites written_;
    LastWrites transacted_;
};

}  // namespace distkv::partition
