// Who belongs to a group, and what a quorum is. A change of more than one voter goes through a
// joint membership, in which both the old and the new voters must agree (Raft, section 6).
//
// A membership entry holds the whole membership, not a difference, so applying it twice is
// harmless. It takes effect on a replica when it is known to be committed *and* that knowledge is
// durable there (persistent_state.h says why).
//
//     byte    version, 1
//     three lists (voters, outgoing, learners): varint count, then of each member, ids ascending:
//             varint replica, byte flags (0), varint region, varint priority
//     varint  regions_min
//     byte    auto_leave
#pragma once

#include "raft/entry.h"

namespace distkv::raft {

// Per group. More voters only make each commit wait for more of them.
inline constexpr std::size_t kVotersMax = 32;
// Voters and learners together. Release 1.0 reads no list of more than kVotersMax.
inline constexpr std::size_t kMembersMax = 512;
// A group with more members is *large*. Its learners get few heartbeats, and it never sleeps.
inline constexpr std::size_t kSmallGroupMax = 28;

using RegionLabel = base::Id<struct RegionLabelTag>;

struct Member {
    ReplicaId id;
    RegionLabel region{};        // Used by commits that must reach several regions.
    std::uint64_t priority = 1;  // The eligible voter with the highest priority leads.

    bool operator==(const Member&) const = default;
};

// Lists are sorted by id. A member may be both outgoing voter and future learner.
struct Membership {
    std::vector<Member> voters;
    std::vector<Member> outgoing;  // The voters before the change; empty: not joint.
    std::vector<Member> learners;

    // Besides its majority, a commit needs voters in at least this many regions (or in all regions
    // that have voters, if those are fewer). 0 and 1 add no requirement.
    std::uint64_t regions_min = 0;

    // The leader leaves the joint state by itself as soon as it may.
    bool auto_leave = true;

    [[nodiscard]] bool is_joint() const { return !outgoing.empty(); }
    [[nodiscard]] bool is_large() const { return voters.size() + learners.size() > kSmallGroupMax; }
    [[nodiscard]] bool is_voter(ReplicaId id) const;    // Incoming or outgoing.
    [[nodiscard]] bool is_learner(ReplicaId id) const;  // False if it is also a voter.
    [[nodiscard]] const Member* find(ReplicaId id) const;
    [[nodiscard]] std::vector<ReplicaId> everyone() const;    // Ascending, each once.
    [[nodiscard]] std::vector<ReplicaId> all_voters() const;  // Likewise, without the learners.

    // Whether the members for which `has` is true are a majority of both voters and outgoing ones.
    [[nodiscard]] bool is_quorum(const std::function<bool(ReplicaId)>& has) const;

    // Returns the highest number that a majority of the voters, and of the outgoing ones, reached.
    [[nodiscard]] std::uint64_t reached(const std::function<std::uint64_t(ReplicaId)>& of) const;

    // Like reached(), but also honours regions_min.
    [[nodiscard]] std::uint64_t committed(const std::function<std::uint64_t(ReplicaId)>& of) const;

    // Whether the members for which `has` is true are enough to commit.
    [[nodiscard]] bool can_commit(const std::function<bool(ReplicaId)>& has) const {
        return committed([&has](ReplicaId id) -> std::uint64_t { return has(id) ? 1 : 0; }) > 0;
    }

    [[nodiscard]] Bytes encode() const;
    static Result<Membership> decode(ByteView bytes);

    bool operator==(const Membership&) const = default;
};

std::string to_string(const Membership& membership);  // "voters 1 2 3, outgoing 1 2, learners 4"

// A requested change of the membership. Each listed member gets the listed role instead of its
// former one. The ids in `remove` leave the group.
struct Change {
    std::vector<Member> add_voters;
    std::vector<Member> add_learners;  // A voter that is listed here is demoted.
    std::vector<ReplicaId> remove;
    std::optional<std::uint64_t> regions_min;
    bool joint = false;      // Use a joint membership even if one step would do.
    bool auto_leave = true;  // See Membership::auto_leave.
    bool leave = false;      // Leave the joint state; everything else must be empty.
};

// Returns the membership that results from the change. Fails with kInvalid if the change is wrong
// (no voter would be left, a member is named twice, not joint, ...) or alters nothing.
Result<Membership> apply(const Change& change, const Membership& now);

}  // namespace distkv::raft
