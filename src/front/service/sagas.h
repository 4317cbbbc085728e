// Runs sagas (commands/coordination/sagas.h) by sending their moves. It keeps nothing of a saga, so
// any number of nodes may run the same one, and any of them may die.
#pragma once

#include <cstdint>

#include "commands/coordination/sagas.h"
#include "service/cluster.h"
#include "world/world.h"

namespace distkv::service {

// What the moves of this node have done.
struct SagaCounts {
    std::uint64_t done = 0;
    std::uint64_t compensated = 0;
    std::uint64_t abandoned = 0;
    std::uint64_t resumed = 0;
};

class Sagas {
public:
    Sagas(world::World& world, Cluster& cluster) : world_(world), cluster_(cluster) {}

    // All three raise `context.seen` to what they have seen.
    //
    // Sends one move. Errors are those of Cluster::run() and of commands::saga_answer_in().
    world::Task<base::Result<commands::SagaAnswer>> send(model::Context& context, model::Op move);

    // Runs a saga until it has ended or the budget is spent, and returns it as it was last seen.
    // It fails only if the saga is gone, or if the session must hear of a loss.
    world::Task<base::Result<commands::Saga>> run(model::Context& context, base::ByteView id,
                                                  commands::Saga saga);

    // Watches a saga for a second. If no other runner moves it, runs it while it makes progress.
    world::Task<void> resume(model::Context& context, base::ByteView id);

    [[nodiscard]] const SagaCounts& counts() const { return counts_; }

private:
    world::Task<base::Result<commands::SagaAnswer>> step(model::Context& context, base::ByteView id,
                                                         const commands::Saga& saga);

    world::World& world_;
    Cluster& cluster_;
    SagaCounts counts_;
};

}  // namespace distkv::service
