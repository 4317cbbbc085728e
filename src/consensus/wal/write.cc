// The one writer: takes the waiting submissions, writes them as a block, and answers the callers.

#include "wal/log.h"
#include "world/deadline.h"

namespace distkv::wal {

namespace {

// Submissions of a durable block that are answered in one go.
constexpr std::size_t kToldAtOnce = 32;

// With no block in flight, this many submissions (or half of the block's, if that is more) are
// answered before the next block is closed. With more writers than that, half of them keep the disk
// busy.
constexpr std::size_t kToldFirst = 64;

// Blocks up to this size overwrite zeros that are there already: a sync that need not extend the
// file takes two thirds of the time. Larger blocks gain a twentieth, which the zeros cost.
constexpr std::size_t kSmallBlockBytes = std::size_t{32} << 10;

}  // namespace

// A block, from when it is built until it is durable or taken back.
struct Log::Block {
    Location at;
    std::size_t size = 0;
    Bytes bytes;  // Emptied once they are handed to the disk.
    std::vector<Location> places;
    Summary summary_before;     // Restored if the block is taken back.
    bool zeros_behind = false;  // Also write zeros behind it, for later small blocks.
};

// A task in write(). Answers come in the order of submission, so these form a queue.
struct Log::Waiting {
    explicit Waiting(Log& owner) : log(owner), changed(owner.world_.scheduler()) {}
    ~Waiting() {
        if (number && !answer) {
            log.waiting_[*number - log.first_waiting_] = nullptr;
        }
    }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

    Log& log;
    std::optional<std::uint64_t> number;
    std::optional<Result<void>> answer;
    world::Signal changed;
};

void Log::submit(std::vector<Record> records, Done done) {
    if (failed_) {
        CHECK(done != nullptr);
        done(std::unexpected(*failed_));
        return;
    }
    std::size_t bytes = 0;
    for (const Record& record : records) {
        bytes += kRecordHeaderBytes + record.body.size();
    }
    CHECK(bytes <= base::limits::kLogSubmissionBytesMax);
    queue_.push_back({std::move(records), std::move(done), bytes});
    queue_bytes_ += bytes;
    work_.wake_all();
}

Task<Result<void>> Log::write(std::vector<Record> records) {
    if (failed_) {
        co_return std::unexpected(*failed_);
    }
    Waiting waiting(*this);
    waiting.number = first_waiting_ + waiting_.size();
    waiting_.push_back(&waiting);
    submit(std::move(records), nullptr);  // No callback: answer() finds the task in `waiting_`.
    while (!waiting.answer) {
        co_await waiting.changed.wait();
    }
    co_return std::move(*waiting.answer);
}

void Log::answer(const Submission& submission, const Result<void>& result) {
    if (submission.done != nullptr) {
        submission.done(result);
        return;
    }
    Waiting* const waiting = waiting_.front();
    waiting_.pop_front();
    ++first_waiting_;
    if (waiting != nullptr) {  // Else it was cancelled.
        waiting->answer = result;
        waiting->changed.wake_all();
    }
}

// The submissions of one block, from leaving the queue until all are answered.
struct Log::Batch {
    std::vector<Submission> submissions;
    std::size_t bytes = 0;
    bool behind = false;         // Queued while another block was in flight.
    std::size_t told = 0;        // Submissions answered.
    std::size_t placed = 0;      // Records of those submissions.
    std::optional<Block> block;  // Set once the block is built.
    std::optional<Result<void>> outcome;

