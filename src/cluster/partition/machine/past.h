// Superseded versions. They stay in the store for reads of the past. When they are old enough, they
// are removed by the names that the entries listed (KeyChange::superseded).
//
// The names wait in chunks, oldest first. Chunks are written to the engine only in one batch with
// the partition's record. So names that the record covers are never lost, and later ones are noted
// again from the log, after all those in the engine. Versions must be removed in order: if a
// tombstone went before the version that it hides, that version would show again.
//
// For the same reason, the versions that one entry names are removed together. Only those of a
// transaction, which may be very many, go change by change: each builds on those before it.
//
//     name of a chunk's row   storage::past_key()
//     value                   storage::encode_superseded() of each entry
//       or, at a branch       varint kSlots, then of each entry: varint epoch, 8 bytes stamp, bytes
//                             of the same. If the entry is taken back, its names do not count.
#pragma once

#include "partition/machine/store.h"
#include "storage/change_set.h"
#include "storage/version_key.h"
#include "time/hlc.h"

namespace distkv::partition {

// Returns how long a past or a journal is kept, by that setting of its keyspace.
Duration kept_for(std::uint64_t millis);

class Past {
public:
    struct Chunk {
        Hlc first;  // The stamps of the entries that named them. See take_noted().
        Hlc last;
        Bytes names;
        bool has_epochs = false;
    };

    // Notes what the entry stamped `at` supersedes. `epoch` is needed if it may be taken back.
    void note(Hlc at, std::span<const storage::EncodedChange> changes,
              std::optional<std::uint64_t> epoch, bool is_transacted);

    // Adds all chunks in memory to the batch. Call one of the next two once it is applied.
    void write_down(GroupId group, storage::Batch& batch) const;
    void note_written_down(GroupId id);
    // `are_rows_new`: the batch has also replaced the chunks that were in the engine.
    void note_written_with_entries(GroupId id, bool are_rows_new);
    void forget() { chunks_.clear(), bytes_ = 0; }

    // The past can be read from this stamp on; 0 means not at all. open() takes that from its row.
    [[nodiscard]] Hlc kept_from() const { return kept_from_; }
    void keep_from(Hlc stamp) { kept_from_ = stamp; }
    Result<void> open(ByteView threshold, GroupId id);
    [[nodiscard]] Result<void> check(Hlc as_of) const;

    // trim() removes versions that were superseded by `until`, one bounded step per call. It
    // returns kRetry if the engine takes no writes.
    struct Trimmed {
        bool all = false;        // There is nothing more to remove.
        storage::Range missing;  // Not empty: bring this into memory first.
    };
    Result<Trimmed> trim(storage::Engine& engine, const GroupRows& rows, const Record& now,
                         Hlc until);

    // These two tell of the chunks in memory.
    [[nodiscard]] bool empty() const { return chunks_.empty(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    // Adds the removal of the versions that a chunk names to the batch.
    static Result<void> remove(ByteView names, model::SpaceId space, const Cuts& cuts,
                               storage::Batch& batch);

    // Returns the first chunk if none of its stamps is above `until`, else null.
    [[nodiscard]] const Chunk* due(Hlc until) const;
    void drop_first();

    void take_noted(Hlc at, std::optional<std::uint64_t> epoch, std::uint64_t piece);

    std::deque<Chunk> chunks_;
    std::size_t bytes_ = 0;
    Hlc kept_from_;
    Bytes written_from_;   // No chunk in the engine is before it; empty: there are none.
    base::Encoder noted_;  // The buffer of note().
};

}  // namespace distkv::partition
