#include "wal/index.h"

namespace distkv::wal {

const GroupLog* Index::find(GroupId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

void Index::apply(const Record& record, Location at, std::size_t size) {
    if (record.kind == RecordKind::kForget) {
        if (const auto found = groups_.find(record.group); found != groups_.end()) {
            found->second.release_all(*this);
            groups_.erase(found);
        }
        return;
    }
    group(record.group).apply(record, at, size, *this);
}

void Index::apply(Record&& record, Location at, Source source, std::uint64_t cache_bytes) {
    const std::size_t size = kRecordHeaderBytes + record.body.size();
    if (record.kind != RecordKind::kEntry) {
        return apply(record, at, size);
    }
    GroupLog& log = group(record.group);
    CHECK(source == Source::kRecovery || record.index <= log.last() + 1, "a gap in a group's log");
    log.apply(record, at, size, *this);
    keep_in_memory(log, std::move(record), at, cache_bytes);
}

void Index::lose(const SummaryLine& line) {
    if (line.kind == RecordKind::kForget) {
        apply({RecordKind::kForget, line.group, 0, 0, {}}, {}, 0);  // It has no body to lose.
    } else {
        group(line.group).lose(line, *this);
    }
}

void Index::keep_in_memory(GroupLog& group, Record entry, Location at, std::uint64_t bytes_max) {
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

bool Index::is_needed(std::uint64_t segment) const {
    const auto found = live_.find(segment);
    return found != live_.end() && !found->second.empty();
}

std::vector<GroupId> Index::users_of(std::uint64_t segment) const {
    return is_needed(segment) ? std::ranges::to<std::vector>(std::views::keys(live_.at(segment)))
                              : std::vector<GroupId>();
}

void Index::placed(GroupId group, Location at, std::size_t bytes) {
    live_bytes_ += bytes;
    ++live_[at.segment][group];
}

void Index::released(GroupId group, Location at, std::size_t bytes) {
    CHECK(live_bytes_ >= bytes);
    live_bytes_ -= bytes;
    std::map<GroupId, std::uint64_t>& counts = live_[at.segment];
    const auto count = counts.find(group);
    CHECK(count != counts.end());
    if (--count->second == 0) {
        counts.erase(count);
    }
}

}  // namespace distkv::wal
