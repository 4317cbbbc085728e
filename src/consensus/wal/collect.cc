// Frees segments, always oldest first: a record may undo an earlier one (a cut, a truncation, a
// newer hard state), so none may go while an earlier one stays.

#include "wal/log.h"
#include "wal/segments.h"

namespace distkv::wal {

namespace {

// Writers' blocks between two steps of collection. A writer waits for at most one block of copies.
constexpr std::uint64_t kBlocksPerCollection = 4;

// Freed in one step: small segments may come faster than steps.
constexpr int kFreedPerStep = 16;

}  // namespace

// Above this size, the live records of the oldest segment are copied forward.
std::uint64_t Log::bytes_wanted() const {
    return options_.garbage_factor * live_bytes_ + 3 * options_.segment_bytes;
}

bool Log::wants_collection() const {
    if (is_renewal_asked_ && !no_space_for_copies_) {
        return true;
    }
    return oldest_may_go() &&
           (segments_.begin()->second.live.empty() || bytes() > bytes_wanted() || is_renewing());
}

void Log::renew() {
    is_renewal_asked_ = true;
    work_.wake_all();
}

bool Log::is_renewing() const {
    return is_renewal_asked_ || (!segments_.empty() && segments_.begin()->first <= renewed_until_);
}

// Requires that no block is in flight.
Task<Result<void>> Log::begin_renewal() {
    while (!spares_.empty()) {
        const Spare spare = std::move(spares_.back());
        spares_.pop_back();
        CO_TRY(co_await world_.disk().remove(spare.path));
    }
    const std::uint64_t newest = segments_.empty() ? 0 : segments_.rbegin()->first;
    CO_TRY(co_await next_segment());
    static_cast<void>(CO_TRY(co_await write_block({})));
    renewed_until_ = newest;
    is_renewal_asked_ = false;
    co_return Result<void>();
}

bool Log::oldest_may_go() const {
    return segments_.size() > 1 && !no_space_for_copies_ && !holds_damage(segments_.begin()->first);
}

// Collection also runs while writes keep coming, or a busy log would never free anything. It runs
// more often if the log has grown too large all the same.
bool Log::collection_is_due() const {
    const std::uint64_t blocks = bytes() > 2 * bytes_wanted() ? 1 : kBlocksPerCollection;
    return blocks_since_collection_ >= blocks && wants_collection();
}

// Such a segment must stay: once it is freed, the log could no longer say what is missing.
bool Log::holds_damage(std::uint64_t segment) const {
    return std::ranges::any_of(recovery_.damage, [&](const Damage& damage) {
        if (damage.at.segment > segment) {
            return false;
        }
        return !damage.all_named || std::ranges::any_of(damage.lost, [&](const SummaryLine& line) {
            const GroupLog* const group = find(line.group);
            return group != nullptr && !group->is_whole();
        });
    });
}

// One step, so that writers do not wait for long.
Task<Result<void>> Log::collect() {
    blocks_since_collection_ = 0;
    for (int i = 0; i < kFreedPerStep; ++i) {
        if (!oldest_may_go() || !segments_.begin()->second.live.empty()) {
            break;
        }
        CO_TRY(co_await free_oldest());
    }
    if (!wants_collection()) {
        co_return Result<void>();
    }
    Result<void> done;
    if (is_renewal_asked_) {
        done = co_await begin_renewal();
    } else {
        done = co_await copy_forward(CO_TRY(co_await gather(segments_.begin()->first)));
    }
    if (!done && done.error().code == Errc::kFull) {
        no_space_for_copies_ = true;
        co_return Result<void>();
    }
    co_return done;
}

// Returns a batch of the segment's live records, with their bodies.
Task<Result<std::vector<GroupLog::Live>>> Log::gather(std::uint64_t segment) {
    std::vector<GroupLog::Live> batch;
    std::size_t bytes = 0;
    std::vector<GroupId> ids;
    for (const auto& [id, count] : segments_.at(segment).live) {
        ids.push_back(id);
    }
    for (const GroupId id : ids) {
        const auto found = groups_.find(id);
        if (found == groups_.end()) {
            continue;
        }
        std::vector<GroupLog::Live> live = found->second.live_in(segment);
        if (live.empty()) {
            found->second.free_segment(segment, *this);
        }
        for (GroupLog::Live& each : live) {
            if (bytes >= options_.batch_bytes) {
                co_return batch;
            }
            if (each.size > 0) {
                const std::uint64_t index = each.record.index;
                auto body = co_await read(id, {index, index}, 1);
                if (!body) {
                    continue;  // Gone meanwhile, or damaged: then the segment is kept.
                }
                each.record.body = std::move(body->front().body);
            }
            bytes += kRecordHeaderBytes + each.record.body.size();
            batch.push_back(std::move(each));
        }
    }
    co_return batch;
}

// Only this writer changes the index, and only when a block is durable. So a record that is live
// when the block is built is still live when it is written.
Task<Result<void>> Log::copy_forward(std::vector<GroupLog::Live> live) {
    std::erase_if(live, [&](const GroupLog::Live& each) {
        const auto found = groups_.find(each.record.group);
        return found == groups_.end() || !found->second.is_live(each);
    });
    std::vector<const Record*> records;
    for (const GroupLog::Live& each : live) {
        records.push_back(&each.record);
    }
    const std::vector<Location> places = CO_TRY(co_await write_block(records));
    for (std::size_t i = 0; i < live.size(); ++i) {
        apply(*records[i], places[i], kRecordHeaderBytes + records[i]->body.size());
        ++counts_.records_copied;
    }
    co_return Result<void>();
}

Task<Result<void>> Log::free_oldest() {
    const auto oldest = segments_.begin();
    CHECK(oldest->second.live.empty() && segments_.size() > 1);
    const std::uint64_t number = oldest->first;
    std::shared_ptr<world::File> file = std::move(oldest->second.file);
    segments_.erase(oldest);
    if (!co_await keep_as_spare(number, std::move(file))) {
        CO_TRY(co_await world_.disk().remove(path_of(number)));
    }
    CO_TRY(co_await world_.disk().sync_directory(options_.directory));
    ++counts_.segments_freed;
    co_return Result<void>();
}

// Returns false, among other cases, while reads in flight still need the file's contents.
Task<bool> Log::keep_as_spare(std::uint64_t number, std::shared_ptr<world::File> file) {
    if (spares_.size() >= options_.spare_segments || file.use_count() > 1 ||
        file->size() < options_.segment_bytes || number <= renewed_until_) {
        co_return false;
    }
    std::string path = options_.directory + "/" + spare_name(number);
    if (!co_await world_.disk().rename(path_of(number), path)) {
        co_return false;
    }
    spares_.push_back({std::move(path), std::move(file)});
    co_return true;
}

}  // namespace distkv::wal
