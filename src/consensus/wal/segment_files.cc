#include "wal/segment_files.h"

namespace distkv::wal {

namespace {

constexpr int kReadAttempts = 8;
constexpr std::size_t kReadBytes = std::size_t{16} << 20;
constexpr std::size_t kRunBytesMax = std::size_t{1} << 20;  // One read of adjacent entries.

// Blocks up to this size overwrite zeros that are there already: a sync that need not extend the
// file takes two thirds of the time. Larger blocks gain a twentieth, which the zeros cost.
constexpr std::size_t kSmallBlockBytes = std::size_t{32} << 10;

Task<Result<Bytes>> read_all(world::File& file) {
    Bytes bytes;
    for (int failures = 0; bytes.size() < file.size();) {
        const auto piece = co_await file.read(bytes.size(), kReadBytes);
        if (piece && piece->empty()) {
            break;
        }
        if (piece) {
            bytes += *piece;
        } else if (++failures == kReadAttempts) {
            co_return std::unexpected(piece.error());
        }
    }
    co_return bytes;
}

Task<Result<void>> write_and_sync(world::File& file, std::uint64_t offset, Bytes bytes,
                                  std::size_t zeros) {
    if (MUTANT(log_skips_sync)) {
        co_return co_await file.write(offset, std::move(bytes));
    }
    co_return co_await file.write_synced(offset, std::move(bytes), zeros);
}

// Returns the entries that are also adjacent on the disk; at least the first.
IndexRange run_on_disk(const GroupLog& group, std::uint64_t first, std::uint64_t last,
                       std::size_t bytes_max) {
    IndexRange run{first, first};
    const EntryLocation* before = group.entry(first);
    std::size_t bytes = before->size;
    const std::size_t limit = std::min(bytes_max, kRunBytesMax);
    while (run.last < last && bytes < limit) {
        const EntryLocation* const place = group.entry(run.last + 1);
        if (place == nullptr || !place->there() || place->cached ||
            place->at != Location{before->at.segment, before->at.offset + before->size}) {
            break;
        }
        bytes += place->size;
        before = place;
        ++run.last;
    }
    return run;
}

}  // namespace

bool Recovery::anyone_may_have_lost() const {
    return std::ranges::any_of(damage, [](const Damage& each) { return !each.all_named; });
}

std::uint64_t SegmentFiles::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [number, segment] : segments_) {
        sum += segment.bytes;
    }
    return sum;
}

std::string SegmentFiles::path_of(std::uint64_t number) const {
    return options_.directory + "/" + segment_name(number);
}

// ---- Recovery

Task<Result<void>> SegmentFiles::recover() {
    std::vector<SegmentFacts> old = CO_TRY(co_await open_segments());
    log_id_ = log_id_of(old);
    if (!old.empty() && old.back().unborn()) {  // The newest segment was only half created.
        recovery_.tail_bytes_cut += segments_.at(newest()).bytes;
        CO_TRY(co_await world_.disk().remove(path_of(newest())));
        CO_TRY(co_await world_.disk().sync_directory(options_.directory));
        segments_.erase(newest());
        old.pop_back();
    }
    if (log_id_ == 0) {
        log_id_ = world_.rng().next() | 1U;  // Never zero.
    }
    if (!old.empty()) {
        CO_TRY(co_await scan(std::move(old)));
    }
    recovery_.segments = segments_.size();
    co_return Result<void>();
}

Task<Result<std::vector<SegmentFacts>>> SegmentFiles::open_segments() {
    std::vector<SegmentFacts> old;
    const auto names = co_await world_.disk().list(options_.directory);
    if (!names && names.error().code != Errc::kNotFound) {
        co_return std::unexpected(names.error());
    }
    // Names sort as their numbers do.
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
        if (const auto number = segment_number(name)) {
            std::shared_ptr<world::File> file =
                CO_TRY(co_await world_.disk().open(path_of(*number), world::OpenMode::kExisting));
            const Bytes bytes = CO_TRY(co_await read_all(*file));
            old.push_back(CO_TRY(look_at_segment(*number, bytes)));
            segments_[*number] = {file, file->size()};
        } else if (is_spare(name)) {
            CO_TRY(co_await take_spare(options_.directory + "/" + name));
        }
    }
    co_return old;
}

Task<Result<void>> SegmentFiles::take_spare(std::string path) {
    if (spares_.size() >= options_.spare_segments) {
        co_return co_await world_.disk().remove(std::move(path));
    }
    std::shared_ptr<world::File> file =
        CO_TRY(co_await world_.disk().open(path, world::OpenMode::kExisting));
    spares_.push_back({std::move(path), std::move(file)});
    co_return Result<void>();
}

