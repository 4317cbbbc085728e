// Log retention: a machine is flushed when it has applied enough. Then its log is cut, except for
// the entries that slightly lagging members need.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "shard/batch.h"

namespace distkv::shard {

using base::Errc;
using base::Result;
using world::Task;

namespace {

// The pause after a flush failed on a full disk.
constexpr time::Duration kFlushAgainAfter = 1s;

// A log this short costs a start nothing, and spares new members a snapshot. It is cut only when
// its own group has the most to flush.
constexpr std::size_t kShortLogBytes = std::size_t{16} << 10;

// The flush threshold on a full disk, so that the log frees what it can.
constexpr std::size_t kFlushBytesFull = std::size_t{1} << 20;

}  // namespace

bool Host::is_over() const {
    return unflushed_bytes_ > (there_is_room_ ? options_.flush_bytes
                                              : std::min(options_.flush_bytes, kFlushBytesFull)) ||
           log_->bytes_live() > options_.retained_bytes_max;
}

// Returns the group with the most unflushed bytes whose machine is not busy. Returns null if no
// flush is due, or none would help.
Group* Host::wants_flush() {
    Group* most = nullptr;
    if (!is_over()) {
        return most;
    }
    for (auto& [id, group] : groups_) {
        if (group->unflushed_bytes > 0 && !group->machine_busy &&
            (most == nullptr || group->unflushed_bytes > most->unflushed_bytes)) {
            most = group.get();
        }
    }
    return most;
}

Task<void> Host::retain_loop() {
    for (;;) {
        Group* group = wants_flush();
        if (group == nullptr || flushing_) {
            co_await retain_.wait();
            continue;
        }
        flushing_ = true;
        // The flush runs in the group's scope, so it ends with the group, perhaps before it has
        // begun. `turn` lets the next flush start in that case, too.
        std::shared_ptr<void> turn(this, [](void* host) {
            static_cast<Host*>(host)->flushing_ = false;
            static_cast<Host*>(host)->retain_.wake_all();
        });
        group->tasks.spawn("flush", flush_alone(*group, std::move(turn)));
        if (std::exchange(last_flush_failed_, false)) {
            co_await world_.sleep_for(kFlushAgainAfter);
        }
    }
}

Task<void> Host::flush_alone(Group& group, std::shared_ptr<void>) {
    if (group.machine_busy) {
        co_return;  // It became busy since it was chosen. ~Busy wakes the loop again.
    }
    const Busy busy(*this, group);
    const Result<void> flushed = co_await flush(group);
    last_flush_failed_ = !flushed;
    if (!flushed && flushed.error().code != Errc::kFull && flushed.error().code != Errc::kRetry) {
        fail(flushed.error());
    }
}

Task<Result<void>> Host::flush(Group& group) {
    if (!MUTANT(shard_cuts_what_is_not_flushed)) {
        const Mark mark = CO_TRY(co_await group.machine->flush());
        CHECK(mark.at.index >= group.flushed);
        take_flushed(group, mark.at.index);
    } else {
        take_flushed(group, group.applied.at.index);
    }
    cut(group);
    ++counts_.flushes;
    unflushed_bytes_ = 0;
    for (const auto& [id, other] : groups_) {
        const std::uint64_t durable = other->machine->durable();
        if (durable > other->flushed && !other->machine_busy && !other->reopening) {
            take_flushed(*other, durable);
            if (other->log_bytes > kShortLogBytes) {
                cut(*other);
            }
        }
        unflushed_bytes_ += other->unflushed_bytes;
    }
    co_return Result<void>();
}

// Estimates the remaining unflushed bytes as if all entries had the same size.
void Host::take_flushed(Group& group, std::uint64_t index) {
    const std::uint64_t applied = group.applied.at.index;
    const std::uint64_t before = std::max<std::uint64_t>(1, applied - group.flushed);
    group.unflushed_bytes = group.unflushed_bytes / before * (applied - std::min(index, applied));
    group.flushed = index;
}

// When the disk fills up, entries kept only for others are cut at once. Otherwise nothing would
// ever free room, because without new entries nothing is flushed.
void Host::set_room(bool there_is) {
    const bool ends = there_is_room_ && !there_is;
    there_is_room_ = there_is;
    if (!ends) {
        return;
    }
    for (auto& [id, group] : groups_) {
        if (!group->machine_busy && !group->reopening) {
            cut(*group);
        }
    }
    retain_.wake_all();  // The flush threshold is lower now.
}

// Whether to keep the log for a reader that has it up to `held`. If not, because that is dearer or
// the disk is full, the reader gets a snapshot or a copy.
bool Host::keeps_for(const Group& group, std::uint64_t held) const {
    const std::size_t lag = group.flushed - std::min(group.flushed, held);
    return there_is_room_ && lag * bytes_each(group) <= options_.laggard_bytes_max;
}

std::size_t Host::bytes_each(const Group& group) {
    const raft::Log& log = group.core.log();
    return group.log_bytes / std::max<std::uint64_t>(1, log.last_index() - log.cut().index);
}

void Host::keep_log(GroupId id, std::uint64_t index) {
    if (Group* const group = at(id)) {
        group->kept_from = index;
        group->core.hold_for_others(keeps_for(*group, index) ? index : UINT64_MAX);
    }
}

void Host::pin_log(GroupId id, std::uint64_t index) {
    if (Group* const group = at(id)) {
        group->pinned_from = index;
    }
}

// The core forgets the entries before the log does, or it could ask for ones that are gone. If the
// log refuses the record, it only keeps more than is needed, until the next cut.
void Host::cut(Group& group) {
    const raft::Log& log = group.core.log();
    std::uint64_t index = std::min(group.flushed, group.pinned_from);
    for (const std::uint64_t held : {group.core.held_by_all(), group.kept_from}) {
        if (held < index && keeps_for(group, held)) {
            index = held;
        }
    }
    // A snapshot's receiver needs the log after it, or it would need one snapshot after another.
    if (group.outgoing && group.outgoing->offers > 0) {
        index = std::min(index, group.outgoing->mark.at.index);
    }
    if (index <= log.cut().index || group.core.snapshot_pending()) {
        return;
    }
    const raft::Position at{index, log.term_at(index).value()};
    Batch batch;
    batch.add(
        note(group.id, Note::kMembership, encode_members(*log.membership_at(index).membership)));
    batch.add(storage_log::cut(group.id, at.index, at.term));
    group.log_bytes -= std::min(group.log_bytes, (index - log.cut().index) * bytes_each(group));
    group.core.step(world_.mono_now(), raft::Cut{index});
    touch(group);
    submit(batch);
    ++counts_.cuts;
}

}  // namespace distkv::shard
