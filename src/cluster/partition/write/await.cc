// What happens to a write between its append and its answer.
#include "commands/active/merge.h"
#include "model/hidden.h"
#include "partition/write/evaluation.h"
#include "partition/write/writes.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using world::Task;

Result<Attempt> Writes::try_timed_write(GroupId id, const model::Request& request) {
    times_ = WriteTimes{.checking = world_.mono_now()};
    Result<Attempt> attempt = check_and_append(id, request);
    times_->appended = world_.mono_now();
    if (auto* const pending = attempt ? std::get_if<PendingWrite>(&attempt->result) : nullptr) {
        pending->times = times_;
    }
    times_.reset();
    return attempt;
}

// The entry is applied. The store's step ends now, so it includes the entries applied with it.
void Writes::explain_entry(GroupId id, model::Explanation& into, const PendingWrite& pending) {
    using enum model::StepKind;
    const WriteTimes& times = *pending.times;
    const multiraft::GroupView* const group = host_.find(id);
    const time::MonoTime now = world_.mono_now();
    const time::MonoTime applying =
        std::max(times.appended, group == nullptr ? now : group->apply_began);
    const auto add = [&](time::MonoTime from, time::MonoTime until, model::Step step) {
        step.node = world_.node();
        step.group = id;
        step.span = model::Span::of(from, until);
        into.add(std::move(step));
    };
    add(times.checking, times.stamping, {.kind = kChecked});
    add(times.stamping, times.evaluating, {.kind = kStamped, .at = pending.reply.at});
    add(times.evaluating, times.appended, {.kind = kAppended});
    add(times.appended, applying,
        {.kind = kCommitted, .at = pending.reply.at, .count = pending.at.index});
    add(applying, now, {.kind = kApplied});
}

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
        CO_TRY(co_await host_.outcome(id, at));
    }
    if (context.explanation != nullptr && pending.times && at.index > 0) {
        explain_entry(id, *context.explanation, pending);
    }
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || replica->machine.now().state.epoch != pending.epoch) {
        co_return base::fail(Errc::kUnknown, "the home of the partition has changed");
    }
    if (const GroupState& state = replica->machine.now().state; state.has_branches) {
        CO_TRY(co_await standbys_.acknowledge(id, state, context, pending.reply));
    } else if (context.wants_vector) {
        pending.reply.vector = replica->machine.now().vector();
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

void Writes::note_pending(Leading& leading, std::uint64_t index, Evaluation& evaluation) {
    for (auto& [name, key] : evaluation.workspace().keys()) {
        if (!key.changed) {
            continue;
        }
        leading.reaping.note_expiry(key.reap_at_ms());
        if (key.is_active && model::hidden_kind(name) == model::Hidden::kCounter) {
            leading.active.treasury.open.try_emplace(name);
        }
        if (key.is_active && commands::may_have_litter(key)) {
            leading.active.littered.join(leading.writes.seen_);
        }
        if (key.is_gone()) {
            leading.writes.gone_.add(name, key.written);
            leading.writes.removed_.add(name, leading.writes.newest());
        }
        leading.writes.overlay_.put(index, storage::key_prefix(key.name), key.core);
        for (auto& [field, part] : key.parts) {
            if (part.changed && crdt::has_element(field.first)) {
                leading.writes.overlay_.put(
                    index, storage::element_prefix(key.name, field.first, field.second),
                    part.cells);
            }
        }
    }
}

}  // namespace distkv::partition
