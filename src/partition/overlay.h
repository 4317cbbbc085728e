// What a leader has proposed and not yet applied: the keys as they will be. A command is evaluated
// on these before it is evaluated on the store, so that commands need not wait for each other.
//
// Of one term of one leader: when it ends, nobody knows which of it will ever happen, and all is
// dropped.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "crdt/key_state.h"
#include "model/entry_header.h"
#include "raft/entry.h"

namespace distkv::partition {

class Overlay {
public:
    Overlay() = default;
    Overlay(Overlay&&) = default;
    Overlay& operator=(Overlay&&) = default;

    // The core of a key, or one element, by its prefix in the store. Null if it is not on the way.
    [[nodiscard]] const crdt::KeyState* find(const base::Bytes& prefix) const;
    void put(std::uint64_t index, base::Bytes prefix, crdt::KeyState cells);

    // A request that is on the way, so that its repetition waits for it.
    void put(std::uint64_t index, const model::ProposalId& id);
    [[nodiscard]] std::optional<std::uint64_t> find(const model::ProposalId& id) const;

    // All entries up to this one are in the store now.
    void applied(std::uint64_t index);
    void clear();

    [[nodiscard]] bool empty() const { return parts_.empty() && ids_.empty(); }

private:
    struct Part {
        crdt::KeyState cells;
        std::uint64_t puts = 0;  // How often `changes_` names it.
    };
    using Parts = std::map<base::Bytes, Part>;
    Parts parts_;
    std::deque<std::pair<std::uint64_t, Parts::iterator>> changes_;
    std::map<model::ProposalId, std::uint64_t> ids_;
    std::deque<std::pair<std::uint64_t, model::ProposalId>> requests_;
};

}  // namespace distkv::partition
