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
// Segments are freed oldest first. What a slow group still needs of the oldest is written again at
// the end, so one laggard never pins the disk.
#pragma once

#include "wal/group_log.h"
#include "wal/scan.h"
#include "world/world.h"

namespace distkv::wal {

struct LogOptions {
    std::string directory = "log";
    std::uint64_t segment_bytes = std::uint64_t{64} << 20;  // A segment is closed beyond this.
    std::uint64_t batch_bytes = std::uint64_t{1} << 20;     // A block is closed beyond this.
    std::uint64_t cache_bytes = std::uint64_t{64} << 20;    // Of entries kept in memory.

    // The cache size during recovery. Each group then reads the entries that it must apply again.
    // On the disk they lie scattered among those of other groups, and would take 10 us each.
    std::uint64_t cache_bytes_at_start = std::uint64_t{256} << 20;

    // Zeros written behind the end of the segment, for small blocks to overwrite.
    std::uint64_t zeros_ahead = std::uint64_t{1} << 20;

    // Freed segments that are kept for reuse: a sync that need not extend a file takes two thirds
    // of the time. Their old contents cannot be mistaken for new ones, since every checksum
    // includes the segment's number.
    std::size_t spare_segments = 4;

    // With at least this much waiting, a second block is queued while one is in flight.
    std::size_t behind_bytes = std::size_t{16} << 10;

    // After this long without traffic, an empty block is written to cover the last one.
    Duration idle_after = 20ms;

    // The log may grow to this many times its live bytes, plus a few segments, before the live
    // records of the oldest segment are copied forward.
    std::uint64_t garbage_factor = 2;
};

struct LogCounts {
    std::uint64_t blocks = 0;
    std::uint64_t blocks_behind = 0;  // Blocks queued while another one was in flight.
    std::uint64_t syncs = 0;
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;
    std::uint64_t refused = 0;  // Writes refused for lack of space.
    std::uint64_t segments_freed = 0;
    std::uint64_t segments_reused = 0;
    std::uint64_t records_copied = 0;  // Copied forward, so that a segment can be freed.
};

// What recovery found at the start.
struct Recovery {
    std::uint64_t records = 0;
    std::uint64_t segments = 0;
    std::uint64_t tail_bytes_cut = 0;
    std::vector<Damage> damage;

    // Whether some damage is not fully identified: any group may have lost its newest records.
    [[nodiscard]] bool anyone_may_have_lost() const;
};

Record entry(GroupId group, std::uint64_t index, std::uint64_t term, Bytes body);
Record truncate(GroupId group, std::uint64_t from);
Record cut(GroupId group, std::uint64_t index, std::uint64_t term);
Record hard_state(GroupId group, const HardState& state);
Record note(GroupId group, std::uint64_t number, Bytes value);
Record forget(GroupId group);

class Log : private LocationObserver {
public:
    // Fails with kCorrupt or kInvalid only if nothing could be read. recovery() reports damage.
    static Task<Result<std::unique_ptr<Log>>> open(World& world, LogOptions options);
    ~Log() override;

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
    Task<Result<std::vector<Record>>> read(GroupId group, IndexRange range, std::size_t bytes_max);

    // Returns null for an unknown group. The result shows only what is durable.
    [[nodiscard]] const GroupLog* find(GroupId group) const;
    [[nodiscard]] std::vector<GroupId> groups() const;

    // Segments with damage are kept until what they held is whole again. If the lost records are
    // unknown, they are kept until the owner calls this, after it has looked after every group.
    void damage_is_settled() { recovery_.damage.clear(); }

    // Has all present files removed in the background, so that no file keeps a record that is no
    // longer needed. Live records are copied forward.
    void renew();
    [[nodiscard]] bool is_renewing() const;

    [[nodiscard]] const Recovery& recovery() const { return recovery_; }
    [[nodiscard]] const LogCounts& counts() const { return counts_; }
    [[nodiscard]] std::uint64_t bytes() const;
    [[nodiscard]] std::uint64_t bytes_live() const { return live_bytes_; }
    [[nodiscard]] std::size_t segments() const { return segments_.size(); }

