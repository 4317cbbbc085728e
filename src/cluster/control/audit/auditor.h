// Keeps comparing the replicas of the partitions that this node leads, one partition at a time. A
// disk may return wrong data without an error, and software has bugs.
//
// A replica that differs from a majority of its group is reported as lost, and is replaced by a new
// one filled from the others. If the group might be unable to commit without its vote, it stays,
// and the auditor raises an alarm (checksum_verdict.h).
//
// A question (Service::kAudits): byte version, 1; varint group; varint index. The answer is a sum
// (partition/upkeep/sum.h), or empty if the replica has not computed it yet.
#pragma once

#include "control/audit/checksum_verdict.h"
#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "partition/partitions.h"

namespace distkv::control {

struct AuditCounts {
    std::uint64_t compared = 0;  // Partitions whose replicas were all equal.
    std::uint64_t replaced = 0;  // Replicas reported as lost.
    std::uint64_t undecided = 0;
};

class Auditor {
public:
    // `every` is the interval at which each partition is compared.
    Auditor(World& world, multiraft::Host& host, peer::Calls& calls,
            partition::Partitions& partitions, DirectoryClient& client, const Probes& probes,
            Duration every);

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

    World& world_;
    multiraft::Host& host_;
    peer::Calls& calls_;
    partition::Partitions& partitions_;
    DirectoryClient& client_;
    const Probes& probes_;
    Duration every_;
    AuditCounts counts_;
    struct Found {
        std::uint64_t change = 0;  // Of the branch at that time.
        std::uint64_t index = 0;   // Of the audit.
    };
    std::map<GroupId, Found> damaged_;
};

}  // namespace distkv::control
