// The index of the whole log, in memory: where each group's records are, how many of them each
// segment still holds, and the bodies of the newest entries. Pure.
//
// A record is applied only when it is durable, and in the order of the log. A start applies the
// same records in the same order, so it arrives at the same index. And a segment in which the index
// counts no live record holds nothing that a group still needs.
#pragma once

#include "wal/group_log.h"

namespace distkv::wal {

class Index : private LocationObserver {
public:
    // Returns null for an unknown group.
    [[nodiscard]] const GroupLog* find(GroupId group) const;
    [[nodiscard]] const std::map<GroupId, GroupLog>& groups() const { return groups_; }

    void apply(const Record& record, Location at, std::size_t size);
    // Like apply(), but keeps the body of an entry. The cache then shrinks towards `cache_bytes`.
    // A new entry must continue its group's log. In recovery it need not, because of damage.
    enum class Source : std::uint8_t { kWriter, kRecovery };
    void apply(Record&& record, Location at, Source source, std::uint64_t cache_bytes);
    void lose(const SummaryLine& line);
    void lose_entry(GroupId id, std::uint64_t index) { groups_.at(id).lose_entry(index, *this); }

    [[nodiscard]] std::uint64_t live_bytes() const { return live_bytes_; }
    // Returns the groups that still need a record of the segment.
    [[nodiscard]] std::vector<GroupId> users_of(std::uint64_t segment) const;
    [[nodiscard]] bool is_needed(std::uint64_t segment) const;
    void free_segment(GroupId id, std::uint64_t segment) {
        groups_.at(id).free_segment(segment, *this);
    }
    void forget_segment(std::uint64_t segment) { live_.erase(segment); }

private:
    struct Cached {
        GroupId group;
        std::uint64_t index;
        Location at;
        std::size_t bytes;
    };

    GroupLog& group(GroupId id) { return groups_.try_emplace(id, id).first->second; }
    void keep_in_memory(GroupLog& group, Record entry, Location at, std::uint64_t bytes_max);
    void placed(GroupId group, Location at, std::size_t bytes) override;
    void released(GroupId group, Location at, std::size_t bytes) override;

    std::map<GroupId, GroupLog> groups_;
    std::map<std::uint64_t, std::map<GroupId, std::uint64_t>> live_;  // Counts, by segment.
    std::uint64_t live_bytes_ = 0;
    std::deque<Cached> cached_;  // Oldest first.
    std::size_t cached_bytes_ = 0;
};

}  // namespace distkv::wal
