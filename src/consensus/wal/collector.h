// Frees the log's segments, always oldest first. A record may undo an earlier one (a cut, a
// truncation, a newer hard state), so no segment may go while an earlier one stays.
//
// What a slow group still needs from the oldest segment is first written again at the end, and the
// segment goes only when those copies are durable. So one laggard never pins the disk, and a crash
// in between only leaves a record twice. The log's writer runs the steps between its own blocks.
#pragma once

#include "wal/segment_files.h"

namespace distkv::wal {

class Collector {
public:
    Collector(const LogOptions& options, LogCounts& counts, Index& index, SegmentFiles& files)
        : options_(options), counts_(counts), index_(index), files_(files) {}

    [[nodiscard]] bool wants_collection() const;
    // Whether a step must come before the writers' next block.
    [[nodiscard]] bool collection_is_due() const;
    // Takes one step, which is short because writers wait for it. No block may be in flight.
    Task<Result<void>> collect();
    // A write has succeeded, so copies may find space again too.
    void space_is_back() { no_space_for_copies_ = false; }

    void renew() { is_renewal_asked_ = true; }
    [[nodiscard]] bool is_renewing() const;

private:
    [[nodiscard]] bool oldest_may_go() const;
    [[nodiscard]] std::uint64_t bytes_wanted() const;
    [[nodiscard]] bool holds_damage(std::uint64_t segment) const;
    Task<Result<void>> begin_renewal();
    Task<Result<std::vector<GroupLog::Live>>> gather(std::uint64_t segment);
    Task<Result<void>> copy_forward(std::vector<GroupLog::Live> live);

    const LogOptions& options_;
    LogCounts& counts_;
    Index& index_;
    SegmentFiles& files_;
    std::uint64_t blocks_at_last_step_ = 0;
    bool no_space_for_copies_ = false;  // Copies found no space; reset by the next write.
    bool is_renewal_asked_ = false;
    std::uint64_t renewed_until_ = 0;  // The segments up to this one go, and none becomes a spare.
};

}  // namespace distkv::wal
