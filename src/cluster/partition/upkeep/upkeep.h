// The background work on partitions: it frees space, and checksums replicas.
#pragma once

#include "partition/machine/sum.h"
#include "partition/read/reads.h"
#include "partition/write/writes.h"

namespace distkv::partition {

class Upkeep : OnReplicas {
public:
    Upkeep(LocalReplicas& replicas, Follower& follower, Reads& reads, Writes& writes)
        : OnReplicas(replicas), follower_(follower), reads_(reads), writes_(writes) {}

    // Runs until cancelled. Removes expired keys where this node leads; they are invisible already,
    // so this only frees space. Also evicts where a partition is above its memory limit.
    Task<void> reap();
    // Reaps these keys now, and sweeps all their debris.
    Task<Result<void>> remove_keys(GroupId id, GroupState state, std::vector<Bytes> keys);
    // The same for operations that are a model::Reap each. It runs them from the last to the first.
    Task<Result<void>> reap_each(GroupId id, GroupState state, std::vector<model::Op> ops);

    // Runs until cancelled. Removes superseded versions that are older than the history that the
    // keyspace keeps.
    Task<void> trim();

    // Runs until cancelled. Counts the keys of the groups led here that have split, and weighs the
    // halves of those that are about to. count_soon() spares them the wait for its next round.
    Task<void> count();
    void count_soon() { may_count_.wake_all(); }
    // Returns the bytes of the larger half of a group that is led here. It reads half of its keys.
    Task<Result<std::uint64_t>> weigh_larger_half(GroupId id);

    // Comparing replicas: the leader appends an audit entry, and returns its index. Every replica
    // sums up its state at that index while sum_up() runs; sum_at() has the sum some time later.
    Task<Result<std::uint64_t>> begin_audit(GroupId id);
    Task<void> sum_up();
    // Returns kRetry if the sum is not ready yet, kNotFound if it is not available any more.
    [[nodiscard]] Result<Sum> sum_at(GroupId id, std::uint64_t index) const;

    // These partitions will be read as of that stamp, to compare regions. Trimming stops there, and
    // nothing is collected.
    std::map<GroupId, Hlc> held;

private:
    Task<Result<void>> reap(GroupId id);
    Task<Result<model::Reply>> write_for_upkeep(GroupId id, const model::Request& request);
    Task<void> shrink(GroupId id);

    Task<Result<void>> recount(GroupId id);
    Task<Result<void>> weigh_halves(GroupId id);

    Task<void> sum_up(GroupId id);

    Task<Result<void>> trim(GroupId id);
    Task<Result<void>> trim_journal(GroupId id);

    Follower& follower_;
    Reads& reads_;
    Writes& writes_;
    world::Signal may_count_{world_.scheduler()};
};

}  // namespace distkv::partition
