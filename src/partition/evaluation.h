// A request, evaluated on its keys as they are and will be: what is answered, and what changes.
#pragma once

#include <map>
#include <variant>

#include "crdt/key_state.h"
#include "model/request.h"
#include "partition/entry.h"
#include "partition/gone_keys.h"
#include "partition/key_counts.h"
#include "partition/overlay.h"
#include "storage/change_set.h"

namespace distkv::partition {

// The keys of one request while it is evaluated.
class Evaluation {
public:
    struct Key {
        model::KeyName name;
        crdt::KeyState state;
        storage::Want loaded;
        std::uint64_t index = 0;  // Of the entry on the way that it rests on; 0: all is applied.
        bool changed = false;
        KeyCounts counted_before{};  // Where it changed.
        time::Hlc written;           // And when somebody did so last; who reaps it is nobody.
    };

    void add(base::ByteView key, Key loaded) { keys_.emplace(key, std::move(loaded)); }

    // Since when all of those are gone that have had their time by `now`; zero: there are none.
    [[nodiscard]] time::Hlc gone_since(time::Hlc now) const;

    // The versions that were watched are still what they were.
    [[nodiscard]] bool watched_are_as_they_were(const model::Request& request, time::Hlc now,
                                                const LastWrites& gone) const;

    // Evaluates one operation and merges what it writes. A key of which more must be there first,
    // all of it, is named instead.
    struct NeedsWhole {
        base::ByteView key;
    };
    base::Result<std::variant<model::OpReply, NeedsWhole>> run(const model::Op& op,
                                                               const model::Dot& dot, time::Hlc now,
                                                               model::VersionVector& seen);

    [[nodiscard]] storage::ChangeSet& changes() { return changes_; }
    [[nodiscard]] Hints& hints() { return hints_; }
    // What the changes add to the counts of the partition.
    [[nodiscard]] KeyCounts adds() const;
    [[nodiscard]] std::map<base::ByteView, Key>& keys() { return keys_; }

private:
    std::map<base::ByteView, Key> keys_;
    storage::ChangeSet changes_;
    Hints hints_;
    std::size_t bytes_ = 0;  // About what they take in an entry.
};

}  // namespace distkv::partition
