// What other modules may read of a group's replica on this host. Host::find() returns it without a
// copy, so it always shows the present state. Do not keep the pointer across a co_await: the
// replica may be destroyed or restarted meanwhile.
#pragma once

#include "multiraft/machine.h"
#include "raft/core.h"
#include "time/timeouts.h"
#include "wal/record.h"

namespace distkv::multiraft {

struct GroupView {
    [[nodiscard]] bool is_leader() const { return core.role() == raft::Role::kLeader; }

    GroupId id;
    raft::ReplicaId replica;
    std::uint64_t life = 0;  // Differs after each restart or new creation of the replica.
    raft::Core core;         // Tells the leader, the term, the membership and the ceiling.
    Mark applied = {};       // How far the machine has applied.
    bool leads = false;      // is_leader() as of the last pass.
    bool loading = false;    // The machine loads a snapshot. It applies nothing; do not read it.
    bool reopening = false;  // Its log is damaged. The group is frozen until it has restarted.
    bool damaged = false;    // The machine's last save() failed with kCorrupt.
    // The same as the core's. A leader's are those of the nearest voters that make a majority.
    time::Timeouts timeouts = {};
    MonoTime apply_began = {};  // When the machine began with its latest entries.
};

}  // namespace distkv::multiraft
