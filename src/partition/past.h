// Versions that the present needs no more. They stay in the store for those who read the past, and
// go when their time has come, by the names that the entries listed (KeyChange::superseded).
//
// The names wait in chunks, oldest first. Chunks are written into the engine only together with the
// partition's record, in one batch: so whatever the record covers is never forgotten, and what
// comes after it is noted again from the log, behind all that is in the engine. They must go in
// their order: were a tombstone removed before what it hides, that would show again.
//
// What one entry names goes together, for the same reason.
//
//     name of a chunk's row   storage::past_key()
//     value                   storage::encode_superseded() of each entry
//       or, at a branch       varint kSlots, then of each entry: varint epoch, 8 bytes stamp, bytes
//                             of the same. If the entry is taken back, its names do not count.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "base/result.h"
#include "partition/cut.h"
#include "storage/change_set.h"
#include "storage/version_key.h"
#include "time/hlc.h"

namespace distkv::partition {

class Past {
public:
    struct Chunk {
        time::Hlc first;  // The stamps of the entries that named them.
        time::Hlc last;
        base::Bytes names;
        bool has_epochs = false;
    };

    // What an entry of that stamp supersedes. One that may be taken back needs its epoch.
    void note(time::Hlc at, const storage::ChangeSet& changes, std::optional<std::uint64_t> epoch);

    // Adds the removal of the versions that a chunk names to the batch.
    static base::Result<void> remove(base::ByteView names, model::SpaceId space, const Cuts& cuts,
                                     storage::Batch& batch);

    // Adds all that waits here to the batch; forget() once that is applied.
    void write_down(storage::GroupId group, storage::Batch& batch) const;
    void forget() { chunks_.clear(), bytes_ = 0; }

    // The first chunk here, if all of it is that old.
    [[nodiscard]] const Chunk* due(time::Hlc until) const;
    void drop_first();

    [[nodiscard]] bool empty() const { return chunks_.empty(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    std::deque<Chunk> chunks_;
    std::size_t bytes_ = 0;
    base::Encoder noted_;  // The buffer of note().
};

}  // namespace distkv::partition
