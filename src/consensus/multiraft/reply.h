// The caller's end of a call to a replica. It is answered once, at the latest when the replica goes
// away. The caller may destroy it earlier, and is then skipped.
#pragma once

#include "raft/entry.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::multiraft {

// Its number is also the ticket that the core gets.
struct Reply : world::PendingCalls::Call {
    explicit Reply(World& world) : Call(world.pending_calls()), changed(world.scheduler()) {}

    Task<Result<raft::Position>> wait();

    std::optional<Result<raft::Position>> outcome;
    world::Signal changed;
    // For a caller that has no task: this is called once `outcome` is set. The host is then in the
    // middle of its pass, so it must neither call the host nor destroy the reply.
    std::function<void()> then;
};

}  // namespace distkv::multiraft
