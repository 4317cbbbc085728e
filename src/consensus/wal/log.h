// The shared log of a node: one stream of records of many groups, made durable together.
//
//     auto log = CO_TRY(co_await Log::open(world, options));
//     scope.spawn("log", run_log(*log));          // the owner must watch run(): it ends when the
//                                                 // disk can no longer be trusted
//     CO_TRY(co_await log->write({entry(group, 7, term, body)}));
//     auto entries = co_await log->read(group, {5, 7}, 1 << 20);
//
// One writer takes the waiting submissions, up to a bound, writes them as one block and syncs once.
// A second block may be queued behind it, and begins when the first is durable. Then the index
// changes, and the callers are answered in the order of submission. A refused submission (kFull)
// leaves nothing in the log. Everything queued behind it is refused as well, because it may build
// on it. The log notices by itself when there is space again.
//
// When a write or a sync fails in any other way, nothing is known about the block: run() returns
// the error, all waiting callers get kUnknown, and the process must end. The next start rewrites
// the last block before it trusts it.
//
// This class is the queue and the writer. The files, the index and the freeing of segments are
// classes of their own, which doc.h lists.
#pragma once

#include "wal/collector.h"

namespace distkv::wal {

Record entry(GroupId group, std::uint64_t index, std::uint64_t term, Bytes body);
Record truncate(GroupId group, std::uint64_t from);
Record cut(GroupId group, std::uint64_t index, std::uint64_t term);
Record hard_state(GroupId group, const HardState& state);
Record note(GroupId group, std::uint64_t number, Bytes value);
Record forget(GroupId group);

class Log {
public:
    // Fails with kCorrupt or kInvalid only if nothing could be read. recovery() reports damage.
    static Task<Result<std::unique_ptr<Log>>> open(World& world, LogOptions options);

    // Writes blocks and frees segments. Returns only when the disk can no longer be trusted.
    Task<Error> run();

    // Takes the records at once; `done` is called when they are durable (and in the index), or
    // refused, in the order of submission. It must not call back, and must not outlive its owner:
    // use write() in a task that may be cancelled. Entries must continue their group's log.
    using Done = std::function<void(const Result<void>&)>;
    void submit(std::vector<Record> records, Done done);

    Task<Result<void>> write(std::vector<Record> records);

    // Returns entries from range.first on, as many as fit, at least one. Fails with kNotFound if
    // the entry is not (or no longer) in the log, with kCorrupt if it is damaged on the disk (it
    // then becomes a hole of the group), and with kRetry if the log changed meanwhile.
    Task<Result<std::vector<Record>>> read(GroupId group, IndexRange range, std::size_t bytes_max) {
        return files_.read(group, range, bytes_max);
    }

    // Returns null for an unknown group. The result shows only what is durable.
    [[nodiscard]] const GroupLog* find(GroupId group) const { return index_.find(group); }
    [[nodiscard]] std::vector<GroupId> groups() const;

    // Segments with damage are kept until what they held is whole again. If the lost records are
    // unknown, they are kept until the owner calls this, after it has looked after every group.
    void damage_is_settled() { files_.forget_damage(); }

    // Has all present files removed in the background, so that no file keeps a record that is no
    // longer needed. Live records are copied forward.
    void renew();
    [[nodiscard]] bool is_renewing() const { return collector_.is_renewing(); }

    [[nodiscard]] const Recovery& recovery() const { return files_.recovery(); }
    [[nodiscard]] const LogCounts& counts() const { return counts_; }
    [[nodiscard]] std::uint64_t bytes() const { return files_.bytes(); }
    [[nodiscard]] std::uint64_t bytes_live() const { return index_.live_bytes(); }
    [[nodiscard]] std::size_t segments() const { return files_.count(); }

    // Nothing waits, and the last block is covered.
    [[nodiscard]] bool idle() const { return queue_.empty() && files_.is_covered() && !failed_; }
    // How long the disk has been busy with the oldest block in flight; 0 if there is none.
    [[nodiscard]] Duration writing_for() const { return files_.writing_for(); }

private:
    struct Submission {
        std::vector<Record> records;
        Done done;  // Null for write(), whose tasks are in waiting_.
        std::size_t bytes = 0;
    };
    struct Waiting;
    struct Batch;

    Log(World& world, LogOptions options);

    [[nodiscard]] std::uint64_t balanced_bytes(const Batch& first) const;
    [[nodiscard]] Batch take_batch(std::uint64_t bytes);
    [[nodiscard]] bool may_launch(const std::deque<Batch>& in_flight,
                                  const std::optional<Batch>& landed) const;
    Task<void> write_batch(Batch& batch);
    Task<Error> take_back(const Batch& batch);
    void answer(const Submission& submission, const Result<void>& result);
    void tell_some(Batch& landed);
    Task<Result<void>> rest();
    Task<Result<void>> wait_for_work();
    void refuse_all(const Error& why, const std::deque<Batch>& in_flight);

    World& world_;
    LogOptions options_;
    LogCounts counts_;
    Index index_;
    SegmentFiles files_{world_, options_, counts_, index_};
    Collector collector_{options_, counts_, index_, files_};

    std::deque<Submission> queue_;
    std::size_t queue_bytes_ = 0;
    world::Signal work_;  // Wakes run() after a submission, or when a block's write has ended.
    std::optional<Error> failed_;
    std::deque<Waiting*> waiting_;  // Tasks in write(), oldest first; null if cancelled.
    std::uint64_t first_waiting_ = 0;
};

}  // namespace distkv::wal
