// Polls the leaders of the groups whose replicas on this node are read from, with one call to each
// leading node (partition/read/recency.h). Without such reads it does nothing.
//
// A poll:
//     byte    version, 1
//     varint  number of groups, then each
// Its answer:
//     byte    version, 1
//     varint  number of reports, then of each, ascending: varint group, epoch, index; age and age
//             of the safe time in nanoseconds; 8 bytes each: closed, acknowledged and safe stamp
#pragma once

#include "partition/partitions.h"
#include "peer/calls.h"

namespace distkv::coordinator {

using FreshnessReports = std::map<GroupId, partition::FreshnessReport>;

Bytes encode_poll(const std::vector<GroupId>& groups);
Result<std::vector<GroupId>> decode_poll(ByteView bytes);
Bytes encode_freshness_reports(const FreshnessReports& reports);
Result<FreshnessReports> decode_freshness_reports(ByteView bytes);

class Polls {
public:
    using LeaderOf = std::function<world::Address(GroupId)>;  // 0: not known.

    Polls(World& world, peer::Calls& calls, partition::Recency& recency, LeaderOf leader_of);
    ~Polls() { recency_.set_poller({}); }
    Polls(const Polls&) = delete;
    Polls& operator=(const Polls&) = delete;

    [[nodiscard]] std::uint64_t sent() const { return sent_; }

private:
    Task<void> run();
    Task<void> ask(world::Address leader, std::vector<GroupId> groups);
    Task<Result<Bytes>> serve(Bytes poll);

    World& world_;
    peer::Calls& calls_;
    partition::Recency& recency_;
    LeaderOf leader_of_;
    std::uint64_t sent_ = 0;
    world::Scope tasks_{world_.scheduler()};  // Last, so its tasks end before the members they use.
};

}  // namespace distkv::coordinator
