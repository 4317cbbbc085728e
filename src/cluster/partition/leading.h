// What a node knows as the leader of a group, in one term and epoch. None of it is durable: the
// next leader begins from the applied state and the group's ceiling.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "partition/cache.h"
#include "partition/gone_keys.h"
#include "partition/group_state.h"
#include "partition/loss.h"
#include "partition/overlay.h"
#include "raft/entry.h"

namespace distkv::partition {

// What a branch has answered to a parcel of its home.
struct Receipt {
    std::uint64_t epoch = 0;
    base::GroupId follower;
    model::RegionId region;
    time::Hlc newest;
    time::MonoTime permits_until{};
};

struct Leading {
    std::uint64_t life = 0;
    std::uint64_t term = 0;
    std::uint64_t epoch = 0;
    std::uint64_t requests = 0;
    Overlay overlay;
    model::VersionVector seen;                 // Covers applied and pending writes.
    LastWrites gone;                           // Covers applied and pending writes.
    std::optional<GroupState> state_proposed;  // Proposed, and not applied yet.
    std::uint64_t state_index = 0;
    // The branch's position in the followed log, including pending entries. Once the entry at
    // `followed_index` is applied, the record has the position.
    std::uint64_t followed = 0;
    std::uint64_t followed_index = 0;
    time::Hlc followed_newest;                 // The stamp of the last write up to `followed`.
    std::optional<time::MonoTime> current_at;  // The branch has all that its home had then.
    time::Hlc closed;                // Every write that will ever be stamped up to this is here.
    std::uint64_t closed_index = 0;  // The index of the last Closed entry.
    std::uint64_t last_index = 0;    // The last entry of requests or of following.
    struct Bundle {
        raft::Position at;
        std::size_t bytes = 0;
    };
    Bundle bundle;  // The last entry of requests. More may join it.
    // The index of the last Clear entry. Nothing is evaluated before it is applied.
    std::uint64_t clear_index = 0;
    time::Hlc past_read;  // The past was read up to this moment: no stamp may fall below.
    time::Hlc ceiling_wanted;
    time::Hlc
        expiry_base;  // expiry_time() counts on from this value, which it had at `expiry_base_at`.
    time::MonoTime expiry_base_at{};
    time::Hlc evaluated_at;  // The latest time as of which a key was found gone or was evaluated.

    time::Hlc acknowledged;                     // The standbys have every write up to this.
    std::map<base::GroupId, Receipt> receipts;  // At a home: the best one per branch.
    time::MonoTime permitted_at{};              // At a branch: it gave no permission after this.
    time::MonoTime heard_at{};                  // At a branch: it got no news after this.
    bool is_verified = false;  // At a standby: it has had the home's whole log under this leader.

    std::optional<Loss> loss;
    std::optional<Loss> listed;

    // No key expires before this, as far as reap() knows. 0: it has not looked yet.
    std::uint64_t next_expiry_ms = 0;
    time::MonoTime reap_again{};

    Cache cache;  // Only used under a memory limit.
};

}  // namespace distkv::partition