Task<Result<void>> SegmentFiles::scan(std::vector<SegmentFacts> old) {
    Scanner scanner(
        log_id_,
        [this](const Scanner::Found& found) {
            ++recovery_.records;
            index_.apply(Record(found.record), found.at, Index::Source::kRecovery,
                         options_.cache_bytes_at_start);
        },
        [this](const SummaryLine& line) { index_.lose(line); },
        [this](const Damage& damage) { report(damage); });
    for (std::size_t i = 0; i < old.size(); ++i) {
        const SegmentFacts& facts = old[i];
        const bool last = i + 1 == old.size();
        Bytes bytes = CO_TRY(co_await read_all(*segments_.at(facts.number).file));
        trim_by_the_next(facts, last ? nullptr : &old[i + 1], bytes);
        segments_[facts.number].bytes = bytes.size();
        scan_segment(scanner, facts, i == 0 ? nullptr : &old[i - 1], bytes,
                     last || MUTANT(log_takes_damage_for_tail));
        if (last) {
            scanner.finish();
            CO_TRY(co_await secure_tail(std::move(bytes), scanner));
        }
    }
    summary_ = scanner.summary();
    co_return Result<void>();
}

// The last block may be only in the page cache (the process was killed, or a sync had failed). So
// it is written again, as it was read, before anything relies on it. The bytes behind it were never
// acknowledged.
Task<Result<void>> SegmentFiles::secure_tail(Bytes bytes, const Scanner& scanner) {
    world::File& file = *segments_.at(newest()).file;
    const std::uint64_t valid = scanner.valid_bytes();
    if (file.size() > valid) {
        recovery_.tail_bytes_cut += file.size() - valid;
        CO_TRY(co_await file.truncate(valid));
    }
    // The segment's own header may be damaged, so do not take the size from there.
    const auto previous = segments_.find(newest() - 1);
    const std::uint64_t before = previous == segments_.end() ? 0 : previous->second.bytes;
    CO_TRY(co_await file.write(0, encode_segment_header({log_id_, newest(), before})));
    if (const auto last_block = scanner.last_block()) {
        CO_TRY(co_await file.write(*last_block, bytes.substr(*last_block, valid - *last_block)));
    }
    CO_TRY(co_await file.sync());
    CO_TRY(co_await world_.disk().sync_directory(options_.directory));
    segments_[newest()].bytes = valid;
    covered_ = false;
    co_return Result<void>();
}

void SegmentFiles::report(const Damage& damage) {
    world_.log().error("log_damaged", {{"what", damage}});
    recovery_.damage.push_back(damage);
}

// ---- Blocks

Duration SegmentFiles::writing_for() const {
    return writing_since_.empty() ? Duration::zero() : world_.mono_now() - writing_since_.front();
}

bool SegmentFiles::segment_is_full() const {
    return segments_.empty() || segments_.rbegin()->second.bytes >= options_.segment_bytes;
}

