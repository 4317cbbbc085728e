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

#include "partition/regions/cut.h"
#include "storage/change_set.h"
#include "storage/version_key.h"
#include "time/hlc.h"

namespace distkv::partition {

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

    // Adds the removal of the versions that a chunk names to the batch.
    static Result<void> remove(ByteView names, model::SpaceId space, const Cuts& cuts,
                               storage::Batch& batch);

    // Adds all chunks in memory to the batch. Call forget() once the batch is applied.
    void write_down(GroupId group, storage::Batch& batch) const;
    void forget() { chunks_.clear(), bytes_ = 0; }

    // Returns the first chunk if none of its stamps is above `until`, else null.
    [[nodiscard]] const Chunk* due(Hlc until) const;
    void drop_first();

    [[nodiscard]] bool empty() const { return chunks_.empty(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    void take_noted(Hlc at, std::optional<std::uint64_t> epoch, std::uint64_t piece);

    std::deque<Chunk> chunks_;
    std::size_t bytes_ = 0;
    base::Encoder noted_;  // The buffer of note().
};

}  // namespace distkv::partition
