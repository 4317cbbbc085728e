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

}  // namespace

Record entry(GroupId group, std::uint64_t index, std::uint64_t term, Bytes body) {
    return {RecordKind::kEntry, group, index, term, std::move(body)};
}

Record truncate(GroupId group, std::uint64_t from) {
    return {RecordKind::kTruncate, group, from, 0, {}};
}

Record cut(GroupId group, std::uint64_t index, std::uint64_t term) {
    return {RecordKind::kCut, group, index, term, {}};
}

Record hard_state(GroupId group, const HardState& state) {
    return {RecordKind::kHardState, group, 0, state.term, encode_hard_state(state)};
}

Record note(GroupId group, std::uint64_t number, Bytes value) {
    return {RecordKind::kNote, group, number, 0, std::move(value)};
}

Record forget(GroupId group) {
    return {RecordKind::kForget, group, 0, 0, {}};
}

Log::Log(World& world, LogOptions options)
    : world_(world), options_(std::move(options)), work_(world.scheduler()) {}

Task<Result<std::unique_ptr<Log>>> Log::open(World& world, LogOptions options) {
    std::unique_ptr<Log> log(new Log(world, std::move(options)));
    CO_TRY(co_await log->files_.recover());
    co_return log;
}

std::vector<GroupId> Log::groups() const {
    return std::ranges::to<std::vector>(std::views::keys(index_.groups()));
}

void Log::renew() {
    collector_.renew();
    work_.wake_all();
}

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

bool Log::may_launch(const std::deque<Batch>& in_flight, const std::optional<Batch>& landed) const {
    if (queue_.empty() || in_flight.size() > 1 || collector_.collection_is_due()) {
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
           !files_.segment_is_full() &&
           queue_bytes_ >= std::max(options_.behind_bytes, first.bytes / 2) &&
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
    files_.set_covered(false);
    return batch;
}

Task<void> Log::write_batch(Batch& batch) {
    Result<void> done;
    if (files_.segment_is_full()) {
        done = co_await files_.next_segment();
    }
    if (done) {
        std::vector<const Record*> records;
        records.reserve(batch.submissions.size());
        for (const Submission& submission : batch.submissions) {
            for (const Record& record : submission.records) {
                records.push_back(&record);
            }
        }
        batch.block = files_.make_block(records);
        // Zeros take longer than a sync. They help a light load, not a busy disk.
        batch.block->zeros_behind &= !batch.behind;
        done = co_await files_.put(*batch.block);
        if (done) {
            counts_.records += records.size();
            collector_.space_is_back();
        }
    }
    batch.outcome = std::move(done);
    work_.wake_all();
}

// Requires that no other block is in flight. Returns the error for all callers.
Task<Error> Log::take_back(const Batch& batch) {
    Error why = batch.outcome->error();
    if (batch.block) {
        co_return co_await files_.take_back(std::move(why), *batch.block);
    }
    co_return why;  // There was no room for a new segment.
}

void Log::tell_some(Batch& landed) {
    const Result<void> good;
    for (std::size_t slice = kToldAtOnce; slice > 0 && !landed.all_told(); --slice) {
        Submission& submission = landed.submissions[landed.told++];
        for (Record& record : submission.records) {
            index_.apply(std::move(record), landed.block->places[landed.placed++],
                         Index::Source::kWriter, options_.cache_bytes);
        }
        answer(submission, good);
    }
}

// Idle work, with nothing queued or in flight. Work that finds no space is put off.
Task<Result<void>> Log::rest() {
    if (collector_.wants_collection()) {
        co_return co_await collector_.collect();
    }
    if (co_await wait_for_work() || files_.is_covered()) {
        co_return Result<void>();
    }
    const auto covering = co_await files_.write_block({});
    if (!covering && covering.error().code != Errc::kFull) {
        co_return std::unexpected(covering.error());
    }
    files_.set_covered(covering.has_value());
    co_return Result<void>();
}

// Returns an error on timeout, when it is time to cover the last block.
Task<Result<void>> Log::wait_for_work() {
    struct Wait {
        static Task<Result<void>> for_work(Log& log) {
            while (log.queue_.empty() && !log.collector_.wants_collection()) {
                co_await log.work_.wait();
            }
            co_return Result<void>();
        }
    };
    const auto limit = files_.is_covered() ? Duration(1h) : options_.idle_after;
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

}  // namespace distkv::wal
