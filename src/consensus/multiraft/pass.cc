// Carries out the effects of cores: a bounded number of groups per pass, one log append for all.

#include "multiraft/group.h"
#include "multiraft/notes.h"

namespace distkv::multiraft {

namespace {

// Bounds a pass, so that frames and callers get a turn in between.
constexpr std::size_t kGroupsPerPass = 256;

// A batch of this size is submitted at once, so that the disk starts while the pass goes on.
constexpr std::size_t kBatchBytes = std::size_t{1} << 20;

// The pause before a machine that had no room is asked again.
constexpr Duration kApplyAgainAfter = 10ms;

}  // namespace

void Loop::Batch::add(wal::Record record) {
    bytes += record.body.size();
    records.push_back(std::move(record));
}

void Loop::pass() {
    Batch batch;
    for (std::size_t n = 0; n < kGroupsPerPass && !ready_.empty(); ++n) {
        Group* group = host_.find(ready_.front());
        ready_.pop_front();
        if (group == nullptr || !group->loop.is_ready) {
            continue;  // The group was destroyed, and perhaps created again.
        }
        group->loop.is_ready = false;
        if (group->reopening) {
            continue;
        }
        drain(*group, batch);
        if (batch.bytes >= kBatchBytes) {
            submit(batch);
        }
    }
    submit(batch);
    host_.outboxes.flush();
}

void Loop::drain(Group& group, Batch& batch) {
    do {
        while (group.core.has_effects()) {
            obey(group, group.core.take_effects(), batch);
        }
        apply(group);
    } while (group.core.has_effects());
    group.calls.after_pass();
    sleep_.after_pass(group);
    const bool led = std::exchange(group.leads, group.is_leader());
    if (group.leads && !led) {
        leads_more_.wake_all();
    }
    set_timer(group);
}

void Loop::obey(Group& group, raft::Effects effects, Batch& batch) {
    for (const raft::Persist& wanted : effects.persist) {
        persist(group, wanted, batch);
    }
    for (const raft::Message& message : effects.send) {
        host_.outboxes.add(group.id, message);
    }
    std::ranges::move(effects.apply, std::back_inserter(group.loop.to_apply));
    for (const raft::Fetch& what : effects.fetch) {
        group.tasks.spawn("fetch", fetch(group, what));
    }
    for (const raft::Proposed& proposed : effects.proposed) {
        group.calls.take(proposed);
    }
    for (const raft::ReadReady& read : effects.reads) {
        group.calls.take(read);
    }
    for (const raft::ReplicaId to : effects.snapshots) {
        group.tasks.spawn("send_snapshot", snapshots_.send(group, to));
    }
}

void Loop::persist(Group& group, const raft::Persist& persist, Batch& batch) {
    if (persist.hard_state) {
        const raft::HardState& state = *persist.hard_state;
        batch.add(wal::hard_state(
            group.id, {.term = state.term, .vote = state.vote.value, .commit = state.commit}));
        if (state.ceiling != group.loop.ceiling_written ||
            state.repair != group.loop.repair_written) {
            batch.add(note(group.id, Note::kPromises,
                           encode_promises({.ceiling = state.ceiling, .repair = state.repair})));
            group.loop.ceiling_written = state.ceiling;
            group.loop.repair_written = state.repair;
        }
    }
    if (persist.snapshot) {
        for (wal::Record& record : snapshots_.prepare_install(group, *persist.snapshot)) {
            batch.add(std::move(record));
        }
    }
    for (const raft::Entry& entry : persist.entries) {
        batch.add(wal::entry(group.id, entry.index, entry.term, encode_for_log(entry)));
        sleep_.keep_awake(group);
        Retention::after_append(group, raft::cost_of(entry));
    }
    const raft::Position last =
        persist.entries.empty() ? raft::Position{} : persist.entries.back().position();
    ++group.loop.writes_in_flight;
    batch.writes.push_back({.group = group.id,
                            .life = group.life,
                            .sequence = persist.sequence,
                            .last = last,
                            .installs = persist.snapshot.has_value()});
    if (MUTANT(multiraft_counts_on_the_disk)) {
        group.core.step(host_.world.mono_now(), raft::Persisted{persist.sequence, last});
    }
    if (batch.bytes >= kBatchBytes) {
        submit(batch);
    }
}

// The cores hear of the write only when it is durable, or has failed.
void Loop::submit(Batch& batch) {
    if (batch.records.empty()) {
        return;
    }
    host_.log->submit(std::move(batch.records), [this, writes = std::move(batch.writes)](
                                                    const Result<void>& outcome) mutable {
        completed_.push_back({std::move(writes), outcome});
        work_.wake_all();
    });
    batch = {};
}

void Loop::write(std::vector<wal::Record> records) {
    Batch batch{.records = std::move(records)};
    submit(batch);
}

// Must run before anything else is written. A core must hear of a refusal before it asks for more,
// or the log would get entries after a gap.
void Loop::take_completed() {
    while (!completed_.empty()) {
        const Completed completed = std::move(completed_.front());
        completed_.pop_front();
        for (const Write& write : completed.writes) {
            Group* group = host_.find(write.group, write.life);
            if (group == nullptr) {
                continue;
            }
            CHECK(group->loop.writes_in_flight > 0);
            --group->loop.writes_in_flight;
            if (!completed.outcome) {
                // The log does not hold the values that were last handed to it.
                group->loop.ceiling_written.reset();
                group->loop.repair_written.reset();
                host_.world.mark(world::Mark::kPersistRefused);
                step(*group, raft::PersistRefused{write.sequence});
                continue;
            }
            replicas_.after_write(*group);
            if (write.installs) {
                group->loop.to_apply.clear();
                snapshots_.install(*group);
            }
            step(*group, raft::Persisted{write.sequence, write.last});
        }
    }
}

void Loop::apply(Group& group) {
    std::vector<raft::Entry>& waiting = group.loop.to_apply;
    if (waiting.empty() || group.loading) {
        return;
    }
    const MonoTime began = host_.world.mono_now();
    if (began < group.loop.apply_again) {
        return;
    }
    const auto last = std::find_if(waiting.begin(), waiting.end() - 1, [&](const raft::Entry& one) {
        return group.machine->ends_batch(one);
    });
    const std::span<const raft::Entry> entries(waiting.begin(), last + 1);
    Mark after = {.at = entries.back().position(), .membership = {}};
    std::size_t bytes = 0;
    bool same_members = true;
    for (const raft::Entry& entry : entries) {
        bytes += std::max(raft::cost_of(entry), kEntryBytesMin);
        if (entry.kind == raft::EntryKind::kMembership) {
            auto membership = raft::Membership::decode(entry.body.view());
            CHECK(membership.has_value());
            after.membership = *std::move(membership);
            same_members = false;
        }
    }
    if (same_members) {
        after.membership = group.applied.membership;
    }
    const Result<void> outcome = group.machine->apply(entries, after);
    if (!outcome) {
        if (outcome.error().code != Errc::kRetry) {
            fail(outcome.error());
        }
        group.loop.apply_again = host_.world.mono_now() + kApplyAgainAfter;
        return;
    }
    CHECK(entries.front().index == group.applied.at.index + 1);
    group.applied = std::move(after);
    group.apply_began = began;
    host_.counts.entries_applied += entries.size();
    group.calls.after_apply(entries);
    waiting.erase(waiting.begin(), last + 1);
    group.core.step(began, raft::Applied{group.applied.at.index});
    retention_.after_apply(group, bytes);
    if (!waiting.empty()) {
        make_ready(group);
    }
}

// Reads entries that are no longer in the core's memory.
Task<void> Loop::fetch(Group& group, raft::Fetch what) {
    raft::Fetched fetched{.what = what,
                          .entries = co_await read_entries(*host_.log, group.id, what)};
    const wal::GroupLog* log = host_.log->find(group.id);
    if (!fetched.entries && fetched.entries.error().code == Errc::kCorrupt && log != nullptr &&
        !log->holes().empty() && !group.reopening) {
        replicas_.restart(group);
        co_return;
    }
    step(group, std::move(fetched));
}

Task<Result<std::vector<raft::Entry>>> read_entries(wal::Log& log, GroupId id, raft::Fetch what) {
    const auto records =
        CO_TRY(co_await log.read(id, {.first = what.first, .last = what.last}, what.bytes_max));
    std::vector<raft::Entry> entries;
    for (const wal::Record& record : records) {
        entries.push_back(CO_TRY(raft::decode_from_log({record.index, record.term}, record.body)));
    }
    co_return entries;
}

}  // namespace distkv::multiraft
