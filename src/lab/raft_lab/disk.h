// One replica's storage: its durable state, and the writes that it has not acknowledged yet. An
// acknowledged write survives every crash. A crash may keep or lose the others.
#pragma once

#include "raft/core.h"

namespace distkv::raft_lab {

struct Disk {
    raft::HardState hard_state;
    raft::SnapshotMeta base;           // The state as of the last flush. The log is cut there.
    std::vector<raft::Entry> entries;  // The entries after base.at.
    std::deque<raft::Persist> under_way;
    std::vector<raft::Persisted> answered;      // Since the replica started.
    std::optional<raft::Start::Damage> damage;  // Reported at each start until it is overwritten.

    [[nodiscard]] std::uint64_t last() const { return base.at.index + entries.size(); }
    [[nodiscard]] const raft::Entry& at(std::uint64_t index) const {
        return entries[static_cast<std::size_t>(index - base.at.index - 1)];
    }

    // Makes the oldest write durable, and returns its acknowledgement.
    raft::Persisted write_oldest();

    // Returns what a replica finds when it starts. Entries after the damage are dropped. The core
    // receives them again, together with the lost ones.
    raft::Start start();

    // Reads entries that a core no longer has in memory. Returns kNotFound if they were cut away.
    [[nodiscard]] Result<std::vector<raft::Entry>> fetch(const raft::Fetch& what) const;
};

}  // namespace distkv::raft_lab
