// The fast path of the most common write: SET without options, over a string that has no lifetime
// and is in memory. It makes the same changes and the same reply as an Evaluation would; a test
// checks that. One object is reused for all requests, and allocates almost nothing.
#pragma once

#include "model/request.h"
#include "partition/state/group_state.h"
#include "partition/state/key_counts.h"
#include "partition/write/overlay.h"
#include "storage/memory_tier.h"

namespace distkv::partition {

class PlainSets {
public:
    // Returns false if the request has anything else in it.
    bool take(const model::Request& request, const GroupState& state, const Overlay& overlay,
              storage::MemoryTier& tier);

    // The rest is about the request that was taken last. Its SETs get the stamps from `first` on.
    model::Reply stamp(model::Dot first);
    [[nodiscard]] storage::ChangeSet& changes() { return changes_; }
    [[nodiscard]] const KeyCounts& adds() const { return adds_; }
    void note_pending(std::uint64_t index, Overlay& overlay);

private:
    base::ByteView prefix_of(const model::KeyName& name);

    storage::ChangeSet changes_;
    KeyCounts adds_;
    base::Bytes prefix_;
};

}  // namespace distkv::partition
