// Keeps comparing the regions of each partition whose first branch is led here. The auditor
// compares only the replicas of one branch, so it cannot help a region of one node, or find a wrong
// merge.
//
//     sums of all slots ── differ ──► sums of the keys in some of those ── differ ──► for each key:
//
//     primary   the home writes the value of a majority of regions anew, unless the key has changed
//     active    each region logs its value as a conflict, and an operator restores one
//
// The alarm lasts until a later round finds no difference.
#pragma once

#include "replication/region_sums.h"

namespace distkv::replication {

class AntiEntropy {
public:
    explicit AntiEntropy(const Parts& parts) : parts_(parts), sums_(parts) {}

    // Runs until it is cancelled. Each partition has its turn about once in `every`.
    Task<void> run(Duration every);

    // Gives a partition its turn as soon as the branches have forgotten its last one. Returns the
    // sums of the slots as they were before any repair. A paused follower is left out.
    using BranchSums = std::map<GroupId, NamedSums>;
    Task<Result<BranchSums>> compare(GroupId first);

    struct Counts {
        std::uint64_t equal = 0;  // Rounds.
        std::uint64_t unequal = 0;
        std::uint64_t repaired = 0;  // Keys.
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] bool has_alarm() const { return !differing_.empty(); }
    [[nodiscard]] bool has_alarm(GroupId first) const { return differing_.contains(first); }

private:
    struct Round;
    [[nodiscard]] std::vector<GroupId> branches_of(GroupId first) const;
    [[nodiscard]] std::unexpected<Error> failure_at(GroupId group, const std::string& why) const;
    Task<Result<BranchSums>> compare_now(GroupId first);
    Task<Result<Bytes>> ask(GroupId group, Inquiry inquiry);
    Task<Result<std::set<SumName>>> find_unequal(Round& round);
    Task<Result<void>> repair_slots(Round& round, const std::set<SumName>& slots);
    Task<Result<void>> repair(const Round& round, SumName name);

    const Parts& parts_;
    RegionSums sums_;
    std::set<GroupId> differing_;
    std::map<GroupId, MonoTime> busy_until_;
    Counts counts_;
};

}  // namespace distkv::replication
