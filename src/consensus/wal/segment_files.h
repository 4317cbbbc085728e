// The files of the log. This class recovers them at a start, appends blocks to the newest, reads
// entries back, and removes the oldest. Its caller decides what to write and when.
//
// Recovery relies on an order that this class keeps. A segment's header and name are durable before
// its first block is begun. A block that found no space is removed from the disk before its failure
// is reported. And a start writes the last block again before anything builds on it, because that
// block may so far exist only in the page cache.
#pragma once

#include "wal/index.h"
#include "wal/segments.h"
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

// A block, from when it is built until it is durable or taken back.
struct Block {
    Location at;
    std::size_t size = 0;
    Bytes bytes;  // Emptied once they are handed to the disk.
    std::vector<Location> places;
    Summary summary_before;     // Restored if the block is taken back.
    bool zeros_behind = false;  // Also write zeros behind it, for later small blocks.
};

class SegmentFiles {
public:
    SegmentFiles(World& world, const LogOptions& options, LogCounts& counts, Index& index)
        : world_(world), options_(options), counts_(counts), index_(index) {}

    // Reads all segments into the index, reports damage, and cuts off an unfinished tail.
    Task<Result<void>> recover();
    [[nodiscard]] const Recovery& recovery() const { return recovery_; }
    void forget_damage() { recovery_.damage.clear(); }

    [[nodiscard]] std::size_t count() const { return segments_.size(); }
    [[nodiscard]] std::uint64_t bytes() const;
    // Both return 0 if there is no segment.
    [[nodiscard]] std::uint64_t oldest() const {
        return count() == 0 ? 0 : segments_.begin()->first;
    }
    [[nodiscard]] std::uint64_t newest() const {
        return count() == 0 ? 0 : segments_.rbegin()->first;
    }

    // Appending in steps, so that two blocks can be in flight.
    [[nodiscard]] bool segment_is_full() const;
    Task<Result<void>> next_segment();
    Block make_block(const std::vector<const Record*>& records);
    Task<Result<void>> put(Block& block);
    Task<Error> take_back(Error why, const Block& block);
    // All of these steps for one block.
    Task<Result<std::vector<Location>>> write_block(const std::vector<const Record*>& records);
    [[nodiscard]] Duration writing_for() const;

    // Whether a reader of the log can tell that the last block with records was durable.
    [[nodiscard]] bool is_covered() const { return covered_; }
    void set_covered(bool covered) { covered_ = covered; }

    // See Log::read().
    Task<Result<std::vector<Record>>> read(GroupId id, IndexRange range, std::size_t bytes_max);

    // The segment must hold no live record. With `may_reuse`, its file may become a spare.
    Task<Result<void>> free_oldest(bool may_reuse);
    Task<Result<void>> remove_spares();

private:
    struct Segment {
        std::shared_ptr<world::File> file;  // Shared with the reads under way.
        std::uint64_t bytes = 0;
    };
    struct Spare {
        std::string path;
        std::shared_ptr<world::File> file;
    };

    Task<Result<std::vector<SegmentFacts>>> open_segments();
    Task<Result<void>> take_spare(std::string path);
    Task<Result<void>> scan(std::vector<SegmentFacts> old);
    Task<Result<void>> secure_tail(Bytes bytes, const Scanner& scanner);
    void report(const Damage& damage);
    Task<Result<std::shared_ptr<world::File>>> make_segment(std::string path, Bytes header);
    Task<bool> keep_as_spare(std::uint64_t number, std::shared_ptr<world::File> file, bool may);
    Task<Result<std::vector<Record>>> read_run(GroupId id, IndexRange run);
    [[nodiscard]] std::string path_of(std::uint64_t number) const;

    World& world_;
    const LogOptions& options_;
    LogCounts& counts_;
    Index& index_;
    std::uint64_t log_id_ = 0;
    std::map<std::uint64_t, Segment> segments_;
    std::vector<Spare> spares_;
    Summary summary_;  // Of the last block.
    bool covered_ = true;
    std::deque<MonoTime> writing_since_;  // One for each block in flight, oldest first.
    Recovery recovery_;
};

}  // namespace distkv::wal
