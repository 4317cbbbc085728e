// Keeps comparing the replicas of the partitions that this node leads, one partition at a time. A
// disk may return wrong data without an error, and software has bugs.
//
// A replica that differs from a majority of its group is reported as lost, and is replaced by a new
// one filled from the others. If the group might be unable to commit without its vote, it stays,
// and the auditor raises an alarm.
//
// A question (Service::kAudits): byte version, 1; varint group; varint index. The answer is a sum
// (partition/machine/sum.h), or empty if the replica has not computed it yet.
#pragma once

#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "directory/contents.h"
#include "partition/machine/sum.h"
#include "partition/partitions.h"
#include "raft/membership.h"

namespace distkv::control {

// ---- Which of a group's replicas are right, when their sums differ

using Sums = std::map<raft::ReplicaId, partition::Sum>;

struct ChecksumVerdict {
    partition::Sum right;
    bool all_agree = false;
    // The sound replicas that agree are more than half of all voters. The group can commit without
    // the others, so those may be given up. Later sums cannot change this.
    bool is_decided = false;
};

// `sums` must not be empty.
[[nodiscard]] ChecksumVerdict verdict_of(const Sums& sums, std::size_t voters);

// Counts the present or the wanted voters, whichever are more: a majority must hold for both.
[[nodiscard]] std::size_t voters_of(const directory::Branch& branch);

// Returns the replicas that are wrong and can be given up. A damaged replica still votes, so it
// stays if the voters that have answered would be no majority without it.
//
// Without a verdict, a replica that miscounts its keys is damaged all the same. One such voter may
// go if a sound one is among `may_lead`, because only a sound leader can fill its successor.
[[nodiscard]] std::set<raft::ReplicaId> dispensable_of(directory::Branch branch, const Sums& sums,
                                                       const std::set<raft::ReplicaId>& may_lead);

// Whether some sums differ, and it is decided which are wrong.
[[nodiscard]] bool is_settled(const Sums& sums, std::size_t voters);

struct AuditCounts {
    std::uint64_t compared = 0;  // Partitions whose replicas were all equal.
    std::uint64_t replaced = 0;  // Replicas reported as lost.
    std::uint64_t undecided = 0;
};

class Auditor {
public:
    // `every` is the interval at which each partition is compared.
    Auditor(const Parts& parts, Duration every);

    // Runs until it is cancelled.
    Task<void> run();
    // Gives a partition that is led here its turn now. Returns the sums of the replicas that have
    // answered, as they were before any was replaced.
    Task<Result<Sums>> compare(GroupId group);

    [[nodiscard]] const AuditCounts& counts() const { return counts_; }
    // Counts the partitions in which it has left a damaged replica, and that still have the same
    // replicas. Another node may lead them by now, and be the one that mends them.
    [[nodiscard]] std::size_t unmended() const;

private:
    Task<Result<Bytes>> serve(Bytes question) const;
    [[nodiscard]] std::optional<GroupId> next_led(GroupId after) const;
    Task<void> audit(GroupId group);
    Task<Sums> gather(GroupId group, std::uint64_t index);
    // kRetry: the sum is not ready yet. kNotFound: it is gone. kUnknown: the node does not answer.
    Task<Result<partition::Sum>> ask(NodeId node, GroupId group, std::uint64_t index);
    Task<Result<void>> judge(GroupId group, std::uint64_t index, const Sums& sums);

    Parts parts_;
    World& world_ = parts_.world;
    DirectoryClient& client_ = parts_.client;
    Duration every_;
    AuditCounts counts_;
    struct Found {
        std::uint64_t change = 0;  // Of the branch at that time.
        std::uint64_t index = 0;   // Of the audit.
    };
    std::map<GroupId, Found> damaged_;
};

}  // namespace distkv::control
