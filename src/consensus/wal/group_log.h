// The index of one group's part of the shared log: where each entry is, and what the group must
// remember. Pure; the log applies each record to it once the record is durable, and again, in the
// same order, during recovery.
#pragma once

#include "wal/format.h"

namespace distkv::wal {

struct EntryLocation {
    std::uint64_t term = 0;
    Location at;
    std::uint32_t size = 0;  // Header and body; 0: the entry is damaged or missing.
    std::shared_ptr<const Bytes> cached;

    [[nodiscard]] bool there() const { return size > 0; }
};

struct IndexRange {
    std::uint64_t first = 0;
    std::uint64_t last = 0;

    bool operator==(const IndexRange&) const = default;
};

// Is told when a record begins or ceases to keep a segment from being freed.
class LocationObserver {
public:
    LocationObserver() = default;
    virtual ~LocationObserver() = default;
    LocationObserver(const LocationObserver&) = delete;
    LocationObserver& operator=(const LocationObserver&) = delete;

    virtual void placed(GroupId group, Location at, std::size_t bytes) = 0;
    virtual void released(GroupId group, Location at, std::size_t bytes) = 0;
};

class GroupLog {
public:
    explicit GroupLog(GroupId group) : group_(group) {}

    // The entries that are not cut away: [first, last], empty when last < first.
    [[nodiscard]] std::uint64_t first() const { return cut_.index + 1; }
    [[nodiscard]] std::uint64_t last() const { return base_ + entries_.size(); }
    [[nodiscard]] bool empty() const { return last() < first(); }

    // The last entry that was cut away, {0, 0} when none was.
    struct Cut {
        std::uint64_t index = 0;
        std::uint64_t term = 0;

        bool operator==(const Cut&) const = default;
    };
    [[nodiscard]] Cut cut() const { return cut_; }
    [[nodiscard]] const HardState& hard_state() const { return hard_state_.value; }
    [[nodiscard]] std::optional<Bytes> note(std::uint64_t number) const;
    [[nodiscard]] std::vector<std::uint64_t> notes() const;

    // Returns null outside [first, last].
    [[nodiscard]] const EntryLocation* entry(std::uint64_t index) const;

    // Entries that are damaged or missing; the group must not vote or lead before they are back.
    [[nodiscard]] std::vector<IndexRange> holes() const;

    // Whether its hard state, its cut or a note was lost and not written since. It is then unknown
    // what the group has promised.
    [[nodiscard]] bool promises_lost() const {
        return hard_state_lost_ || cut_lost_ || !notes_lost_.empty();
    }
    [[nodiscard]] bool is_whole() const { return !promises_lost() && holes().empty(); }

    // Applies a durable record of this group. It must not be a `kForget`.
    void apply(const Record& record, Location at, std::size_t size, LocationObserver& observer);

    // Applies a loss that a scan found, in the order of the log. It must not be a `kForget`.
    void lose(const SummaryLine& line, LocationObserver& observer);

    // Call when a read finds the entry's body damaged.
    void lose_entry(std::uint64_t index, LocationObserver& observer);

    void cache(std::uint64_t index, std::shared_ptr<const Bytes> body);
    void uncache(std::uint64_t index, Location at);

    // Call before the group is removed.
    void release_all(LocationObserver& observer);

    // The records that stand in this segment and are still needed; entries without their bodies.
    struct Live {
        Record record;
        Location at;
        std::size_t size = 0;  // 0: the record has its body.
    };
    [[nodiscard]] std::vector<Live> live_in(std::uint64_t segment) const;

    // Call before the segment, which must be the oldest, is freed.
    void free_segment(std::uint64_t segment, LocationObserver& observer);

    // Whether a record that live_in() returned is still current.
    [[nodiscard]] bool is_live(const Live& live) const;

private:
    template <class T>
    struct Placed {
        T value{};
        Location at;
        std::size_t size = 0;  // 0: never written.
    };

    void put_entry(const Record& record, Location at, std::size_t size, LocationObserver& observer);
    void put_copy(const Record& record, Location at, std::size_t size, LocationObserver& observer);
    void truncate(std::uint64_t from, LocationObserver& observer);
    void lose_entries(const SummaryLine& line, LocationObserver& observer);
    void cut_to(const Record& record, Location at, std::size_t size, LocationObserver& observer);
    void put_note(const Record& record, Location at, std::size_t size, LocationObserver& observer);
    EntryLocation& slot(std::uint64_t index);
    void fill(EntryLocation& slot, const Record& record, Location at, std::size_t size,
              LocationObserver& observer);
    void release(EntryLocation& slot, LocationObserver& observer);
    template <class T>
    void outdate(Placed<T>& placed, LocationObserver& observer);
    template <class T>
    void replace(Placed<T>& placed, T value, Location at, std::size_t size,
                 LocationObserver& observer);
    [[nodiscard]] Record cut_record() const;
    [[nodiscard]] Record hard_state_record() const;

    GroupId group_;
    Cut cut_;
    std::uint64_t base_ = 0;  // The index before that of entries_.front().
    std::deque<EntryLocation> entries_;
    Placed<Cut> cut_placed_;
    Placed<HardState> hard_state_;
    std::map<std::uint64_t, Placed<Bytes>> notes_;
    bool hard_state_lost_ = false;
    bool cut_lost_ = false;
    std::set<std::uint64_t> notes_lost_;
};

}  // namespace distkv::wal