    // Nothing waits, and the last block is covered.
    [[nodiscard]] bool idle() const;
    // How long the disk has been busy with the oldest block in flight; 0 if there is none.
    [[nodiscard]] Duration writing_for() const;

private:
    struct Segment {
        std::shared_ptr<world::File> file;  // Shared with the reads under way.
        std::uint64_t bytes = 0;
        std::map<GroupId, std::uint64_t> live;  // Records that are still needed.
    };
    struct Spare {
        std::string path;
        std::shared_ptr<world::File> file;
    };
    struct Submission {
        std::vector<Record> records;
        Done done;  // Null for write(), whose tasks are in waiting_.
        std::size_t bytes = 0;
    };
    struct Waiting;
    struct Cached {
        GroupId group;
        std::uint64_t index;
        Location at;
        std::size_t bytes;
    };

    Log(World& world, LogOptions options);

    void placed(GroupId group, Location at, std::size_t bytes) override;
    void released(GroupId group, Location at, std::size_t bytes) override;

    // recover.cc
    struct OldSegment;
    Task<Result<void>> recover();
    Task<Result<std::vector<OldSegment>>> open_segments();
    Task<Result<Bytes>> read_all(world::File& file);
    Task<Result<void>> take_spare(std::string path);
    Task<Result<void>> drop_unborn_segment(std::vector<OldSegment>& old);
    Task<Result<void>> scan(std::vector<OldSegment> old);
    Task<Result<void>> secure_tail(OldSegment& newest, Bytes bytes, const Scanner& scanner);
    void lose(const SummaryLine& line);
    void report(const Damage& damage);

    // write.cc: batches
    struct Batch;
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

    // write.cc: blocks and segments
    struct Block;
    [[nodiscard]] bool segment_is_full() const;
    Task<Result<std::vector<Location>>> write_block(const std::vector<const Record*>& records);
    Block make_block(const std::vector<const Record*>& records);
    Task<Result<void>> put(Block& block);
    static Task<Result<void>> put(world::File& file, std::uint64_t offset, Bytes bytes,
                                  std::size_t zeros);
    Task<Error> take_back(Error why, const Block& block);
    Task<Result<void>> next_segment();
    Task<Result<std::shared_ptr<world::File>>> make_segment(std::string path, Bytes header);

    // collect.cc
    [[nodiscard]] bool wants_collection() const;
    [[nodiscard]] bool collection_is_due() const;
    [[nodiscard]] bool oldest_may_go() const;
    [[nodiscard]] std::uint64_t bytes_wanted() const;
    [[nodiscard]] bool holds_damage(std::uint64_t segment) const;
    Task<Result<void>> collect();
    Task<Result<void>> begin_renewal();
    Task<Result<std::vector<GroupLog::Live>>> gather(std::uint64_t segment);
    Task<Result<void>> copy_forward(std::vector<GroupLog::Live> live);
    Task<Result<void>> free_oldest();
    Task<bool> keep_as_spare(std::uint64_t number, std::shared_ptr<world::File> file);

    // log.cc: reads
    Task<Result<std::vector<Record>>> read_run(GroupId group, IndexRange range);
    [[nodiscard]] IndexRange run_on_disk(const GroupLog& group, std::uint64_t first,
                                         std::uint64_t last, std::size_t bytes_max) const;
    void keep_in_memory(GroupLog& group, Record entry, Location at, std::uint64_t bytes_max);

    void apply(const Record& record, Location at, std::size_t size);
    GroupLog& group(GroupId id);
    [[nodiscard]] std::string path_of(std::uint64_t number) const;

    World& world_;
    LogOptions options_;
    std::uint64_t log_id_ = 0;
    std::map<std::uint64_t, Segment> segments_;
    std::vector<Spare> spares_;
    std::map<GroupId, GroupLog> groups_;
    Summary summary_;  // Of the last block.
    std::uint64_t live_bytes_ = 0;
    bool covered_ = true;  // A reader of the log can tell that the last block was durable.
    std::uint64_t blocks_since_collection_ = 0;
    bool no_space_for_copies_ = false;  // Copies found no space; reset by the next write.
    bool is_renewal_asked_ = false;
    std::uint64_t renewed_until_ = 0;  // The segments up to this one go, and none becomes a spare.

    std::deque<MonoTime> writing_since_;  // One for each block in flight, oldest first.
    std::deque<Submission> queue_;
    std::size_t queue_bytes_ = 0;
    world::Signal work_;  // Wakes run() after a submission, or when a block's write has ended.
    std::optional<Error> failed_;
    std::deque<Waiting*> waiting_;  // Tasks in write(), oldest first; null if cancelled.
    std::uint64_t first_waiting_ = 0;

    std::deque<Cached> cached_;  // Oldest first.
    std::size_t cached_bytes_ = 0;

    Recovery recovery_;
    LogCounts counts_;
};

}  // namespace distkv::wal
