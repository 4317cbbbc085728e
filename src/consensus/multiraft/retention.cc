#include "multiraft/retention.h"

#include "multiraft/group.h"

namespace distkv::multiraft {

namespace {

// The pause after a flush failed on a full disk.
constexpr Duration kFlushAgainAfter = 1s;

// A log this short costs a start nothing, and spares new members a snapshot. It is cut only when
// its own group has the most to flush.
constexpr std::size_t kShortLogBytes = std::size_t{16} << 10;

// The flush threshold on a full disk, so that the log frees what it can.
constexpr std::size_t kFlushBytesFull = std::size_t{1} << 20;

// Estimates the remaining unflushed bytes as if all entries had the same size.
void set_flushed(Group& group, std::uint64_t index) {
    const std::uint64_t applied = group.applied.at.index;
    const std::uint64_t before = std::max<std::uint64_t>(1, applied - group.retention.flushed);
    group.retention.unflushed_bytes =
        group.retention.unflushed_bytes / before * (applied - std::min(index, applied));
    group.retention.flushed = index;
}

}  // namespace

bool Backlog::is_flush_due(const HostOptions& options) const {
    const std::size_t threshold =
        has_room ? options.flush_bytes : std::min(options.flush_bytes, kFlushBytesFull);
    return unflushed_bytes > threshold || log_bytes > options.retained_bytes_max;
}

bool LogNeeds::is_worth_keeping_after(std::uint64_t index) const {
    const std::size_t lag = flushed - std::min(flushed, index);
    return has_room && lag * entry_bytes <= laggard_bytes_max;
}

std::uint64_t LogNeeds::cut_index() const {
    std::uint64_t index = std::min({flushed, pinned, offered});
    for (const std::uint64_t reader : {members, outsider}) {
        if (reader < index && is_worth_keeping_after(reader)) {
            index = reader;
        }
    }
    return index;
}

Retention::Retention(Context& host, Loop& loop)
    : host_(host), loop_(loop), changed_(host.world.scheduler()) {}

void Retention::after_append(Group& group, std::size_t bytes) {
    group.retention.log_bytes += bytes;
}

void Retention::after_log_reset(Group& group) {
    group.retention.log_bytes = 0;
}

void Retention::after_apply(Group& group, std::size_t bytes) {
    group.retention.unflushed_bytes += bytes;
    unflushed_bytes_ += bytes;
    if (is_flush_due()) {
        changed_.wake_all();
    }
}

void Retention::after_load(Group& group) {
    group.retention.flushed = group.applied.at.index;
    group.retention.unflushed_bytes = 0;
}

Guard Retention::occupy(Group& group) {
    CHECK(!group.machine_busy);
    group.machine_busy = true;
    return on_exit([this, &group] {
        group.machine_busy = false;
        group.machine_idle.wake_all();
        changed_.wake_all();
    });
}

bool Retention::is_flush_due() const {
    return Backlog{.unflushed_bytes = unflushed_bytes_,
                   .log_bytes = host_.log->bytes_live(),
                   .has_room = host_.has_room}
        .is_flush_due(host_.options);
}

void Retention::flush_soon(Group& group) {
    group.retention.flush_wanted = group.applied.at.index;
    if (group.retention.flushed < group.retention.flush_wanted) {
        changed_.wake_all();
    }
}

// Returns the group with the most unflushed bytes whose machine is not busy. Returns null if no
// flush is due or wanted, or none would help.
Group* Retention::next_to_flush() const {
    Group* most = nullptr;
    const bool is_due = is_flush_due();
    for (auto& [id, group] : host_.groups) {
        const bool is_wanted = group->retention.flushed <
                               std::min(group->retention.flush_wanted, group->applied.at.index);
        if ((is_wanted || (is_due && group->retention.unflushed_bytes > 0)) &&
            !group->machine_busy &&
            (most == nullptr ||
             group->retention.unflushed_bytes > most->retention.unflushed_bytes)) {
            most = group.get();
        }
    }
    return most;
}

Task<void> Retention::run() {
    for (;;) {
        if (std::exchange(last_flush_failed_, false)) {
            co_await host_.world.sleep_for(kFlushAgainAfter);
        }
        Group* group = next_to_flush();
        if (group == nullptr || flushing_) {
            co_await changed_.wait();
            continue;
        }
        flushing_ = true;
        // The flush runs in the group's scope, so it ends with the group, perhaps before it has
        // begun. `turn` lets the next flush start in that case, too.
        Guard turn = on_exit([this] {
            flushing_ = false;
            changed_.wake_all();
        });
        group->tasks.spawn("flush", flush_in_turn(*group, std::move(turn)));
    }
}

Task<void> Retention::flush_in_turn(Group& group, Guard) {
    if (group.machine_busy) {
        co_return;  // It became busy since it was chosen. Its guard wakes run() again.
    }
    const Guard busy = occupy(group);
    const Result<void> flushed = co_await flush(group);
    last_flush_failed_ = !flushed;
    if (!flushed && flushed.error().code != Errc::kFull && flushed.error().code != Errc::kRetry) {
        loop_.fail(flushed.error());
    }
}

Task<Result<void>> Retention::flush(Group& group) {
    if (!MUTANT(multiraft_cuts_what_is_not_flushed)) {
        const Mark mark = CO_TRY(co_await group.machine->flush());
        CHECK(mark.at.index >= group.retention.flushed);
        set_flushed(group, mark.at.index);
    } else {
        set_flushed(group, group.applied.at.index);
    }
    cut(group);
    ++host_.counts.flushes;
    unflushed_bytes_ = 0;
    for (const auto& [id, other] : host_.groups) {
        const std::uint64_t durable = other->machine->durable();
        if (durable > other->retention.flushed && !other->machine_busy && !other->reopening) {
            set_flushed(*other, durable);
            if (other->retention.log_bytes > kShortLogBytes) {
                cut(*other);
            }
        }
        unflushed_bytes_ += other->retention.unflushed_bytes;
    }
    co_return Result<void>();
}

// When the disk fills up, entries kept only for others are cut at once. Otherwise nothing would
// ever free room, because without new entries nothing is flushed.
void Retention::after_disk_filled() {
    for (auto& [id, group] : host_.groups) {
        if (!group->machine_busy && !group->reopening) {
            cut(*group);
        }
    }
    changed_.wake_all();  // The flush threshold is lower now.
}

void Retention::keep_log(Group& group, std::uint64_t index) const {
    group.retention.kept_from = index;
    group.core.hold_for_others(needs_of(group).is_worth_keeping_after(index) ? index : UINT64_MAX);
}

void Retention::pin_log(Group& group, std::uint64_t index) {
    group.retention.pinned_from = index;
}

LogNeeds Retention::needs_of(const Group& group) const {
    const raft::Log& log = group.core.log();
    const std::uint64_t entries = std::max<std::uint64_t>(1, log.last_index() - log.cut().index);
    return {.flushed = group.retention.flushed,
            .pinned = group.retention.pinned_from,
            .offered = group.snapshots.offered_index(),
            .members = group.core.held_by_all(),
            .outsider = group.retention.kept_from,
            .entry_bytes = group.retention.log_bytes / entries,
            .laggard_bytes_max = host_.options.laggard_bytes_max,
            .has_room = host_.has_room};
}

// The core forgets the entries before the log does, or it could ask for ones that are gone. If the
// log refuses the record, it only keeps more than is needed, until the next cut.
void Retention::cut(Group& group) {
    const raft::Log& log = group.core.log();
    const LogNeeds needs = needs_of(group);
    const std::uint64_t index = needs.cut_index();
    if (index <= log.cut().index || group.core.snapshot_pending()) {
        return;
    }
    const raft::Position at{index, log.term_at(index).value()};
    std::vector records = {
        note(group.id, Note::kMembership, encode_members(*log.membership_at(index).membership)),
        wal::cut(group.id, at.index, at.term)};
    group.retention.log_bytes -=
        std::min(group.retention.log_bytes, (index - log.cut().index) * needs.entry_bytes);
    group.core.step(host_.world.mono_now(), raft::Cut{index});
    loop_.make_ready(group);
    loop_.write(std::move(records));
    ++host_.counts.cuts;
}

}  // namespace distkv::multiraft
