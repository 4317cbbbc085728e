// Carries out the effects of cores: a bounded number of groups per pass, one log append for all.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "shard/batch.h"
#include "shard/notes.h"

namespace distkv::shard {

using base::Errc;
using base::Result;
using world::Task;

namespace {

// Bounds a pass, so that frames and callers get a turn in between.
constexpr std::size_t kGroupsPerPass = 256;

// A batch of this size is submitted at once, so that the disk starts while the pass goes on.
constexpr std::size_t kBatchBytes = std::size_t{1} << 20;

// The pause before a machine that had no room is asked again.
constexpr time::Duration kApplyAgainAfter = 10ms;

}  // namespace

storage_log::Record note(GroupId group, Note number, base::Bytes value) {
    return storage_log::note(group, static_cast<std::uint64_t>(number), std::move(value));
}

void Host::Batch::add(storage_log::Record record) {
    bytes += record.body.size();
    records.push_back(std::move(record));
}

void Host::pass() {
    ++counts_.passes;
    Batch batch;
    for (std::size_t n = 0; n < kGroupsPerPass && !ready_.empty(); ++n) {
        Group* group = at(ready_.front());
        ready_.pop_front();
        if (group == nullptr || !group->ready) {
            continue;  // The group was destroyed, and perhaps created again.
        }
        group->ready = false;
        if (group->reopening) {
            continue;
        }
        drain(*group, batch);
        if (batch.bytes >= kBatchBytes) {
            submit(batch);
        }
    }
    submit(batch);
    flush_outboxes();
}

void Host::drain(Group& group, Batch& batch) {
    do {
        while (group.core.has_effects()) {
            obey(group, group.core.take_effects(), batch);
        }
        apply(group);
    } while (group.core.has_effects());
    tell_ceiling(group);
    note_sleep(group);
    const bool led = std::exchange(group.leads, group.core.role() == raft::Role::kLeader);
    if (group.leads && !led) {
        leads_more_.wake_all();
    }
    schedule(group);
}

void Host::obey(Group& group, raft::Effects effects, Batch& batch) {
    for (const raft::Persist& wanted : effects.persist) {
        persist(group, wanted, batch);
    }
    for (const raft::Message& message : effects.send) {
        send(group, message);
    }
    std::ranges::move(effects.apply, std::back_inserter(group.to_apply));
    for (const raft::Fetch& what : effects.fetch) {
        group.tasks.spawn("fetch", fetch(group, what));
    }
    for (const raft::Proposed& proposed : effects.proposed) {
        take_proposed(group, proposed);
    }
    for (const raft::ReadReady& read : effects.reads) {
        take_read(group, read);
    }
    for (const raft::ReplicaId to : effects.snapshots) {
        group.tasks.spawn("send_snapshot", send_snapshot(group, to));
    }
}

void Host::persist(Group& group, const raft::Persist& persist, Batch& batch) {
    if (persist.hard_state) {
        const raft::HardState& state = *persist.hard_state;
        batch.add(storage_log::hard_state(
            group.id, {.term = state.term, .vote = state.vote.value, .commit = state.commit}));
        if (state.ceiling != group.ceiling_written || state.repair != group.repair_written) {
            batch.add(note(group.id, Note::kPromises,
                           encode_promises({.ceiling = state.ceiling, .repair = state.repair})));
            group.ceiling_written = state.ceiling;
            group.repair_written = state.repair;
        }
    }
    if (persist.snapshot) {
        CHECK(group.staged && group.staged->mark == *persist.snapshot);
        put_install(group, batch);
    }
    for (const raft::Entry& entry : persist.entries) {
        batch.add(storage_log::entry(group.id, entry.index, entry.term, encode_for_log(entry)));
        group.active_at = world_.mono_now();
        group.log_bytes += raft::cost_of(entry);
    }
    const raft::Position last =
        persist.entries.empty() ? raft::Position{} : persist.entries.back().position();
    ++group.under_way;
    batch.promises.push_back({.group = group.id,
                              .life = group.life,
                              .sequence = persist.sequence,
                              .last = last,
                              .installs = persist.snapshot.has_value()});
    if (MUTANT(shard_counts_on_the_disk)) {
        group.core.step(world_.mono_now(), raft::Persisted{persist.sequence, last});
    }
    if (batch.bytes >= kBatchBytes) {
        submit(batch);
    }
}

// The cores hear of the write only when it is durable, or has failed.
void Host::submit(Batch& batch) {
    if (batch.records.empty()) {
        return;
    }
    log_->submit(std::move(batch.records),
                 [this, promises = std::move(batch.promises)](const Result<void>& outcome) mutable {
                     landed_.push_back({std::move(promises), outcome});
                     work_.wake_all();
                 });
    batch = {};
}

// Must run before anything else is written. A core must hear of a refusal before it asks for more,
// or the log would get entries after a gap.
void Host::take_landed() {
    while (!landed_.empty()) {
        const Landed landed = std::move(landed_.front());
        landed_.pop_front();
        for (const Promise& promise : landed.promises) {
            Group* group = at(promise.group, promise.life);
            if (group == nullptr) {
                continue;
            }
            --group->under_way;
            if (!landed.outcome) {
                // The log does not hold the values that were last handed to it.
                group->ceiling_written.reset();
                group->repair_written.reset();
                world_.mark(world::Mark::kPersistRefused);
                step(*group, raft::PersistRefused{promise.sequence});
                continue;
            }
            if (std::exchange(group->tells_damage, false)) {
                --damaged_;
                settle_damage();
            }
            if (promise.installs) {
                group->to_apply.clear();
                group->loading = true;
                group->tasks.spawn("load", load_staged(*group));
            }
            step(*group, raft::Persisted{promise.sequence, promise.last});
        }
    }
}

void Host::apply(Group& group) {
    if (group.to_apply.empty() || group.loading || world_.mono_now() < group.apply_again) {
        return;
    }
    std::vector<raft::Entry> entries;
    entries.reserve(group.to_apply.size());
    bool looks = false;
    while (!group.to_apply.empty() && !looks) {
        looks = group.machine->ends_batch(group.to_apply.front());
        entries.push_back(std::move(group.to_apply.front()));
        group.to_apply.pop_front();
    }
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
        group.to_apply.insert(group.to_apply.begin(), std::make_move_iterator(entries.begin()),
                              std::make_move_iterator(entries.end()));
        group.apply_again = world_.mono_now() + kApplyAgainAfter;
        return;
    }
    CHECK(entries.front().index == group.applied.at.index + 1);
    group.applied = std::move(after);
    group.unflushed_bytes += bytes;
    unflushed_bytes_ += bytes;
    counts_.entries_applied += entries.size();
    std::vector<Settled> settled;
    for (const raft::Entry& entry : entries) {
        if (group.pending.size() == 0) {
            break;
        }
        group.pending.applied(entry.position(), settled);
    }
    settle_all(settled);
    for (const CallNumber call : group.reads.applied(group.applied.at.index)) {
        settle(call, group.applied.at);
    }
    group.core.step(world_.mono_now(), raft::Applied{group.applied.at.index});
    if (is_over()) {
        retain_.wake_all();
    }
    if (!group.to_apply.empty()) {
        touch(group);
    }
}