    [[nodiscard]] bool all_told() const { return told == submissions.size(); }
};

// While one block is in flight, the writers of the previous one are answered, and they submit what
// the next one will hold. Once that is worth a block of its own, it is queued at once, so that the
// disk can go on without waiting for us.
Task<Error> Log::run() {
    std::deque<Batch> in_flight;  // At most two, in order.
    std::optional<Batch> landed;
    world::Scope flights(world_.scheduler());
    for (;;) {
        if (may_launch(in_flight, landed)) {
            const bool behind = !in_flight.empty();
            in_flight.push_back(
                take_batch(behind ? balanced_bytes(in_flight.front()) : options_.batch_bytes));
            in_flight.back().behind = behind;
            counts_.blocks_behind += behind ? 1 : 0;
            flights.spawn("log_block", write_batch(in_flight.back()));
        }
        if (landed) {
            tell_some(*landed);
            if (landed->all_told()) {
                landed.reset();
            }
            // The answered callers may have more to write. But a yield lasts until the reactor has
            // sent its replies, and the disk must not idle that long if a block can begin.
            if (!may_launch(in_flight, landed)) {
                co_await world_.yield();
            }
        } else if (!in_flight.empty() && !in_flight.front().outcome) {
            co_await work_.wait();
        } else if (!in_flight.empty() && *in_flight.front().outcome) {
            landed = std::move(in_flight.front());
            in_flight.pop_front();
        } else if (!in_flight.empty()) {
            co_await flights.join();
            refuse_all(co_await take_back(in_flight.front()), in_flight);
            in_flight.clear();
        } else if (const Result<void> rested = co_await rest(); !rested) {
            failed_ = rested.error();
        }
        if (failed_) {
            refuse_all(*failed_, {});
            co_return *failed_;
        }
    }
}

Duration Log::writing_for() const {
    return writing_since_.empty() ? Duration::zero() : world_.mono_now() - writing_since_.front();
}

bool Log::may_launch(const std::deque<Batch>& in_flight, const std::optional<Batch>& landed) const {
    if (queue_.empty() || in_flight.size() > 1 || collection_is_due()) {
        return false;
    }
    if (in_flight.empty()) {
        return !landed ||
               landed->told >= std::min(landed->submissions.size(),
                                        std::max(kToldFirst, landed->submissions.size() / 2));
    }
    // A second block may be queued only if neither a new segment nor zeros come between the two.
    const Batch& first = in_flight.front();
    return !landed && first.block && !first.outcome && !first.block->zeros_behind &&
           !segment_is_full() && queue_bytes_ >= std::max(options_.behind_bytes, first.bytes / 2) &&
           !MUTANT(log_skips_sync);  // The mutant handles one block at a time.
}

// In a closed loop of writers, a large block leads to a large one and a small one to a small one,
// and the disk idles after each small one. So the two blocks in flight share the load evenly.
std::uint64_t Log::balanced_bytes(const Batch& first) const {
    return std::min<std::uint64_t>(options_.batch_bytes, (first.bytes + queue_bytes_) / 2);
}

// Takes about `bytes` of submissions off the queue.
Log::Batch Log::take_batch(std::uint64_t bytes) {
    Batch batch;
    batch.submissions.reserve(queue_.size());
    while (!queue_.empty() && (batch.submissions.empty() || batch.bytes < bytes)) {
        batch.bytes += queue_.front().bytes;
        batch.submissions.push_back(std::move(queue_.front()));
        queue_.pop_front();
    }
    queue_bytes_ -= batch.bytes;
    covered_ = false;
    return batch;
}

Task<void> Log::write_batch(Batch& batch) {
    Result<void> done;
    if (segment_is_full()) {
        done = co_await next_segment();
    }
    if (done) {
        std::vector<const Record*> records;
        records.reserve(batch.submissions.size());
        for (const Submission& submission : batch.submissions) {
            for (const Record& record : submission.records) {
                records.push_back(&record);
            }
        }
        batch.block = make_block(records);
        // Zeros take longer than a sync. They help a light load, not a busy disk.
        batch.block->zeros_behind &= !batch.behind;
        done = co_await put(*batch.block);
        if (done) {
            counts_.records += records.size();
            no_space_for_copies_ = false;
        }
    }
    batch.outcome = std::move(done);
    work_.wake_all();
}

// Requires that no other block is in flight. Returns the error for all callers.
Task<Error> Log::take_back(const Batch& batch) {
    Error why = batch.outcome->error();
    if (batch.block) {
        co_return co_await take_back(std::move(why), *batch.block);
    }
    co_return why;  // There was no room for a new segment.
}

void Log::tell_some(Batch& landed) {
    const Result<void> good;
    for (std::size_t slice = kToldAtOnce; slice > 0 && !landed.all_told(); --slice) {
        Submission& submission = landed.submissions[landed.told++];
        for (Record& record : submission.records) {
            const Location at = landed.block->places[landed.placed++];
            const std::size_t size = kRecordHeaderBytes + record.body.size();
            if (record.kind != RecordKind::kEntry) {
                apply(record, at, size);
                continue;
            }
            GroupLog& log = group(record.group);
            CHECK(record.index <= log.last() + 1,
                  "an entry that does not continue its group's log");
            log.apply(record, at, size, *this);
            keep_in_memory(log, std::move(record), at, options_.cache_bytes);
        }
        answer(submission, good);
    }
}

// Idle work, with nothing queued or in flight. Work that finds no space is put off.
Task<Result<void>> Log::rest() {
    if (wants_collection()) {
        co_return co_await collect();
    }
    if (co_await wait_for_work() || covered_) {
        co_return Result<void>();
    }
    const auto covering = co_await write_block({});
    if (!covering && covering.error().code != Errc::kFull) {
        co_return std::unexpected(covering.error());
    }
    covered_ = covering.has_value();
    co_return Result<void>();
}

// Returns an error on timeout, when it is time to cover the last block.
Task<Result<void>> Log::wait_for_work() {
    struct Wait {
        static Task<Result<void>> for_work(Log& log) {
            while (log.queue_.empty() && !log.wants_collection()) {
                co_await log.work_.wait();
            }
            co_return Result<void>();
        }
    };
    const auto limit = covered_ ? Duration(1h) : options_.idle_after;
    co_return co_await world::with_deadline(world_.scheduler(), world_.mono_now() + limit,
                                            Wait::for_work(*this));
}

// Queued submissions may build on the refused ones, so all are refused. After kFull the log can go
// on later; after any other error it cannot.
void Log::refuse_all(const Error& why, const std::deque<Batch>& in_flight) {
    if (why.code != Errc::kFull) {
        failed_ = why;
    }
    const std::deque<Submission> queue = std::exchange(queue_, {});
    queue_bytes_ = 0;
    const Result<void> refused = std::unexpected(why);
    for (const Batch& batch : in_flight) {
        for (const Submission& submission : batch.submissions) {
            answer(submission, refused);
        }
    }
    for (const Submission& submission : queue) {
        answer(submission, refused);
    }
}

// ---- Blocks
//
// Builds blocks at the end of the newest segment, writes and syncs them, or takes them back.

bool Log::segment_is_full() const {
    return segments_.empty() || segments_.rbegin()->second.bytes >= options_.segment_bytes;
}

// Requires that no other block is in flight. Returns the places of the records.
Task<Result<std::vector<Location>>> Log::write_block(const std::vector<const Record*>& records) {
    if (segment_is_full()) {
        CO_TRY(co_await next_segment());
    }
    Block block = make_block(records);
    if (const Result<void> written = co_await put(block); !written) {
        co_return std::unexpected(co_await take_back(written.error(), block));
    }
    co_return std::move(block.places);
}

// Builds a block, and moves the end of the log behind it.
Log::Block Log::make_block(const std::vector<const Record*>& records) {
    auto& [number, segment] = *segments_.rbegin();
    Block block{.at = {number, segment.bytes}};
    BlockBuilder builder(log_id_, block.at, summary_);
    std::size_t bytes = 0;
    for (const Record* const record : records) {
        bytes += kRecordHeaderBytes + record->body.size();
    }
    builder.reserve(bytes);
    block.places.reserve(records.size());
    for (const Record* const record : records) {
        block.places.push_back(builder.add(*record));
    }
    Summary summary;
    block.bytes = builder.finish(summary);
    block.size = block.bytes.size();
    block.summary_before = std::exchange(summary_, std::move(summary));
    block.zeros_behind = options_.zeros_ahead > 0 && block.size <= kSmallBlockBytes &&
                         segment.bytes + block.size > segment.file->size();
    segment.bytes += block.size;
    covered_ = false;
    return block;
}

// Writes and syncs it, with zeros behind it if there is room.
Task<Result<void>> Log::put(Block& block) {
    const auto file = segments_.at(block.at.segment).file;
    const std::uint64_t offset = block.at.offset;
    Result<void> done = fail(Errc::kFull, "");
    writing_since_.push_back(world_.mono_now());
    if (block.zeros_behind) {
        done = co_await put(*file, offset, block.bytes, options_.zeros_ahead);
        if (!done && done.error().code == Errc::kFull) {  // There may be room without the zeros.
            if (const Result<void> cut = co_await file->truncate(offset); !cut) {
                writing_since_.pop_front();
                co_return cut;
            }
        }
    }
    if (!done && done.error().code == Errc::kFull) {
        done = co_await put(*file, offset, std::move(block.bytes), 0);
    }
    writing_since_.pop_front();
    block.bytes = {};
    if (done) {
        ++counts_.syncs;
        ++counts_.blocks;
        ++blocks_since_collection_;
        counts_.bytes += block.size;
    }
    co_return done;
}

Task<Result<void>> Log::put(world::File& file, std::uint64_t offset, Bytes bytes,
                            std::size_t zeros) {
    if (MUTANT(log_skips_sync)) {
        co_return co_await file.write(offset, std::move(bytes));
    }
    co_return co_await file.write_synced(offset, std::move(bytes), zeros);
}

// A prefix of the block may be on the disk. It must be removed, durably, before any caller hears
// "refused". Blocks built behind it were never written. Returns the error to report.
Task<Error> Log::take_back(Error why, const Block& block) {
    if (why.code != Errc::kFull) {
        co_return why;
    }
    ++counts_.refused;
    summary_ = block.summary_before;
    auto& segment = segments_.rbegin()->second;
    segment.bytes = block.at.offset;
    const auto file = segment.file;
    for (const bool syncing : {false, true}) {
        auto work = syncing ? file->sync() : file->truncate(block.at.offset);
        const Result<void> back = co_await std::move(work);
        if (!back) {
            co_return Error{Errc::kUnknown,
                            "cannot take back a block that had no room: " + back.error().detail};
        }
    }
    co_return why;
}

Task<Result<void>> Log::next_segment() {
    const std::uint64_t number = segments_.empty() ? 1 : segments_.rbegin()->first + 1;
    std::uint64_t before = 0;
    if (!segments_.empty()) {
        const Segment& last = segments_.rbegin()->second;
        before = last.bytes;
        if (last.file->size() > before) {  // Old contents of a reused file, or zeros.
            CO_TRY(co_await last.file->truncate(before));
        }
    }
    std::shared_ptr<world::File> file = CO_TRY(
        co_await make_segment(path_of(number), encode_segment_header({log_id_, number, before})));
    CO_TRY(co_await world_.disk().sync_directory(options_.directory));
    segments_[number] = {std::move(file), kFirstBlockAt, {}};
    counts_.bytes += kFirstBlockAt;
    ++counts_.syncs;
    co_return Result<void>();
}

Task<Result<std::shared_ptr<world::File>>> Log::make_segment(std::string path, Bytes header) {
    while (!spares_.empty()) {
        const Spare spare = std::move(spares_.back());
        spares_.pop_back();
        // Header first, then rename: recovery must not find old contents under the new name.
        Result<void> made = co_await spare.file->write_synced(0, header, 0);
        if (made) {
            made = co_await world_.disk().rename(spare.path, path);
        }
        if (made) {
            ++counts_.segments_reused;
            co_return spare.file;
        }
        if (made.error().code != Errc::kFull) {
            co_return std::unexpected(made.error());
        }
        CO_TRY(co_await world_.disk().remove(spare.path));  // There may be room without it.
    }
    std::shared_ptr<world::File> file =
        CO_TRY(co_await world_.disk().open(std::move(path), world::OpenMode::kCreate));
    // An attempt that found no space may have left the file; it holds nothing.
    CO_TRY(co_await file->truncate(0));
    CO_TRY(co_await file->write_synced(0, std::move(header), 0));
    co_return file;
}

}  // namespace distkv::wal
