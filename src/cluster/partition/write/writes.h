// The writes of clients, at the leader. The requests that reach a partition in one pass of the
// reactor are a *batch*. They share the checks of leadership, a reading of the clock, an entry of
// the log, and the wait for it. But each keeps its own id, stamps and answer, and fails alone.
//
//     enqueue() -> run_batch() -> watch_entry() -> await_acknowledged() -> its answer
//        ^            |                            only for standbys and commit-wait
//        +-- wait_outside()       for a cold key or a lock; or it goes to the driver from there
//
// A request is evaluated, appended and noted in the buffer pool in one step. So commands take
// effect in the order in which they were evaluated, each on the outcome of all before it, and none
// waits for another.
#pragma once

#include <list>

#include <boost/intrusive/list.hpp>

#include "partition/regions/standby_gate.h"
#include "partition/write/proposer.h"
#include "world/scope.h"

namespace distkv::partition {

// A request on its way through Writes. It belongs to the caller, who may destroy it at any time;
// its outcome is then unknown. The request must stay alive and in place for as long as this does.
class QueuedWrite : public boost::intrusive::list_base_hook<
                        boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
public:
    // It is called once, never within enqueue(). It may destroy the write, and must not wait.
    using ReplyTo = std::function<void(Result<model::Reply>&&)>;

    QueuedWrite(LocalReplicas& replicas, GroupId group, const model::Request& request,
                ReplyTo reply_to)
        : group_(group),
          request_(request),
          reply_to_(std::move(reply_to)),
          tries_(replicas, group),
          task_(replicas.world().scheduler()) {}

private:
    friend class Writes;

    GroupId group_;
    const model::Request& request_;
    const model::Context* awaited_ = &request_.context;  // Says what the answer waits for.
    ReplyTo reply_to_;
    Tries tries_;
    LockWaits lock_waits_;
    PendingWrite pending_;
    std::optional<Error> failure_;
    std::optional<CommitWait::Interval> interval_;
    world::Scope task_;  // Most writes need none. It is last, so it ends before what it uses.
};

class Writes : OnReplicas {
public:
    Writes(LocalReplicas& replicas, StandbyGate& standbys, Proposer& proposer);

    // The only way in for a request that writes.
    void enqueue(QueuedWrite& write);
    // Enqueues the request, and waits for its answer. If `awaited` is given, the answer waits as
    // that context says, and not as the request's does.
    Task<Result<model::Reply>> submit(GroupId id, const model::Request& request,
                                      const model::Context* awaited = nullptr);

    // While a group has no room, requests that need more get kFull. Reads and removals continue, so
    // that users can make room, and so does the work that keeps the store itself small.
    void set_room(std::function<bool(GroupId)> has_room) { has_room_ = std::move(has_room); }

    // Sets a check for the writes that another node passes on.
    using CheckSender = std::function<Result<void>(NodeId)>;
    void set_sender_check(CheckSender check) { check_sender_ = std::move(check); }

    // Counts the values that merges here have put into the conflict log of each keyspace.
    [[nodiscard]] const auto& conflicts() const { return proposer_.conflicts(); }
    // Counts the expired keys that leaders here have removed or replaced, outside transactions.
    [[nodiscard]] std::uint64_t expired() const { return proposer_.expired(); }

    // Commits a new state of the group. Returns kInvalid if it has decided on another one.
    Task<Result<void>> configure(GroupId id, GroupState state);

    // Takes the loose locks of a group that is led here, and bars new ones for a moment. Returns
    // whether no transaction is left, so that the caller may seal the group without an intent.
    [[nodiscard]] bool make_way_for_split(GroupId id);

    // For a sealed group that is led here: returns the stamp above which its successor must write.
    [[nodiscard]] Result<Hlc> promised(GroupId id);

    // Says which writes a home that is led here has. Retries of the others get kOrphaned.
    Task<Result<std::vector<Fate>>> judge(GroupId id, std::vector<LostWrite> writes);

    // ---- For the steps of transactions

    // Makes the checks of a client's write: for a standby, and for room.
    Result<std::optional<TryResult>> admit_step(GroupId id, Leading& leading,
                                                const LocalReplica& here, bool needs_room);
    // Waits for the entry of a step, as a client's write does for its own.
    Task<Result<void>> await_step(GroupId id, const model::Context& context, PendingWrite& pending);

private:
    using Queue = boost::intrusive::list<QueuedWrite, boost::intrusive::constant_time_size<false>>;

    // The writes that share an entry, while they wait for its fate. With many partitions an entry
    // has only a few, so a task for each entry would cost about as much as one for each write.
    struct Appended {
        explicit Appended(World& world) : fate(world) {}

        multiraft::Reply fate;
        Queue writes;  // One whose caller has left is no longer in it.
    };

    // What holds for all requests of a batch, because nothing else runs in between.
    struct Batch {
        GroupId id;
        LocalReplica here;
        Leading& leading;
        const GroupState& state;  // The proposed one, if there is one.
        Result<void> permitted;
        Result<void> has_room;
        std::uint64_t work = 0;
        Appended* last = nullptr;  // A large batch has several entries.
    };

    // batch.cc
    Task<void> serve();
    Result<Batch> begin_batch(GroupId id);
    std::uint64_t run_batch(GroupId id);
    Task<void> rest(GroupId id, Duration worked);
    void run_one(Batch& batch, QueuedWrite& write);
    [[nodiscard]] bool has_come(GroupId id, const TryResult& tried);
    Task<void> wait_outside(QueuedWrite& write, TryResult tried);
    void watch_entry(Batch& batch, QueuedWrite& write);
    void after_entry(QueuedWrite& write);
    Task<void> answer_when_acknowledged(QueuedWrite& write);
    void answer(QueuedWrite& write, const Result<void>& outcome);
    Task<Result<void>> await_applied(GroupId id, std::uint64_t life, raft::Position at);
    [[nodiscard]] Result<const Record*> home_of(GroupId id, const PendingWrite& pending) const;
    Task<Result<void>> await_acknowledged(GroupId id, const model::Context& context,
                                          PendingWrite& pending);
    void explain_entry(GroupId id, model::Explanation& into, const PendingWrite& pending);

    // write.cc
    Result<TryResult> check_and_append(Batch& batch, const model::Request& request,
                                       const LockWaits& waits);
    [[nodiscard]] Result<void> check_request_id(const Leading& leading,
                                                const model::Request& request) const;
    Result<TryResult> evaluate(Batch& batch, const model::Request& request, const LockWaits& waits);

    [[nodiscard]] static Result<void> check_standby(const GroupState& state);
    [[nodiscard]] Result<void> check_disks(GroupId id) const;

    StandbyGate& standbys_;
    Proposer& proposer_;
    base::IdMap<GroupId, Queue> queues_;  // The requests of the next batches.
    std::deque<GroupId> due_;  // Has each group whose queue is not empty, unless it rests.
    std::set<GroupId> resting_;
    std::list<Appended> appended_;
    std::list<Appended> settled_;  // Their fate is known.
    Queue answered_;               // Their callers have not been told yet.
    std::function<bool(GroupId)> has_room_ = [](GroupId) { return true; };
    CheckSender check_sender_ = [](NodeId) { return Result<void>(); };
    world::Signal has_work_{world_.scheduler()};
    world::Scope tasks_{world_.scheduler()};
};

}  // namespace distkv::partition
