// What a partition's group knows about itself, as its own log has decided it. The directory only
// proposes; every request is checked against this.
//
//     byte    version: 5 around a split, which needs feature level 2; 4 with prefixes,
//             3 if global, 2 with a journal or limited access, else 1
//     varint  keyspace, policy version, lineage, epoch
//     varint  first slot, slot behind the last
//     byte    1 sealed, else 0
//     varint  own space, region, incarnation, history in milliseconds, group that it follows
//     varint  stamp above which it writes, position from which on it is the home; byte 1 has
//             branches + 2 has standbys + 4 needs one + 8 commit-wait; varint version of the
//             standbys, their number, each group
//     varint  memory limit in bytes; byte its policy; varint versions behind, if the flags have 16
//     varint  number of peers, each origin, if the flags have 32; a founder has 64, and one
//             that has been active 128
//     byte    only if it is active: 1 paused + 2 takes idempotency keys; then bytes merge
//     varint  from version 2: the reach of the journal in milliseconds; byte the access
//     byte    from version 4: 1 global, else 0; bytes own prefix; a count, and each ceded prefix
//     byte    in version 5: 1 has twins, else 0; byte 1 is uncounted, and its
//             two slots and the position as varints, or byte 0
#pragma once

#include "model/key_name.h"
#include "model/memory_limit.h"
#include "model/mode.h"
#include "model/prefixes.h"
#include "time/hlc.h"

namespace distkv::partition {

// After a split a group keeps the rows of the other half for a moment, because its counts still
// include them. A Recounted entry ends that (upkeep/upkeep.cc).
struct Uncounted {
    model::SlotRange slots;   // It has the rows of all these, and its counts are theirs.
    std::uint64_t since = 0;  // A position of its log. No count from before it is of any use.

    bool operator==(const Uncounted&) const = default;
};

struct GroupState {
    KeyspaceId keyspace;               // 0: nothing was decided yet.
    std::uint64_t policy_version = 0;  // The version of the keyspace's policy that applies here.
    std::uint64_t lineage = 0;         // The group's id.
    std::uint64_t epoch = 0;           // Identifies the writer; grows with each hand-over.
    model::SlotRange slots;
    bool sealed = false;  // No more writes as of this epoch, and no strong reads.
    // The space under which the store keeps the rows; 0 means the keyspace's (model/key_name.h).
    // Only a copy from another branch changes it (machine/staged.cc).
    model::SpaceId own_space;
    model::Origin origin{{1}, 1};  // The origin of writes made here.
    // How long superseded versions are kept; 0 means kShortHistory.
    std::uint64_t history_ms = 0;
    // The branch whose log this one takes over (entry.h, Followed); 0: it takes writes itself.
    GroupId follows;
    // For a home that was a follower before: `after` bounds what the former home stamped or
    // promised. Its log is a home's from `home_since` on; before that, it holds followed entries.
    // A home without branches has 0 there: a new branch cannot join its log, and needs a copy.
    Hlc after;
    std::uint64_t home_since = 0;
    bool has_branches = false;  // Another branch could take over, so a home needs permission.
    // Writes may be unacknowledged. A branch learns it from its home's log, before any such write.
    bool has_standbys = false;
    bool needs_standby = false;  // The home takes no writes without one.
    // At a home: the branches that must have a write before it is acknowledged.
    std::uint64_t standbys_version = 0;
    std::vector<GroupId> standbys;
    model::MemoryLimit limit = {};  // This partition's share.
    bool commit_wait = false;       // Stamps follow true time (partition/replica/commit_wait.h).
    std::uint64_t versions_behind = 0;  // If not 0, the bound of consistency/backlog.h.
    // In an active keyspace each branch is a home. It merges only what these send it; ascending.
    std::vector<model::Origin> peers = {};
    bool is_founder = false;       // It began with all writes, so it needs no copy from its peers.
    bool is_paused = false;        // It serves no clients, but goes on exchanging writes.
    Bytes merge = {};              // As in directory::Policy.
    bool has_idempotency = false;  // It takes idempotency keys, although it is active.
    bool was_active = false;  // It is primary, but may have cells of other origins, and conflicts.
    std::uint64_t journal_ms = 0;  // Invariant: if 0, the replica has no rows of a journal.
    model::Access access = model::Access::kReadWrite;
    bool is_global = false;         // Every majority of its voters reaches into two regions.
    model::Prefixes prefixes = {};  // Clients may use only the keys that these let pass.
    // At a home: groups follow it that are to take half of its slots (directory/splits.h).
    bool has_twins = false;
    std::optional<Uncounted> uncounted = {};

    bool operator==(const GroupState&) const = default;

    [[nodiscard]] bool is_home() const { return follows == GroupId{}; }
    // Whether it takes all writes of its partition. Among peers, each branch is a home.
    [[nodiscard]] bool is_sole_home() const { return is_home() && rules().has_home; }
    // Returns the rules of the partition's own mode, which its keyspace may have left already.
    [[nodiscard]] const model::ModeRules& rules() const {
        using enum model::Mode;
        return rules_of(origin.is_active() ? kActive : is_global ? kGlobal : kPrimary);
    }
    // Whether its writes go to other regions, in any mode.
    [[nodiscard]] bool reaches_other_regions() const {
        return has_branches || is_global || rules().has_peers;
    }
    [[nodiscard]] bool is_counted() const { return !uncounted; }
    [[nodiscard]] model::SlotRange stored_slots() const {
        return uncounted ? uncounted->slots : slots;
    }
    [[nodiscard]] bool may_have_conflicts() const { return rules().merges || was_active; }
    [[nodiscard]] bool is_decided() const { return keyspace.value != 0; }
    [[nodiscard]] model::SpaceId space() const {
        return own_space.value == 0 ? model::SpaceId{keyspace.value} : own_space;
    }
    [[nodiscard]] bool holds(SlotId slot) const { return slots.from <= slot && slot < slots.until; }

    // Checks that `next` may replace this state: same keyspace, same lineage, nothing goes back.
    // That includes its slots: the rows of those that it has given up are gone.
    [[nodiscard]] Result<void> check_next(const GroupState& next) const;

    void encode(base::Encoder& out) const;
    static Result<GroupState> decode(base::Decoder& in);
};

}  // namespace distkv::partition
