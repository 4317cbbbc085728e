// What happens to a write between its append and its answer.
#include "partition/write/evaluation.h"
#include "partition/write/writes.h"

namespace distkv::partition {

// The entry is applied. The store's step ends now, so it includes the entries applied with it.
void Writes::explain_entry(GroupId id, model::Explanation& into, const PendingWrite& pending) {
    using enum model::StepKind;
    const WriteTimes& times = *pending.times;
    const multiraft::GroupView* const group = host_.find(id);
    const MonoTime now = world_.mono_now();
    const MonoTime applying = std::max(times.appended, group == nullptr ? now : group->apply_began);
    const auto add = [&](MonoTime from, MonoTime until, model::Step step) {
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
Task<Result<void>> Writes::await_applied(GroupId id, std::uint64_t life, raft::Position at) {
    const multiraft::GroupView* const group = host_.find(id);
    if (group == nullptr || group->life != life || group->reopening) {
        co_return fail(Errc::kUnknown, "the replica was removed or restarted");
    }
    const bool is_applied = group->applied.at.index >= at.index;
    if (is_applied ? at.index > 0 && !group->core.log().holds(at)
                   : group->core.term() != at.term || !group->is_leader()) {
        co_return fail(Errc::kUnknown, "the leader has changed");
    }
    if (!is_applied) {
        CO_TRY(co_await host_.outcome(id, at));
    }
    co_return Result<void>();
}

Result<const Record*> Writes::home_of(GroupId id, const PendingWrite& pending) const {
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || replica->group.life != pending.life ||
        replica->machine.now().state.epoch != pending.epoch) {
        return fail(Errc::kUnknown, "the home of the partition has changed");
    }
    return &replica->machine.now();
}

// For a write that is applied: waits for the standbys, and for true time.
Task<Result<void>> Writes::await_acknowledged(GroupId id, const model::Context& context,
                                              PendingWrite& pending) {
    if (const GroupState& state = CO_TRY(home_of(id, pending))->state; state.has_branches) {
        CO_TRY(co_await standbys_.acknowledge(id, state, context, pending.reply));
    }
    if (pending.awaits_true_time) {
        if (auto passed = co_await replicas_.await_true_time(id, context, pending.reply.at);
            !passed) {
            co_return fail(Errc::kUnknown, passed.error().detail);
        }
    }
    co_return Result<void>();
}

Task<Result<void>> Writes::await_step(GroupId id, const model::Context& context,
                                      PendingWrite& pending) {
    std::optional<CommitWait::Interval> interval;
    if (pending.awaits_true_time) {
        interval.emplace(replicas_.commit_wait());
    }
    CO_TRY(co_await await_applied(id, pending.life, pending.at));
    co_return co_await await_acknowledged(id, context, pending);
}

// Makes the changes of an entry that was appended known to the writes after it.
void Writes::note_pending(GroupId id, Leading& leading, const storage::LogPlace& at,
                          Evaluation& evaluation) {
    for (auto& [name, key] : evaluation.workspace().keys()) {
        if (!key.changed) {
            continue;
        }
        leading.reaping.note_expiry(key.reap_at_ms());
        leading.active.note_changed(key, leading.writes.seen_);
        if (key.is_gone()) {
            leading.writes.gone_.add(name, key.written);
            leading.writes.removed_.add(name, leading.writes.newest());
        }
        store_.pool().put_pending(id, at, storage::PartName::of(key.name), key.core);
        for (const auto& [its, part] : key.parts) {
            if (part.changed && crdt::has_element(its.tag)) {
                store_.pool().put_pending(id, at,
                                          storage::PartName::of(key.name, its.tag, its.element),
                                          part.cells, !part.may_lack_strays);
            }
        }
    }
}

}  // namespace distkv::partition
