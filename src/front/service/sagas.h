// Runs sagas (commands/coordination/sagas.h) by sending their moves. A saga needs nothing that is
// kept here, so any number of nodes may run the same one, and any of them may die.
#pragma once

#include "commands/coordination/sagas.h"
#include "service/cluster.h"
#include "service/users.h"
#include "world/world.h"

namespace distkv::service {

// What the moves of this node have done.
struct SagaCounts {
    std::uint64_t done = 0;
    std::uint64_t compensated = 0;
    std::uint64_t abandoned = 0;
    std::uint64_t resumed = 0;
};

struct SagaName {
    Bytes id;
    // The names by which a user may have rights to its keyspace, and what each stood for when the
    // runner began. A child also has its parent's.
    std::map<std::string, KeyspaceId> keyspaces;
};

class Sagas {
public:
    Sagas(World& world, Cluster& cluster, Users& users)
        : world_(world), cluster_(cluster), users_(users) {}

    // Call it before the first move, while the names still stand for the saga's keyspace.
    SagaName name_of(ByteView id, const std::vector<std::string>& keyspaces);

    // All three raise `context.seen` to what they have seen.
    //
    // Sends one move. Errors are those of Keys::run() and of commands::saga_answer_in().
    Task<Result<commands::SagaAnswer>> send(model::Context& context, model::Op move);

    // Runs a saga until it has ended, its user is gone or the budget is spent, and returns it as
    // it was last seen.
    // It fails only if the saga is gone, or if the session must hear of a loss.
    Task<Result<commands::Saga>> run(model::Context& context, const SagaName& name,
                                     commands::Saga saga);

    // Takes over a saga whose runner may have died. It waits a second, and if no other runner has
    // moved the saga, runs it for as long as it makes progress. Returns why the saga must be
    // parked, or an empty text. A failing compensation may be costly, so it is retried only when
    // `is_parked` says that the parked saga has its turn.
    Task<ByteView> resume(model::Context& context, const SagaName& name, bool is_parked = false);

    // The sagas that this reactor has parked, by keyspace and id, each with the reason.
    std::map<std::pair<KeyspaceId, Bytes>, ByteView> parked;

    [[nodiscard]] const SagaCounts& counts() const { return counts_; }

private:
    Task<Result<commands::SagaAnswer>> step(model::Context& context, ByteView id,
                                            const commands::Saga& saga, Bytes rights);
    bool is_outdated(const SagaName& name);
    Result<Bytes> rights_of(const SagaName& name, const commands::Saga& saga);

    World& world_;
    Cluster& cluster_;
    Users& users_;
    SagaCounts counts_;
};

}  // namespace distkv::service
