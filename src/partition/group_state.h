// What a partition's group knows about itself, as its own log has decided it. The directory only
// proposes; every request is checked against this.
//
//     byte    version, 4
//     varint  keyspace, policy version, lineage, epoch
//     varint  first slot, slot behind the last
//     byte    1 sealed, else 0
//     varint  own space, region, incarnation, history in milliseconds, group that it follows
//     varint  stamp above which it writes, position from which on it is the home; byte 1 has
//             branches + 2 has standbys + 4 needs one; varint version of the standbys, their
//             number, each group
//     varint  memory limit in bytes; byte its policy
//
// Each version before lacks one more item at the end. Each is written
// while more would say nothing: so programs that know only version 1 can read it until a cluster
// uses what is new.
#pragma once

#include <cstdint>
#include <vector>

#include "base/codec.h"
#include "base/result.h"
#include "model/key_name.h"
#include "model/memory_limit.h"
#include "time/hlc.h"

namespace distkv::partition {

struct GroupState {
    model::KeyspaceId keyspace;        // 0: nothing was decided yet.
    std::uint64_t policy_version = 0;  // Of the keyspace's policy that holds here.
    std::uint64_t lineage = 0;         // Stays when a partition is cut into two.
    std::uint64_t epoch = 0;           // Of whoever may write: grows with each hand-over.
    model::SlotRange slots;
    bool sealed = false;  // No more writes as of this epoch, and no strong reads.
    // Whose rows the store has them as; 0: as the keyspace's (model/key_name.h). Only a copy of
    // another branch changes it (branch.cc).
    model::SpaceId own_space;
    model::Origin origin{{1}, 1};  // Who writes here.
    // How long versions are kept that the present needs no more; 0: kShortHistory.
    std::uint64_t history_ms = 0;
    // The branch whose log this one takes over (entry.h, Followed); 0: it takes writes itself.
    base::GroupId follows;
    // Of a home that was another branch before: what the former one has stamped or promised; and
    // from where on its log is that of a home. Before, it has what was taken over.
    time::Hlc after;
    std::uint64_t home_since = 0;
    bool has_branches = false;  // Another one could take over, so a home needs permission.
    // Writes may be unacknowledged. A branch learns it from its home's log, before any such write.
    bool has_standbys = false;
    bool needs_standby = false;  // The home takes no writes without one.
    // Of a home: the branches that must have a write before it is acknowledged.
    std::uint64_t standbys_version = 0;
    std::vector<base::GroupId> standbys;
    model::MemoryLimit limit = {};  // This partition's share.

    bool operator==(const GroupState&) const = default;

    [[nodiscard]] bool is_home() const { return follows == base::GroupId{}; }
    [[nodiscard]] bool is_decided() const { return keyspace.value != 0; }
    [[nodiscard]] model::SpaceId space() const {
        return own_space.value == 0 ? model::SpaceId{keyspace.value} : own_space;
    }
    [[nodiscard]] bool holds(model::SlotId slot) const {
        return slots.from <= slot && slot < slots.until;
    }

    // Whether `next` may take this one's place: same keyspace, same lineage, nothing goes back.
    [[nodiscard]] base::Result<void> check_next(const GroupState& next) const;

    // What version 2 has no room for.
    [[nodiscard]] bool knows_other_homes() const;

    // What version 1 has no room for.
    [[nodiscard]] bool says_more() const;

    void encode(base::Encoder& out) const;
    static base::Result<GroupState> decode(base::Decoder& in);
};

}  // namespace distkv::partition
