// Checks Raft's guarantees on all replicas of the simulated groups, after every event:
//
//   * Election safety: a term has at most one leader.
//   * Leader completeness: a new leader has every committed entry.
//   * State-machine safety and log matching: all replicas commit and apply the same entry at an
//     index, and reach the same state. This also holds across snapshots and restarts.
//   * A committed entry is on the disks of a quorum.
//   * An entry that a core believes to be durable is on its disk.
//   * Commit index and term never go back while a replica runs. A durable term also survives
//     restarts, unless bits flip: a damaged last block of the log looks like an unfinished one.
//   * A leader never stamps at or below the ceiling of an earlier leader, or a stamp that was
//     closed for the followers of a sleeping group.
//   * No replica is lost unless its disk was damaged.
#pragma once

#include "multiraft/host.h"
#include "sim/planet.h"

namespace distkv::scenario {

class RaftChecker {
public:
    using Violation = std::function<void(std::string what)>;
    explicit RaftChecker(Violation violation) : violation_(std::move(violation)) {}

    // Bits may flip in this run.
    void let_disks_rot() { disks_rot_ = true; }

    // Checks a running replica. `log` is its host's log, and `boot` identifies that host's start.
    void look(const multiraft::GroupView& group, const wal::Log& log, std::uint64_t boot);

    // Records that a follower answers reads up to this stamp.
    void closed(GroupId group, Hlc up_to);

    // Saves what the replica has on disk. Call it before the host stops or the replica is
    // destroyed.
    void remember(const multiraft::GroupView& group, const wal::Log& log);

    void applied(GroupId group, const raft::Entry& entry, std::uint32_t sum);
    void loaded(GroupId group, const multiraft::Mark& mark, std::uint32_t sum);

    struct Totals {
        std::uint64_t committed = 0;
        std::uint64_t leaders = 0;
    };
    [[nodiscard]] Totals totals() const;

private:
    struct Durable {  // What one replica's disk has.
        raft::Position cut;
        std::vector<raft::Position> entries;
        std::uint64_t term = 0;
        bool owes = false;  // It has lost entries, knows it, and does not vote.
        bool running = false;
        const wal::Log* log = nullptr;
    };
    struct Life {  // One replica's state since it last started.
        std::uint64_t life = 0;
        std::uint64_t boot = 0;
        std::uint64_t term = 0;
        std::uint64_t commit = 0;
        raft::Position applied{};
        raft::Role role = raft::Role::kFollower;
        raft::Membership membership;  // As it was before the event.
    };
    struct Agreed {
        std::uint64_t term = 0;
        std::uint64_t committed_in = 0;  // The term of the first replica that committed it.
    };
    struct OneGroup {
        // By index. One may be missing until another replica commits it: a replica may cut an entry
        // before the checker has seen it.
        std::map<std::uint64_t, Agreed> agreed;
        std::uint64_t durable_checked = 0;
        std::map<std::uint64_t, raft::ReplicaId> leaders;  // By term.
        std::map<std::uint64_t, Hlc> ceilings;             // The highest of each term.
        std::map<std::uint64_t, Hlc> floors;
        Hlc closed;
        std::map<std::uint64_t, std::uint32_t> sums;  // The state's checksum after each index.
        std::map<raft::ReplicaId, Life> lives;
        std::map<raft::ReplicaId, Durable> disks;
    };

    void look_at_leader(const multiraft::GroupView& group, OneGroup& all);
    void look_at_ceilings(const multiraft::GroupView& group, OneGroup& all);
    void look_at_commit(const multiraft::GroupView& group, OneGroup& all, std::uint64_t before,
                        const raft::Membership& membership_before);
    void look_at_applied(const multiraft::GroupView& group);
    void look_at_durable(const multiraft::GroupView& group, const wal::Log& log);
    [[nodiscard]] bool has(const OneGroup& all, GroupId group, raft::ReplicaId replica,
                           raft::Position at) const;
    void compare_sum(GroupId group, std::uint64_t index, std::uint32_t sum);
    void violated(GroupId group, const std::string& what) {
        violation_("group " + to_string(group) + ": " + what);
    }

    Violation violation_;
    bool disks_rot_ = false;
    std::map<GroupId, OneGroup> groups_;
};

}  // namespace distkv::scenario
