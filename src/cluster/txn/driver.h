// Runs requests as transactions over several partitions, by two-phase commit (decision 36). The
// partition of a request's first key is its *decider*, and that partition's leader drives it.
//
// Requests with the same first key wait in one *line*. The oldest of them form a *transaction
// batch*, and share one attempt (attempt.h). So a hot key is locked once for many requests.
#pragma once

#include "txn/attempt.h"
#include "txn/finisher.h"

namespace distkv::txn {

class Driver {
public:
    // From now on, the partitions hand it the requests that they cannot run alone.
    explicit Driver(Parts parts);
    ~Driver();
    Driver(const Driver&) = delete;
    Driver& operator=(const Driver&) = delete;

    // Runs until cancelled. It ends the transactions that other drivers have left.
    Task<void> recover() { return finisher_.run(); }

    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] const Parts& parts() const { return parts_; }

private:
    class Caller;
    using LineName = std::pair<GroupId, Bytes>;
    using Line = std::map<std::pair<std::uint64_t, model::ProposalId>, Member*>;  // By age.
    using Partition = std::pair<KeyspaceId, SlotId>;

    using Drive = partition::LocalReplicas::Drive;
    using Driven = partition::LocalReplicas::Driven;
    Task<Driven> drive(GroupId decider, const model::Request& request, Drive how);
    Task<Driven> read_past(const model::Request& request);
    Result<Member*> join(GroupId decider, const model::Request& request, bool is_large);
    Result<model::ProposalId> new_id();
    void enqueue(Member& member);
    void settle(Member& member, Result<model::Reply> result);
    void retire(Member& member);
    Task<void> drop_later(model::ProposalId id);

    Task<void> serve(LineName name);
    Task<void> await_turn();
    Task<void> run(std::vector<Member*> batch);
    std::vector<Member*> take_batch(Line& line);
    Result<std::unique_ptr<Attempt>> begin_attempt(const std::vector<Member*>& batch);
    Task<void> answer(std::unique_ptr<Attempt> attempt);
    void after_failure(Attempt& attempt, const Failure& failure);
    Task<void> enqueue_later(std::vector<Member*> members);
    Task<void> probe(Partition silent, partition::AttemptId id);

    Parts parts_;
    Counts counts_;
    Finisher finisher_{parts_, counts_};
    coordinator::RetryBudget retries_;
    // Invariant: a member without a result is in one line, in one attempt, or in a pause.
    std::map<model::ProposalId, std::unique_ptr<Member>> members_;
    std::map<LineName, Line> lines_;  // Each has a task, serve().
    // A request that needs one of these is refused before it locks hot keys. Each has a probe().
    std::set<Partition> silent_;
    // Large requests take turns. Invariant: ended <= drawn.
    std::uint64_t turns_drawn_ = 0;
    std::uint64_t turns_ended_ = 0;
    world::Signal turn_ended_{parts_.world.scheduler()};
    world::Scope tasks_{parts_.world.scheduler()};  // Last, so its tasks end first.
};

}  // namespace distkv::txn
