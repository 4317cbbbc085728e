// Ends the transactions of the partitions that this reactor leads, also those whose driver is gone.
//
// As a decider, it has the owners of each decision finish, and then forgets the decision. As an
// owner, it asks the decider about an intent that stays, and aborts it if the attempt has failed.
#pragma once

#include "txn/parts.h"
#include "world/scope.h"

namespace distkv::txn {

class Finisher {
public:
    Finisher(const Parts& parts, Counts& counts) : parts_(parts), counts_(counts) {}

    // Runs until cancelled.
    Task<void> run();

    // Begins step 5. The standbys must have the decision.
    void finish(GroupId decider, KeyspaceId keyspace, partition::Decision decision);
    // Tells owners that an attempt has failed. Those that miss it find out by themselves.
    void abort(std::vector<partition::TxnCall> calls);

private:
    using Name = std::pair<GroupId, partition::AttemptId>;  // Of an intent or a decision.
    struct Known {
        bool is_busy = false;       // A task works on it.
        Hlc finished_at;            // Not 0: every owner of the decision has finished by then.
        std::uint64_t seen_in = 0;  // The last round that found it.
    };

    void look_at(GroupId group);
    // Returns whether a task should begin on it: it has stayed for a round, and none is running.
    bool is_due(const Name& name);
    Task<void> resume(GroupId decider, partition::TxnCall call, partition::Decision decision);
    Task<void> finish_owners(GroupId decider, KeyspaceId keyspace, partition::Decision decision);
    Task<void> inquire(GroupId owner, partition::TxnCall here, SlotId decider);
    Task<Result<partition::TxnReply>> ask(partition::TxnCall call);

    const Parts& parts_;
    Counts& counts_;
    std::map<Name, Known> known_;
    std::uint64_t round_ = 0;
    world::Scope tasks_{parts_.world.scheduler()};  // Last, so its tasks end first.
};

}  // namespace distkv::txn
