#include "wal/log.h"

#include "wal/segments.h"

namespace distkv::wal {

namespace {

constexpr std::size_t kRunBytesMax = std::size_t{1} << 20;  // One read of adjacent entries.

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

bool Recovery::anyone_may_have_lost() const {
    return std::ranges::any_of(damage, [](const Damage& each) { return !each.all_named; });
}

Log::Log(World& world, LogOptions options)
    : world_(world), options_(std::move(options)), work_(world.scheduler()) {}

Log::~Log() = default;

Task<Result<std::unique_ptr<Log>>> Log::open(World& world, LogOptions options) {
    std::unique_ptr<Log> log(new Log(world, std::move(options)));
    CO_TRY(co_await log->recover());
    co_return log;
}

const GroupLog* Log::find(GroupId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

std::vector<GroupId> Log::groups() const {
    std::vector<GroupId> ids;
    for (const auto& [id, log] : groups_) {
        ids.push_back(id);
    }
    return ids;
}

std::uint64_t Log::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& [number, segment] : segments_) {
        sum += segment.bytes;
    }
    return sum;
}

bool Log::idle() const {
    return queue_.empty() && covered_ && !failed_;
}

GroupLog& Log::group(GroupId id) {
    return groups_.try_emplace(id, id).first->second;
}

void Log::apply(const Record& record, Location at, std::size_t size) {
    if (record.kind == RecordKind::kForget) {
        if (const auto found = groups_.find(record.group); found != groups_.end()) {
            found->second.release_all(*this);
            groups_.erase(found);
        }
        return;
    }
    group(record.group).apply(record, at, size, *this);
}

void Log::placed(GroupId group, Location at, std::size_t bytes) {
    live_bytes_ += bytes;
    ++segments_.at(at.segment).live[group];
}

void Log::released(GroupId group, Location at, std::size_t bytes) {
    CHECK(live_bytes_ >= bytes);
    live_bytes_ -= bytes;
    const auto segment = segments_.find(at.segment);
    CHECK(segment != segments_.end());
    const auto count = segment->second.live.find(group);
    CHECK(count != segment->second.live.end());
    if (--count->second == 0) {
        segment->second.live.erase(count);
    }
}

std::string Log::path_of(std::uint64_t number) const {
    return options_.directory + "/" + segment_name(number);
}

// ---- Reads
//
// Reads entries: recent ones from the cache, older ones from their segments.

void Log::keep_in_memory(GroupLog& group, Record entry, Location at, std::uint64_t bytes_max) {
    if (entry.body.size() > bytes_max || entry.index < group.first()) {
        return;
    }
    const std::size_t bytes = sizeof(Cached) + entry.body.size();
    group.cache(entry.index, std::make_shared<const Bytes>(std::move(entry.body)));
    cached_.push_back({entry.group, entry.index, at, bytes});
    cached_bytes_ += bytes;
    // Evict only a little each time: after a start, the excess may be a million entries.
    for (std::size_t freed = 0; freed <= 2 * bytes && cached_bytes_ > bytes_max;) {
        const Cached& oldest = cached_.front();
        freed += oldest.bytes;
        if (const auto found = groups_.find(oldest.group); found != groups_.end()) {
            found->second.uncache(oldest.index, oldest.at);
        }
        cached_bytes_ -= oldest.bytes;
        cached_.pop_front();
    }
}

Task<Result<std::vector<Record>>> Log::read(GroupId id, IndexRange range, std::size_t bytes_max) {
    std::vector<Record> records;
    std::size_t bytes = 0;
    std::uint64_t next = range.first;
    while (next <= range.last && (records.empty() || bytes < bytes_max)) {
        const GroupLog* const group = find(id);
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

// Returns the entries that are also adjacent on the disk; at least the first.
IndexRange Log::run_on_disk(const GroupLog& group, std::uint64_t first, std::uint64_t last,
                            std::size_t bytes_max) const {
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

Task<Result<std::vector<Record>>> Log::read_run(GroupId id, IndexRange run) {
    std::vector<EntryLocation> places;
    std::size_t bytes = 0;
    for (std::uint64_t index = run.first; index <= run.last; ++index) {
        places.push_back(*find(id)->entry(index));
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
        const GroupLog* const group = find(id);
        const EntryLocation* const now = group == nullptr ? nullptr : group->entry(index);
        if (now == nullptr || now->term != place.term) {
            co_return fail(Errc::kRetry, "the log changed while it was read");
        }
        if (parsed.state != ParsedRecord::State::kWhole || parsed.record.index != index ||
            parsed.record.group != id) {
            if (now->at == place.at) {
                report({place.at, place.size, {{RecordKind::kCopy, id, index, index}}, true});
                groups_.at(id).lose_entry(index, *this);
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
