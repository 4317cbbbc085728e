// The log of one group as the core needs it: the terms of all entries, the memberships among them,
// and the entries that are in memory. The other entries must be fetched from the disk.
//
//     cut            window                 last
//      │   terms only  │   entries in memory  │
//      ▼───────────────▼──────────────────────▼
#pragma once

#include "raft/entry.h"
#include "raft/membership.h"

namespace distkv::raft {

class Log {
public:
    Log(Position cut, Membership at_cut) : cut_(cut), at_cut_(std::move(at_cut)), last_(cut) {}

    [[nodiscard]] Position cut() const { return cut_; }
    [[nodiscard]] std::uint64_t first_index() const { return cut_.index + 1; }
    [[nodiscard]] Position last() const { return last_; }
    [[nodiscard]] std::uint64_t last_index() const { return last_.index; }

    // Returns nullopt below the cut and beyond the end. The cut itself has a term.
    [[nodiscard]] std::optional<std::uint64_t> term_at(std::uint64_t index) const;
    [[nodiscard]] bool holds(Position at) const { return term_at(at.index) == at.term; }

    // Returns the highest position at or below `index` whose term is at most `term`: the last place
    // where two logs may still agree. The result is never below the cut.
    [[nodiscard]] Position agree_below(std::uint64_t index, std::uint64_t term) const;

    // The entry's index must be last + 1.
    void append(Entry entry);
    // Adds to the body of the last entry. The log must be its only holder.
    void extend_last(ByteView more);
    // Removes the entries from `from` on. `from` must be above the cut.
    void truncate(std::uint64_t from);
    // Removes the entries up to `index`, which must be in the log.
    void cut_to(std::uint64_t index);
    void reset(Position cut, Membership at_cut);

    // Returns the entries from `first` to `last`, limited to bytes_max but at least one. Returns
    // none if `first` is not in memory.
    [[nodiscard]] std::vector<Entry> read(std::uint64_t first, std::uint64_t last,
                                          std::size_t bytes_max) const;
    [[nodiscard]] bool is_in_memory(std::uint64_t index) const {
        return index > window_before() && index <= last_.index;
    }

    // Evicts entries from memory, oldest first and only up to `keep_above`, until the rest fits.
    void shrink(std::uint64_t keep_above, std::size_t bytes_max);
    [[nodiscard]] std::size_t bytes_in_memory() const { return window_bytes_; }

    // The membership after everything up to `index`, and where it was decided.
    struct Decided {
        std::uint64_t index = 0;  // The cut's index if no later entry changed the membership.
        const Membership* membership = nullptr;
    };
    [[nodiscard]] Decided membership_at(std::uint64_t index) const;
    // Returns the index of the first membership entry above `index`.
    [[nodiscard]] std::optional<std::uint64_t> change_above(std::uint64_t index) const;

    // Returns the term of each entry, from the first on.
    [[nodiscard]] std::vector<std::uint64_t> terms() const;

    // At startup, records an entry whose body stays on the disk.
    void append_known(Position at);
    void note_membership(std::uint64_t index, Membership membership) {
        memberships_[index] = std::move(membership);
    }

private:
    [[nodiscard]] std::uint64_t window_before() const { return last_.index - window_.size(); }
    void grow_terms(Position at);

    Position cut_;
    Membership at_cut_;
    Position last_;
    std::deque<Position> runs_;  // The first position of each term after the cut.
    std::deque<Entry> window_;   // The newest entries.
    std::size_t window_bytes_ = 0;
    std::map<std::uint64_t, Membership> memberships_;  // By index; only those after the cut.
};

}  // namespace distkv::raft
