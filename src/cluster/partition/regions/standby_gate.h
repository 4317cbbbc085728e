// What must hold before a home answers a client, where another region could take over.
//
// A home that is cut off keeps its Raft majority, which is all in its own region. It goes on
// committing, and may not learn that it has been deposed. So a commit is not enough for an answer.
// Writes are applied as soon as their region has committed them, and two further conditions hold
// the answers back.
//
// The first is *acknowledgement*: every standby has committed the writes that the answer shows.
// This is why a deposed home cannot acknowledge a write that its successor lacks. A failover begins
// a new epoch, and a branch that has proposed that epoch refuses all batches of the old one
// (Follower::lead_follower). The successor is the most advanced of the branches that have done so
// (control/failover/succession.cc), and in a failover without loss a standby is among them. Take
// any write of the old home. If that standby committed it before it learned of the new epoch, the
// successor has it too. If not, the standby never sends a receipt for it, acknowledge() never
// succeeds, and the client's outcome is unknown. No clock takes part in this argument.
//
// The second is *permission*, a lease which says that no other branch is the home yet. It protects
// reads, which leave nothing in a log, and failovers in which no standby survives. The directory
// grants it for some seconds, and so does each standby with each receipt; the home needs all of
// them. It counts each from the moment at which it asked, so its count ends before that of the
// grantor. A successor begins only when one of them has certainly run out: that of a standby which
// refuses the old epoch, or else that of the directory. Permission is checked before a batch of
// writes or a strong read is evaluated. A commit can take any time, so acknowledge() checks the
// directory's permission once more afterwards. This argument assumes that steady clocks run at
// nearly the same rate.
//
// Some writes are acknowledged while only the home has them. That is so in an async keyspace, and
// if the client has chosen to skip the standbys. It is also so in a semi-sync keyspace while its
// home has no standby: the directory drops one that is silent or lags, and if no other branch can
// take its place, the home goes on alone. A failover can lose such a write, and it is then listed
// as an orphan. A sync home never goes on alone, but refuses writes until it has a standby
// (GroupState::needs_standby).
//
// A strong write is never acknowledged alone, whatever the keyspace's setting. It waits for the
// standbys and, if there are none, for the receipt of any other branch (held_elsewhere()). A
// keyspace in one region refuses it, except for the lease of a sequence (commands::is_lease).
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
