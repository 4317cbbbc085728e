// Keeps comparing the regions of each partition whose first branch is led here. The auditor
// compares only the replicas of one branch, so it cannot help a region of one node, or find a wrong
// merge.
//
//     sums of all slots ── differ ──► sums of the keys in some of those ── differ ──► for each key:
//
//     primary   the home writes the value of a majority of regions anew, unless the key has changed
//     active    each region logs its value as a conflict, and an operator restores one
//
// The alarm lasts until a later round finds no difference. From feature level 2 on the directory
// remembers it, so that the next leader raises it too, and goes on comparing.
#pragma once

#include "partition/active/cell_walk.h"
#include "replication/parts.h"
#include "world/scope.h"

namespace distkv::replication {

// What the leader of a branch answers when regions are compared (anti_entropy.h).
//
// The first inquiry names a stamp just ahead. The branch waits until it has all writes up to there,
// from all regions, and takes a snapshot. Sums are as of that stamp. They leave out indexes, dead
// cells and the hidden keys that do not travel, for healthy regions differ in those.
struct Inquiry {
    enum class Kind : std::uint8_t {
        kSlots,  // Answers NamedSums by slot, or nothing yet.
        kKeys,   // Answers NamedSums of the keys in `slot`.
        kDump,   // Answers a model::Reply to Look and DUMP of `key`, as it is now.
        kLog,    // Puts `key` into the conflict log.
    };
    Kind kind = Kind::kSlots;
    GroupId group;
    std::uint64_t epoch = 0;
    std::uint64_t policy_version = 0;
    Hlc at = {};
    SlotId slot = {};
    Bytes key = {};

    bool operator==(const Inquiry&) const = default;
};
Bytes encode(const Inquiry& inquiry);
Result<Inquiry> decode_inquiry(ByteView bytes);

// A slot and a key, which is empty in the sum of a whole slot. A sum of nothing is left out.
using SumName = std::pair<SlotId, Bytes>;
using NamedSums = std::map<SumName, std::uint64_t>;
Result<NamedSums> decode_named_sums(ByteView bytes);

// A branch keeps a comparison for this long after its last inquiry, or up to a second longer. It
// refuses other comparisons meanwhile.
inline constexpr Duration kRoundKeptFor = std::chrono::seconds(5);

class RegionSums {
public:
    explicit RegionSums(const Parts& parts);
    Task<Result<Bytes>> serve(Inquiry asked);

private:
    struct Round {
        Inquiry first;
        MonoTime asked_at = {};
        partition::CellRange cells = {};
        model::SpaceId space = {};
        Result<Bytes> slots = {};
    };

    Result<partition::Leading*> lead(const Inquiry& asked);
    Task<void> keep(Round& round);
    Task<Result<void>> take_snapshot(Round& round);
    Task<Result<Bytes>> sum(partition::CellRange cells, bool by_key);
    Task<Result<Bytes>> dump(Inquiry asked);
    Task<Result<Bytes>> log(Inquiry asked);

    const Parts& parts_;
    std::map<GroupId, Round> rounds_;  // Only keep() removes one.
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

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
    [[nodiscard]] bool has_alarm() const { return !alarmed().empty(); }
    [[nodiscard]] bool has_alarm(GroupId first) const { return differing_.contains(first); }

private:
    struct Round;
    [[nodiscard]] std::vector<GroupId> branches_of(GroupId first) const;
    // Returns the groups whose regions differ, by a comparison of this leader or an earlier one.
    [[nodiscard]] std::set<GroupId> alarmed() const;
    Task<Result<void>> note_result(GroupId first, bool differs);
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
