// What all parts of a core share: the settings, the time, and the effects that they have gathered.
#pragma once

#include "base/rng.h"
#include "raft/effects.h"
#include "time/drift.h"
#include "time/timeouts.h"

namespace distkv::raft {

struct Options {
    ReplicaId id;

    // heartbeat, election_min and election_max; from measured distance (time/timeouts.h). They may
    // change: set_timeouts().
    time::Timeouts timeouts;

    // The bound on the drift of any member's oscillator. Leases are shortened by it.
    time::Drift drift = time::kServerDrift;

    // Followers promise a lease with every heartbeat, and reads may use it. No promise exceeds
    // lease_max, and a restarted voter waits that long before it votes. So lease_max must not
    // shrink from one start to the next (unlike the timeouts, which are measured).
    bool leases = true;
    Duration lease_max = std::chrono::seconds(1);

    // Followers learn the commit index from the next append or heartbeat, and apply a little later.
    // This saves two of the six messages that a lone proposal costs with three voters.
    bool tells_commit_late = false;

    std::size_t message_bytes_max = std::size_t{1} << 20;   // A single entry may exceed it.
    std::size_t inflight_messages_max = 256;                // Per follower.
    std::size_t inflight_bytes_max = std::size_t{8} << 20;  // Per follower.
    std::size_t uncommitted_bytes_max = std::size_t{64}
                                        << 20;           // Then proposals are refused (kRetry).
    std::size_t apply_bytes_max = std::size_t{4} << 20;  // Handed out and not yet applied.
    std::size_t cache_bytes_max = std::size_t{4} << 20;  // Entries kept only as a cache.
    std::size_t reads_max = 10'000;                      // More pending reads get kRetry.
    std::size_t persists_max = 64;                       // In flight; more must wait.

    // Messages that wait for the disk; more are dropped. A candidate holds one for each member.
    std::size_t held_messages_max = 4096;
};

struct Context {
    Options options;
    base::Rng rng;
    MonoTime now;
    bool asleep = false;  // The group is idle, and none of this replica's timers runs.
    Effects effects = {};
};

}  // namespace distkv::raft
