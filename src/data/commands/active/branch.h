// What commands know about the branch of an active keyspace in which they run.
#pragma once

#include "model/key_name.h"
#include "model/version_vector.h"

namespace distkv::commands {

// A leader's notes on its escrow counters (counters.h). None of it is durable.
struct EscrowState {
    struct Demand {
        std::int64_t rights = 0;  // The units that a waiting client wants to sell.
        Hlc until = {};           // The demand lapses then, unless the client asks again.
    };
    std::map<Bytes, Demand, std::less<>> open;  // The counters that may need a step.
    std::map<model::Origin, Hlc> delivered;     // What each peer has of this branch's writes.
    bool is_fenced = false;                     // No more writes of dropped regions can arrive.
    bool leaves = false;
};

// The settings and state of the branch. Spans and pointers refer to memory of the partition.
struct ActiveBranch {
    model::SlotRange slots;
    model::Origin origin = {};
    std::span<const model::Origin> peers = {};
    ByteView merge = {};           // As in directory::Policy.
    bool has_idempotency = false;  // As in partition::GroupState.
    // A reader may already have found a key expired if its deadline is at or before this stamp. Set
    // only for writes.
    Hlc expired_until = {};
    EscrowState* escrow = nullptr;  // Set for writes, unless the branch is busy.
    // Whether that origin may have been dropped while it was active, and so may still be selling.
    std::function<bool(const model::Origin&)> may_be_dropped = [](const model::Origin&) {
        return true;
    };
    bool marks_lives = false;  // As in crdt::Writer. It is set for writes, from feature level 2.
    std::int64_t renewals_added = 0;  // Renewal notes written, minus those dropped (renewals.h).
};

}  // namespace distkv::commands