// Reads entries that are no longer in the core's memory.
Task<void> Host::fetch(Group& group, raft::Fetch what) {
    raft::Fetched fetched{.what = what, .entries = co_await read_log(group.id, what)};
    const storage_log::GroupLog* log = log_->find(group.id);
    if (!fetched.entries && fetched.entries.error().code == Errc::kCorrupt && log != nullptr &&
        !log->holes().empty() && !group.reopening) {
        begin_anew(group);
        co_return;
    }
    step(group, std::move(fetched));
}

Task<Result<std::vector<raft::Entry>>> Host::committed(GroupId id, std::uint64_t after,
                                                       std::size_t bytes_max) {
    const Group* const group = at(id);
    if (group == nullptr || after >= group->applied.at.index) {
        co_return std::vector<raft::Entry>();
    }
    co_return co_await read_log(
        id, {.first = after + 1, .last = group->applied.at.index, .bytes_max = bytes_max});
}

bool Host::is_current(GroupId id) {
    Group* const group = at(id);
    if (group == nullptr || group->loading) {
        return false;
    }
    tell_contacts(*group);
    return group->applied.at.index >= group->core.commit() &&
           world_.mono_now() < group->core.lease_until();
}

Task<Result<std::vector<raft::Entry>>> Host::read_log(GroupId id, raft::Fetch what) {
    const auto records =
        CO_TRY(co_await log_->read(id, {.first = what.first, .last = what.last}, what.bytes_max));
    std::vector<raft::Entry> entries;
    for (const storage_log::Record& record : records) {
        entries.push_back(CO_TRY(raft::decode_from_log({record.index, record.term}, record.body)));
    }
    co_return entries;
}

}  // namespace distkv::shard
