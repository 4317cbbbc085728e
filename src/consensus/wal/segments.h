// The names and headers of a log's files, examined before their blocks are read. Pure.
#pragma once

#include "wal/group_log.h"
#include "wal/scan.h"

namespace distkv::wal {

// Number to "0000000000000001.log", and back; nullopt for a file that is not a segment.
std::string segment_name(std::uint64_t number);
std::optional<std::uint64_t> segment_number(std::string_view name);

// "0000000000000001.old": a freed segment that is kept for reuse.
std::string spare_name(std::uint64_t number);
bool is_spare(std::string_view name);

struct SegmentFacts {
    std::uint64_t number = 0;
    std::optional<SegmentHeader> header;        // nullopt if damaged.
    std::optional<std::uint64_t> id_in_blocks;  // Looked for when the header is damaged.

    // Its header is made durable before its first block is begun: without either, nothing in it was
    // ever acknowledged.
    [[nodiscard]] bool unborn() const { return !header && !id_in_blocks; }
};

// Fails with kInvalid on a format that this program does not know.
Result<SegmentFacts> look_at_segment(std::uint64_t number, ByteView bytes);

// Takes the id from the headers, else from the blocks. Returns 0 if neither has one.
std::uint64_t log_id_of(const std::vector<SegmentFacts>& segments);

// Resizes `bytes` to what was durable of the segment when the next one was begun. Missing bytes
// then show as damage; bytes beyond that size were never part of a block. Without a next segment,
// `bytes` stays as it is.
void trim_by_the_next(const SegmentFacts& segment, const SegmentFacts* next, Bytes& bytes);

// Hands a segment to the scanner, and before it those that are missing.
void scan_segment(Scanner& scanner, const SegmentFacts& segment, const SegmentFacts* before,
                  ByteView bytes, bool last);

// The result of examining a log that is not open, without changing it.
struct Inspection {
    std::uint64_t log_id = 0;
    struct Segment {
        std::uint64_t number;
        std::uint64_t bytes;
        bool header_damaged;
    };
    std::vector<Segment> segments;
    std::uint64_t blocks = 0;
    std::uint64_t records = 0;
    std::uint64_t tail_bytes = 0;  // Never acknowledged; the next start cuts them.
    std::vector<Damage> damage;
    std::map<GroupId, GroupLog> groups;
};

struct SegmentBytes {
    std::uint64_t number = 0;
    Bytes bytes;
};

// `segments` must be ascending. `on_record` is called for every record, in order.
Result<Inspection> inspect(const std::vector<SegmentBytes>& segments,
                           const std::function<void(const Scanner::Found&)>& on_record);

}  // namespace distkv::wal
