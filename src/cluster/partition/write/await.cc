// What a write waits for between its append and its answer.
#include "partition/write/writes.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using world::Task;

// Time may have passed since the write began, and its entry may be applied already.
Task<Result<void>> Writes::await_entry(GroupId id, const model::Context& context,
                                       PendingWrite& pending) {
    const multiraft::GroupView* const group = host_.find(id);
    if (group == nullptr || group->life != pending.life || group->reopening) {
        co_return base::fail(Errc::kUnknown, "the replica was removed or restarted");
    }
    const raft::Position at = pending.at;
    const bool is_applied = group->applied.at.index >= at.index;
    if (is_applied ? at.index > 0 && !group->core.log().holds(at)
                   : group->core.term() != at.term || !group->is_leader()) {
        co_return base::fail(Errc::kUnknown, "the leader has changed");
    }
    if (!is_applied) {
        const bool explains = context.explanation != nullptr;
        const time::MonoTime began = explains ? world_.mono_now() : time::MonoTime{};
        CO_TRY(co_await host_.outcome(id, at));
        if (explains) {
            replicas_.explain(id, context, began,
                              {.kind = model::StepKind::kCommitted,
                               .index = at.index,
                               .term = at.term,
                               .at = pending.reply.at});
        }
    }
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || replica->machine.now().state.epoch != pending.epoch) {
        co_return base::fail(Errc::kUnknown, "the home of the partition has changed");
    }
    if (const GroupState& state = replica->machine.now().state; state.has_branches) {
        CO_TRY(co_await standbys_.acknowledge(id, state, context, pending.reply));
    }
    co_return Result<void>();
}

Task<Result<void>> Writes::await_entry_and_time(GroupId id, const model::Context& context,
                                                PendingWrite& pending) {
    const CommitWait::Interval interval(replicas_.commit_wait());
    CO_TRY(co_await await_entry(id, context, pending));
    if (auto passed = co_await replicas_.await_true_time(id, context, pending.reply.at); !passed) {
        co_return base::fail(Errc::kUnknown, passed.error().detail);
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
