// What must hold before a client is answered, where another region could take over.
//
// Permission: no other branch is the home yet. The directory gives it for some seconds, and so does
// each standby with its receipts. A successor waits until one of the two has run out.
// Acknowledgement: every standby has the writes that the answer shows, so a successor has them too.
// Writes are applied as soon as their region has committed them; only answers are held back.
#pragma once

#include "partition/regions/following.h"
#include "partition/replica/local_replicas.h"

namespace distkv::partition {

class StandbyGate : OnReplicas {
public:
    explicit StandbyGate(LocalReplicas& replicas) : OnReplicas(replicas) {}

    // Fails unless the group is a home that is led here, and no other region can have taken over.
    [[nodiscard]] Result<void> check_permission(GroupId id, const LocalReplica& here);
    [[nodiscard]] bool has_permission(GroupId id);
    // The same for a replica of the home that is not its leader.
    [[nodiscard]] Result<void> check_without_leader(GroupId id, const LocalReplica& here);

    // A home has permission only while the replicator finds that its branches agree with its log.
    void set_history(std::function<History(GroupId)> of) { history_of_ = std::move(of); }
    [[nodiscard]] History history_of(GroupId id) const { return history_of_(id); }

    // Tells a home that is led here what a branch has answered to a replication batch.
    void take_receipt(GroupId id, const Receipt& receipt);
    // Tells a following branch that is led here up to which stamp its home's standbys have come.
    void take_acknowledged(GroupId id, Leading& leading, Hlc until);

    // Returns HomeStatus::acknowledged for a branch; nullopt without the directory's permission.
    [[nodiscard]] std::optional<Hlc> acknowledged_for(GroupId id, GroupId follower);

    // For a current home that sends a branch all that it has: returns HomeStatus::versions_behind.
    std::uint64_t promise(GroupId id, GroupId follower, MonoTime heard_at);
    // How many writes have waited because of such a promise.
    [[nodiscard]] std::uint64_t throttled() const { return throttled_; }

    // Wakes the answers that wait for standbys, up to that stamp, so that they check again.
    void wake_answers(GroupId id, Hlc until = time::kHlcMax);

    // Returns the stamp up to which the standbys have every write.
    [[nodiscard]] static Hlc acknowledged(Leading& leading, const Record& record);
    [[nodiscard]] static bool holds_reads_back(const GroupState& state,
                                               const consistency::Need& need);

    // The last steps of a read, and of a write at a home with branches.
    TryResult finish_read(const LocalReplica& here, const model::Request& request, Hlc acknowledged,
                          model::Reply reply);
    Task<Result<void>> acknowledge(GroupId id, const GroupState& state,
                                   const model::Context& context, model::Reply& reply);

    Task<Result<void>> await_standbys(GroupId id, Hlc stamp, model::WriteLevel level = {});

private:
    class Waiting;

    Task<Result<void>> keep_promises(GroupId id, const model::Reply& reply);
    [[nodiscard]] Result<void> check_still_home(GroupId id, const GroupState& state);
    [[nodiscard]] static Hlc held_by_standbys(const Leading& leading, const Record& record,
                                              GroupId but = {});
    [[nodiscard]] static Hlc held_elsewhere(Leading& leading, const Record& record);

    std::function<History(GroupId)> history_of_ = [](GroupId) { return History::kAgreed; };
    std::multimap<std::pair<GroupId, Hlc>, world::Signal*> waiting_;
    std::uint64_t throttled_ = 0;
};

}  // namespace distkv::partition
