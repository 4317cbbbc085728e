// The way of a request from its queue to its answer. writes.h has the diagram.

#include "partition/write/writes.h"

namespace distkv::partition {

using model::Reply;

namespace {

QueuedWrite& take_first(auto& queue) {
    QueuedWrite& first = queue.front();
    queue.pop_front();
    return first;
}

}  // namespace

Writes::Writes(LocalReplicas& replicas, StandbyGate& standbys, Proposer& proposer)
    : OnReplicas(replicas), standbys_(standbys), proposer_(proposer) {
    tasks_.spawn("writes", serve());
}

void Writes::enqueue(QueuedWrite& write) {
    CHECK(!proposer_.is_in_batch(), "the checks of a batch come after its last request");
    CHECK(!write.is_linked());
    CHECK(write.pending_.at.index == 0, "a write that has an entry never runs again");
    Queue& queue = queues_[write.group_];
    if (queue.empty()) {
        due_.push_back(write.group_);
        has_work_.wake_all();
    }
    queue.push_back(write);
}

Task<Result<Reply>> Writes::submit(GroupId id, const model::Request& request,
                                   const model::Context* awaited) {
    Result<Reply> reply;
    world::Signal has_reply(world_.scheduler());
    QueuedWrite write(replicas_, id, request, [&](Result<Reply>&& its) {
        reply = std::move(its);
        has_reply.wake_all();
    });
    write.awaited_ = awaited != nullptr ? awaited : write.awaited_;
    enqueue(write);
    co_await has_reply.wait();
    co_return reply;
}

// It runs after the tasks that were ready when it was woken, so their requests share batches. After
// much work it lets others run: without heartbeats, a busy leader would be deposed.
Task<void> Writes::serve() {
    for (;;) {
        for (; !settled_.empty(); settled_.pop_front()) {
            CHECK(settled_.front().fate.outcome.has_value());
            const Result<raft::Position>& fate = *settled_.front().fate.outcome;
            for (Queue& writes = settled_.front().writes; !writes.empty();) {
                QueuedWrite& write = take_first(writes);
                fate ? after_entry(write) : answer(write, std::unexpected(fate.error()));
            }
        }
        for (std::uint64_t work = 0; !due_.empty() && work < commands::kWorkAtOnce;
             due_.pop_front()) {
            work += run_batch(due_.front());
        }
        proposer_.end_pass();  // Its reading of the clock must not be older than a request.
        while (!answered_.empty()) {
            QueuedWrite& write = take_first(answered_);
            CHECK(write.reply_to_ != nullptr, "a write is answered once");
            std::exchange(write.reply_to_,
                          {})(write.failure_ ? std::unexpected(*std::move(write.failure_))
                                             : Result<Reply>(std::move(write.pending_.reply)));
        }
        if (due_.empty() && settled_.empty()) {
            co_await has_work_.wait();
        } else {
            co_await world_.yield();
        }
    }
}

Result<Writes::Batch> Writes::begin_batch(GroupId id) {
    const LocalReplica here = TRY(replicas_.here(id));
    Leading& leading = *TRY(replicas_.lead(id, here));
    Result<void> permitted = standbys_.check_permission(id, here);
    const GroupState& state =
        leading.proposals.state() ? *leading.proposals.state() : here.machine.now().state;
    return Batch{.id = id,
                 .here = here,
                 .leading = leading,
                 .state = state,
                 .permitted = permitted ? check_standby(state) : std::move(permitted),
                 .has_room = check_disks(id)};
}

// Returns its work. The requests that it leaves are the next batch, which checks everything again.
std::uint64_t Writes::run_batch(GroupId id) {
    if (resting_.contains(id)) {
        return 1;
    }
    Queue& queue = queues_[id];
    Result<Batch> batch = begin_batch(id);
    if (!batch) {
        while (!queue.empty()) {
            answer(take_first(queue), std::unexpected(batch.error()));
        }
        queues_.erase(id);
        return 1;
    }
    const bool rests = batch->state.has_twins && batch->leading.twin_lags;
    const MonoTime began = rests ? world_.mono_now() : MonoTime{};
    CHECK(!proposer_.is_in_batch(), "nothing else runs during a batch");
    proposer_.set_in_batch(true);
    for (; !queue.empty() && batch->work < commands::kWorkAtOnce; ++batch->work) {
        run_one(*batch, take_first(queue));
    }
    proposer_.set_in_batch(false);
    if (!queue.empty()) {
        due_.push_back(id);
    }
    if (rests && world_.mono_now() > began) {
        resting_.insert(id);
        tasks_.spawn("rest", rest(id, world_.mono_now() - began));
    }
    return batch->work;
}

// A partition splits because it is busy, and clients that wait for nothing else take all of its
// reactor. The copy for a twin, and the log after it, would then move more slowly than the log
// grows, so the split would never end. Therefore the next batch waits until the reactor has had as
// much spare time as the last one took. Where there is time to spare, that has soon happened. Reads
// and other partitions may leave none, so the rest has a limit.
Task<void> Writes::rest(GroupId id, Duration worked) {
    constexpr Duration kWorkedMax = std::chrono::milliseconds(100);
    constexpr int kHalvesMax = 8;
    worked = std::min(worked, kWorkedMax);
    const Duration wanted = world_.spare_time() + worked;
    for (int half = 0; half < kHalvesMax && world_.spare_time() < wanted; ++half) {
        co_await world_.sleep_for(worked / 2);
    }
    resting_.erase(id);
    due_.push_back(id);
    has_work_.wake_all();
}

void Writes::run_one(Batch& batch, QueuedWrite& write) {
    if (write.request_.context.explanation != nullptr) {
        proposer_.times = WriteTimes{.checking = world_.mono_now()};
    }
    Result<TryResult> tried = check_and_append(batch, write.request_, write.lock_waits_);
    if (!tried) {
        answer(write, std::unexpected(std::move(tried).error()));
    } else if (auto* const pending = std::get_if<PendingWrite>(&tried->result)) {
        write.pending_ = std::move(*pending);
        if (proposer_.times) {
            write.pending_.times.emplace(*proposer_.times).appended = world_.mono_now();
        }
        if (write.pending_.awaits_true_time) {
            write.interval_.emplace(replicas_.commit_wait());
        }
        write.pending_.at.index == 0 ? after_entry(write) : watch_entry(batch, write);
    } else {
        write.task_.spawn("wait", wait_outside(write, *std::move(tried)));
    }
    proposer_.times.reset();
}

// Other tasks run between a try and the start of its wait. Returns whether what it needs has
// come meanwhile, so that nothing would end the wait.
bool Writes::has_come(GroupId id, const TryResult& tried) {
    Leading* const leading = replicas_.lead_now(id).value_or(nullptr);
    if (leading == nullptr) {
        return true;  // The next batch says why.
    }
    const Record& record = store_.find(id)->now();
    if (const auto* const entry = std::get_if<AwaitApplied>(&tried.result)) {
        return entry->at.index <= record.mark.at.index || entry->at.term != leading->tenure.term;
    }
    if (const auto* const lock = std::get_if<AwaitLock>(&tried.result)) {
        // A Clear may wait for a transaction that has no key here.
        return !lock->key.empty() && !replicas_.holder_of(id, *leading, record, lock->key);
    }
    return std::holds_alternative<AwaitClock>(tried.result) && clock_.stamp_now();
}

// If a request waited within its batch, one locked key would stall the whole partition. Upkeep has
// no id, and waits for locks however long it takes.
Task<void> Writes::wait_outside(QueuedWrite& write, TryResult tried) {
    const model::Request& request = write.request_;
    const bool may_drive = std::holds_alternative<NeedsDriver>(tried.result) ||
                           (!request.clears && request.id.sequence != 0);
    if (has_come(write.group_, tried)) {
        tried = {Yield{}};
    } else if (may_drive && write.lock_waits_.needs_driver(tried)) {
        auto driven = co_await replicas_.drive(
            write.group_, request,
            {tried.is_large(), !write.lock_waits_.lists_keys() && !request.replay});
        if (!driven) {
            co_return answer(write, std::unexpected(std::move(driven).error()));
        }
        if (*driven) {
            write.pending_.reply = **std::move(driven);
            co_return answer(write, {});
        }
        write.lock_waits_.note_listing();
        tried = {Yield{}};
    }
    const Result<void> waited = co_await write.tries_.wait(tried, request.context);
    waited ? enqueue(write) : answer(write, waited);
}

void Writes::watch_entry(Batch& batch, QueuedWrite& write) {
    const raft::Position at = write.pending_.at;
    CHECK(at.index > batch.here.group.applied.at.index, "the batch has just appended to it");
    if (batch.last == nullptr || batch.last->writes.back().pending_.at != at) {
        const auto entry = appended_.emplace(appended_.end(), world_);
        entry->fate.then = [this, entry] {
            settled_.splice(settled_.end(), appended_, entry);
            has_work_.wake_all();
        };
        host_.watch(batch.id, at, entry->fate);
        batch.last = &*entry;
    }
    batch.last->writes.push_back(write);
}

void Writes::after_entry(QueuedWrite& write) {
    PendingWrite& pending = write.pending_;
    if (pending.times && pending.at.index > 0) {
        explain_entry(write.group_, *write.request_.context.explanation, pending);
    }
    const Result<const Record*> home = home_of(write.group_, pending);
    if (home && !(*home)->state.has_branches && write.awaited_->wants_vector) {
        pending.reply.vector = (*home)->vector();
    }
    if (!home) {
        answer(write, std::unexpected(home.error()));
    } else if ((*home)->state.has_branches || pending.awaits_true_time) {
        write.task_.spawn("acknowledge", answer_when_acknowledged(write));
    } else {
        answer(write, {});
    }
}

// Each request waits by its own level and stamp. A strong write is not done when its neighbour is.
Task<void> Writes::answer_when_acknowledged(QueuedWrite& write) {
    answer(write, co_await await_acknowledged(write.group_, *write.awaited_, write.pending_));
}

// The caller is told later, because it may destroy the write, and with it the task that runs now.
void Writes::answer(QueuedWrite& write, const Result<void>& outcome) {
    CHECK(!write.is_linked());
    if (!outcome) {
        write.failure_ = outcome.error();
    }
    write.interval_.reset();
    answered_.push_back(write);
    has_work_.wake_all();
}

// ---- Between the append of a write and its answer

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
    CHECK(replica->machine.now().mark.at.index >= pending.at.index, "only an applied write counts");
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

}  // namespace distkv::partition
