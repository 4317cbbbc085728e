// Builds blocks at the end of the newest segment, writes and syncs them, or takes them back.
#include "wal/block.h"

#include "wal/log.h"

namespace distkv::wal {

namespace {

// Blocks up to this size overwrite zeros that are there already: a sync that need not extend the
// file takes two thirds of the time. Larger blocks gain a twentieth, which the zeros cost.
constexpr std::size_t kSmallBlockBytes = std::size_t{32} << 10;

}  // namespace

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
