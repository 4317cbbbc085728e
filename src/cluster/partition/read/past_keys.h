// The keys of a partition as of a moment, as the source of a workspace. The past must be closed up
// to that moment (Reads::close_past), or safe (recency.h).
//
// A key that has not changed since is read as it is, and needs no history. Of the others, a small
// one is loaded whole, and a large one by parts, along its index as of that moment.
#pragma once

#include "partition/replica/evaluation.h"
#include "partition/replica/local_replicas.h"

namespace distkv::partition {

class PastKeys final : public commands::Source {
public:
    // `removed` says until when a missing key may have existed.
    PastKeys(Store& store, const StoreMachine& machine, const LastWrites& removed, Hlc as_of);

    // What the partition had seen at that moment.
    [[nodiscard]] const model::VersionVector& seen() const { return seen_; }

    // The keys that were opened have been as they are at the moment since this stamp.
    [[nodiscard]] Hlc same_since() const { return same_since_; }

    // As in Evaluation.
    [[nodiscard]] bool is_complete() const override {
        return missing_.empty() && present_.is_complete();
    }
    [[nodiscard]] TryResult needs();

    Result<void> core(model::KeyName& name, crdt::KeyState& into) override;
    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         crdt::KeyState& into) override;
    lua::Interpreter& interpreter() override { return store_.interpreter(); }

private:
    Result<void> changed_core(model::KeyName& name, crdt::KeyState& into);
    Result<void> take(storage::Load load, crdt::KeyState& into);

    Store& store_;
    const StoreMachine& machine_;
    const LastWrites& removed_;
    Hlc as_of_;
    Hlc same_since_;
    model::VersionVector seen_;
    Evaluation present_;
    // The keys that have changed, with all their cells; nullopt if they are read by parts.
    std::map<Bytes, std::optional<crdt::KeyState>, std::less<>> changed_;
    commands::WholeKeys whole_;
    std::size_t cells_left_;  // For the keys that are loaded whole.
    std::vector<storage::Range> missing_;
};

}  // namespace distkv::partition
