#include "wal/collector.h"

namespace distkv::wal {

namespace {

// Writers' blocks between two steps of collection. A writer waits for at most one block of copies.
constexpr std::uint64_t kBlocksPerCollection = 4;

// Freed in one step: small segments may come faster than steps.
constexpr int kFreedPerStep = 16;

}  // namespace

// Above this size, the live records of the oldest segment are copied forward.
std::uint64_t Collector::bytes_wanted() const {
    return options_.garbage_factor * index_.live_bytes() + 3 * options_.segment_bytes;
}

bool Collector::wants_collection() const {
    if (is_renewal_asked_ && !no_space_for_copies_) {
        return true;
    }
    return oldest_may_go() &&
           (!index_.is_needed(files_.oldest()) || files_.bytes() > bytes_wanted() || is_renewing());
}

bool Collector::is_renewing() const {
    return is_renewal_asked_ || (files_.count() > 0 && files_.oldest() <= renewed_until_);
}

Task<Result<void>> Collector::begin_renewal() {
    CO_TRY(co_await files_.remove_spares());
    const std::uint64_t newest = files_.newest();
    CO_TRY(co_await files_.next_segment());
    static_cast<void>(CO_TRY(co_await files_.write_block({})));
    renewed_until_ = newest;
    is_renewal_asked_ = false;
    co_return Result<void>();
}

bool Collector::oldest_may_go() const {
    return files_.count() > 1 && !no_space_for_copies_ && !holds_damage(files_.oldest());
}

// Collection also runs while writes keep coming, or a busy log would never free anything. It runs
// more often if the log has grown too large all the same.
bool Collector::collection_is_due() const {
    const std::uint64_t blocks = files_.bytes() > 2 * bytes_wanted() ? 1 : kBlocksPerCollection;
    return counts_.blocks - blocks_at_last_step_ >= blocks && wants_collection();
}

// A segment with unrepaired damage must stay, or the log could no longer say what is missing.
bool Collector::holds_damage(std::uint64_t segment) const {
    return std::ranges::any_of(files_.recovery().damage, [&](const Damage& damage) {
        if (damage.at.segment > segment) {
            return false;
        }
        return !damage.all_named || std::ranges::any_of(damage.lost, [&](const SummaryLine& line) {
            const GroupLog* const group = index_.find(line.group);
            return group != nullptr && !group->is_whole();
        });
    });
}

Task<Result<void>> Collector::collect() {
    blocks_at_last_step_ = counts_.blocks;
    for (int i = 0; i < kFreedPerStep; ++i) {
        if (!oldest_may_go() || index_.is_needed(files_.oldest())) {
            break;
        }
        CO_TRY(co_await files_.free_oldest(files_.oldest() > renewed_until_));
    }
    if (!wants_collection()) {
        co_return Result<void>();
    }
    Result<void> done;
    if (is_renewal_asked_) {
        done = co_await begin_renewal();
    } else {
        done = co_await copy_forward(CO_TRY(co_await gather(files_.oldest())));
    }
    if (!done && done.error().code == Errc::kFull) {
        no_space_for_copies_ = true;
        co_return Result<void>();
    }
    co_return done;
}

// Returns a batch of the segment's live records, with their bodies.
Task<Result<std::vector<GroupLog::Live>>> Collector::gather(std::uint64_t segment) {
    std::vector<GroupLog::Live> batch;
    std::size_t bytes = 0;
    const std::vector<GroupId> ids = index_.users_of(segment);
    for (const GroupId id : ids) {
        const GroupLog* const group = index_.find(id);
        if (group == nullptr) {
            continue;
        }
        std::vector<GroupLog::Live> live = group->live_in(segment);
        if (live.empty()) {
            index_.free_segment(id, segment);
        }
        for (GroupLog::Live& each : live) {
            if (bytes >= options_.batch_bytes) {
                co_return batch;
            }
            if (each.size > 0) {
                const std::uint64_t index = each.record.index;
                auto body = co_await files_.read(id, {index, index}, 1);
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

// Only the log's writer changes the index, and only when a block is durable. So a record that is
// live when the block is built is still live when it is written.
Task<Result<void>> Collector::copy_forward(std::vector<GroupLog::Live> live) {
    std::erase_if(live, [&](const GroupLog::Live& each) {
        const GroupLog* const group = index_.find(each.record.group);
        return group == nullptr || !group->is_live(each);
    });
    std::vector<const Record*> records;
    for (const GroupLog::Live& each : live) {
        records.push_back(&each.record);
    }
    const std::vector<Location> places = CO_TRY(co_await files_.write_block(records));
    for (std::size_t i = 0; i < live.size(); ++i) {
        index_.apply(*records[i], places[i], kRecordHeaderBytes + records[i]->body.size());
        ++counts_.records_copied;
    }
    co_return Result<void>();
}

}  // namespace distkv::wal