// Requires that no other block is in flight. Returns the places of the records.
Task<Result<std::vector<Location>>> SegmentFiles::write_block(
    const std::vector<const Record*>& records) {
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
Block SegmentFiles::make_block(const std::vector<const Record*>& records) {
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

// Writes and syncs the block, with zeros behind it if there is room.
Task<Result<void>> SegmentFiles::put(Block& block) {
    const auto file = segments_.at(block.at.segment).file;
    const std::uint64_t offset = block.at.offset;
    Result<void> done = fail(Errc::kFull, "");
    writing_since_.push_back(world_.mono_now());
    if (block.zeros_behind) {
        done = co_await write_and_sync(*file, offset, block.bytes, options_.zeros_ahead);
        if (!done && done.error().code == Errc::kFull) {  // There may be room without the zeros.
            if (const Result<void> cut = co_await file->truncate(offset); !cut) {
                writing_since_.pop_front();
                co_return cut;
            }
        }
    }
    if (!done && done.error().code == Errc::kFull) {
        done = co_await write_and_sync(*file, offset, std::move(block.bytes), 0);
    }
    writing_since_.pop_front();
    block.bytes = {};
    if (done) {
        ++counts_.syncs;
        ++counts_.blocks;
        counts_.bytes += block.size;
    }
    co_return done;
}

// A prefix of the block may be on the disk. It must be removed, durably, before any caller hears
// "refused". Blocks built behind it were never written. Returns the error to report.
Task<Error> SegmentFiles::take_back(Error why, const Block& block) {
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

// ---- Segments

Task<Result<void>> SegmentFiles::next_segment() {
    const std::uint64_t number = newest() + 1;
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
    segments_[number] = {std::move(file), kFirstBlockAt};
    counts_.bytes += kFirstBlockAt;
    ++counts_.syncs;
    co_return Result<void>();
}

Task<Result<std::shared_ptr<world::File>>> SegmentFiles::make_segment(std::string path,
                                                                      Bytes header) {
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

Task<Result<void>> SegmentFiles::free_oldest(bool may_reuse) {
    const std::uint64_t number = oldest();
    CHECK(count() > 1);
    CHECK(!index_.is_needed(number));
    std::shared_ptr<world::File> file = std::move(segments_.begin()->second.file);
    segments_.erase(number);
    index_.forget_segment(number);
    if (!co_await keep_as_spare(number, std::move(file), may_reuse)) {
        CO_TRY(co_await world_.disk().remove(path_of(number)));
    }
    CO_TRY(co_await world_.disk().sync_directory(options_.directory));
    ++counts_.segments_freed;
    co_return Result<void>();
}

// Returns false, among other cases, while reads in flight still need the file's contents.
Task<bool> SegmentFiles::keep_as_spare(std::uint64_t number, std::shared_ptr<world::File> file,
                                       bool may) {
    if (!may || spares_.size() >= options_.spare_segments || file.use_count() > 1 ||
        file->size() < options_.segment_bytes) {
        co_return false;
    }
    std::string path = options_.directory + "/" + spare_name(number);
    if (!co_await world_.disk().rename(path_of(number), path)) {
        co_return false;
    }
    spares_.push_back({std::move(path), std::move(file)});
    co_return true;
}

Task<Result<void>> SegmentFiles::remove_spares() {
    while (!spares_.empty()) {
        const Spare spare = std::move(spares_.back());
        spares_.pop_back();
        CO_TRY(co_await world_.disk().remove(spare.path));
    }
    co_return Result<void>();
}

// ---- Reads: recent entries come from the cache, and older ones from their segments.

Task<Result<std::vector<Record>>> SegmentFiles::read(GroupId id, IndexRange range,
                                                     std::size_t bytes_max) {
    std::vector<Record> records;
    std::size_t bytes = 0;
    std::uint64_t next = range.first;
    while (next <= range.last && (records.empty() || bytes < bytes_max)) {
        const GroupLog* const group = index_.find(id);
        const EntryLocation* const place = group == nullptr ? nullptr : group->entry(next);
        if (place == nullptr) {
            if (!records.empty()) {
                break;
            }
            co_return fail(Errc::kNotFound, "group {} has no entry {} in the log", id, next);
        }
        if (!place->there()) {
            if (!records.empty()) {
                break;
            }
            co_return fail(Errc::kCorrupt, "entry {} of group {} is damaged", next, id);
        }
        if (place->cached) {
            bytes += place->cached->size();
            records.push_back({RecordKind::kEntry, id, next, place->term, *place->cached});
            ++next;
            continue;
        }
        const IndexRange run =
            run_on_disk(*group, next, range.last, records.empty() ? bytes_max : bytes_max - bytes);
        auto more = co_await read_run(id, run);
        if (!more) {
            if (!records.empty()) {
                break;
            }
            co_return std::unexpected(more.error());
        }
        for (Record& record : *more) {
            bytes += record.body.size();
            records.push_back(std::move(record));
            ++next;
        }
    }
    co_return records;
}

Task<Result<std::vector<Record>>> SegmentFiles::read_run(GroupId id, IndexRange run) {
    std::vector<EntryLocation> places;
    std::size_t bytes = 0;
    for (std::uint64_t index = run.first; index <= run.last; ++index) {
        places.push_back(*index_.find(id)->entry(index));
        bytes += places.back().size;
    }
    const Location from = places.front().at;
    const std::shared_ptr<world::File> file = segments_.at(from.segment).file;
    const Bytes data = CO_TRY(co_await file->read(from.offset, bytes));

    std::vector<Record> records;
    std::size_t offset = 0;
    for (const EntryLocation& place : places) {
        const std::uint64_t index = run.first + records.size();
        const ByteView rest = ByteView(data).substr(std::min(offset, data.size()));
        ParsedRecord parsed = parse_record(rest, log_id_, place.at);
        const GroupLog* const group = index_.find(id);
        const EntryLocation* const now = group == nullptr ? nullptr : group->entry(index);
        if (now == nullptr || now->term != place.term) {
            co_return fail(Errc::kRetry, "the log changed while it was read");
        }
        if (parsed.state != ParsedRecord::State::kWhole || parsed.record.index != index ||
            parsed.record.group != id) {
            if (now->at == place.at) {
                report({place.at, place.size, {{RecordKind::kCopy, id, index, index}}, true});
                index_.lose_entry(id, index);
            }
            co_return fail(Errc::kCorrupt, "entry {} of group {} is damaged at {}", index, id,
                           to_string(place.at));
        }
        parsed.record.kind = RecordKind::kEntry;
        records.push_back(std::move(parsed.record));
        offset += place.size;
    }
    co_return records;
}

}  // namespace distkv::wal
