// Lets nodes die at any step of a change of the directory's voters.
#include "directory/voters.h"

#include <gtest/gtest.h>

#include "directory/history_test.h"
#include "directory/next_change.h"

namespace distkv::directory::test {
namespace {

// Three regions of three nodes. A dead node seems to keep up, and then to be up, for some steps.
class NineNodes {
public:
    NineNodes() {
        Contents contents = cluster_of(9).contents();
        for (auto& [node, member] : contents.members) {
            member.region = RegionId{region_of(node)};
            contents.cluster.regions[member.region].name = "r" + to_string(member.region);
        }
        state_ = State::decode(contents.encode()).value();
        group_.voters = {{.id = state_.find(NodeId{1})->directory_replica}};
        settle();
    }

    void apply(const Command& command) { ASSERT_TRUE(state_.apply(command).has_value()); }
    void revive(NodeId node) { died_.erase(node); }
    void kill(NodeId node) { died_[node] = now_; }

    // The directory or its group takes one step, which needs a majority.
    void step() {
        ++now_;
        if (!has_majority()) {
            return;
        }
        const auto keeps_up = [this](ReplicaId id) { return seems_alive(node_of(id), 3); };
        const auto is_up = [this](NodeId node) { return seems_alive(node, 8); };
        // The planner and the leader of the group take turns, so either may act on an old wish.
        if (now_ % 2 == 0) {
            if (const auto wish = next_voter_change(state_, group_, is_up, keeps_up)) {
                apply(*wish);
            }
        } else if (group_.is_joint()) {
            group_.outgoing.clear();
        } else if (const auto change = next_directory_change(state_, group_, keeps_up)) {
            group_ = raft::apply(*change, group_).value();
        }
    }
    // The planner and the group's leader act at once, each without seeing the other's step.
    void race() {
        group_.outgoing.clear();
        const auto all = [](auto) { return true; };
        const auto wish = next_voter_change(state_, group_, all, all);
        if (const auto change = next_directory_change(state_, group_, all)) {
            group_ = raft::apply(*change, group_).value();
        }
        if (wish) {
            apply(*wish);
        }
    }
    void settle() {
        for (int i = 0; i < 30; ++i) {
            step();
        }
    }

    [[nodiscard]] bool has_majority() const {
        return is_directory_majority(state_, group_,
                                     [this](NodeId node) { return !died_.contains(node); });
    }
    // Returns a bit for each region whose loss would leave a majority, if the dead stay or return.
    [[nodiscard]] unsigned may_lose(bool dead_return) const {
        unsigned regions = 0;
        for (const std::uint64_t region : {1, 2, 3}) {
            const auto is_left = [&](NodeId node) {
                return region_of(node) != region && (dead_return || !died_.contains(node));
            };
            regions |= is_directory_majority(state_, group_, is_left) ? 1U << (region - 1) : 0;
        }
        return regions;
    }
    // Returns "+" for each living voter, "-" for each dead one and "?" for each unfulfilled wish.
    [[nodiscard]] std::string voters() const {
        std::string signs;
        for (const auto& [node, member] : state_.contents().members) {
            const bool votes = group_.is_voter(member.directory_replica);
            if (votes || member.directory_voter) {
                signs += votes != member.directory_voter ? '?' : died_.contains(node) ? '-' : '+';
            }
        }
        std::ranges::sort(signs);
        return signs;
    }

private:
    static std::uint64_t region_of(NodeId node) { return 1 + (node.value - 1) / 3; }
    [[nodiscard]] bool seems_alive(NodeId node, int steps) const {
        return !died_.contains(node) || now_ - died_.at(node) < steps;
    }
    [[nodiscard]] NodeId node_of(ReplicaId id) const {
        return std::ranges::find(state_.contents().members, id,
                                 [](const auto& at) { return at.second.directory_replica; })
            ->first;
    }

    State state_;
    raft::Membership group_;
    std::map<NodeId, int> died_;
    int now_ = 0;
};

constexpr unsigned kAnyRegion = 0b111;

// No region gets half of the votes, and no region becomes one that the living cannot do without.
void expect_safe_step(NineNodes& cluster) {
    const unsigned before = cluster.may_lose(false);
    cluster.step();
    ASSERT_EQ(cluster.may_lose(true), kAnyRegion) << cluster.voters();
    ASSERT_EQ(cluster.may_lose(false) & before, before) << cluster.voters();
}

void expect_safe_steps(NineNodes& cluster, int steps) {
    for (int step = 0; step < steps; ++step) {
        ASSERT_NO_FATAL_FAILURE(expect_safe_step(cluster)) << "step " << step;
    }
}

void expect_to_outlast(NineNodes cluster, const std::vector<NodeId>& order, int gap, int next_gap) {
    for (int step = 0; step <= gap + next_gap; ++step) {
        for (const auto& [turn, when] : {std::pair(0, 0), {1, gap}, {2, gap + next_gap}}) {
            if (step == when) {
                cluster.kill(order[turn]);
            }
        }
        ASSERT_NO_FATAL_FAILURE(expect_safe_step(cluster));
    }
    ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, 30));
    ASSERT_TRUE(cluster.has_majority()) << cluster.voters();
    ASSERT_EQ(cluster.voters(), "++++-");  // The dead region keeps one vote.
}

TEST(DirectoryVoters, OutlastARegionWhateverTheOrderAndSpacingOfDeaths) {
    const NineNodes whole;
    ASSERT_EQ(whole.voters(), "+++++");
    constexpr int kGapMax = 14;                 // Long enough for a whole replacement.
    for (const std::uint64_t first : {1, 7}) {  // These regions have two votes, and one.
        std::vector<NodeId> order{{first}, {first + 1}, {first + 2}};
        do {
            for (int gaps = 0; gaps < kGapMax * kGapMax; ++gaps) {
                ASSERT_NO_FATAL_FAILURE(
                    expect_to_outlast(whole, order, gaps / kGapMax, gaps % kGapMax))
                    << "first " << order[0].value << ", then " << order[1].value << ", gaps "
                    << gaps / kGapMax << " and " << gaps % kGapMax;
            }
        } while (std::ranges::next_permutation(order).found);
    }
}

// The second node may be the successor of the first, and die at any step of the swap.
TEST(DirectoryVoters, SurviveAnyRegionWhileAnyTwoNodesAreReplaced) {
    const NineNodes whole;
    for (std::uint64_t pair = 0; pair < 81; ++pair) {
        const NodeId first{1 + pair / 9};
        const NodeId second{1 + pair % 9};
        for (int gap = 0; gap < 14 && first != second; ++gap) {
            SCOPED_TRACE(to_string(first) + ", " + to_string(second) + ", " + std::to_string(gap));
            NineNodes cluster = whole;
            cluster.kill(first);
            ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, gap));
            cluster.kill(second);
            ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, 30));
            ASSERT_EQ(cluster.voters(), "+++++");
        }
    }
}

// The node returns at any step, also when it is no longer wanted but still votes.
TEST(DirectoryVoters, SurviveAnyRegionWhenASilentVoterReturns) {
    const NineNodes whole;
    for (int gap = 0; gap < 14; ++gap) {
        NineNodes cluster = whole;
        cluster.kill(NodeId{7});
        ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, gap));
        cluster.revive(NodeId{7});
        ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, 30));
        ASSERT_EQ(cluster.voters(), "+++++");
    }
}

TEST(DirectoryVoters, SettleWhenTheWishAndTheGroupAreEquallyGood) {
    NineNodes cluster;
    cluster.apply(SetDirectoryVoters{{{2}, {3}, {5}, {6}, {9}}});
    for (int round = 0; round < 4; ++round) {
        cluster.race();
    }
    EXPECT_EQ(cluster.voters(), "+++++");
}

TEST(DirectoryVoters, SurviveAnyOfThreeRacks) {
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"aaabbbccc", "aabbc"}, {"aaaabbc", "aabbc"}, {"aaabc", "abc"}, {"aaaab", "aaaab"}};
    for (const auto& [racks, wanted] : cases) {
        Contents contents = cluster_of(racks.size()).contents();
        for (auto& [node, member] : contents.members) {
            member.info.rack = racks[node.value - 1];
        }
        std::string chosen;
        for (const NodeId node : choose_directory_voters(State::decode(contents.encode()).value(),
                                                         [](NodeId) { return true; })) {
            chosen += racks[node.value - 1];
        }
        EXPECT_EQ(chosen, wanted) << racks;
    }
}

TEST(DirectoryVoters, SurviveAnyRegionWhileTheyShrinkAndGrow) {
    const std::vector<NodeId> drained{{1}, {7}, {2}, {4}, {8}, {5}};
    for (const int gap : {0, 1, 2, 3, 10}) {
        NineNodes cluster;
        for (const NodeId node : drained) {
            cluster.apply(Drain{node});
            ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, gap));
        }
        ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, 30));
        ASSERT_EQ(cluster.voters(), "+++");
        for (const NodeId node : drained) {
            cluster.apply(Undrain{node});
            ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, gap));
        }
        ASSERT_NO_FATAL_FAILURE(expect_safe_steps(cluster, 30));
        ASSERT_EQ(cluster.voters(), "+++++");
    }
}

}  // namespace
}  // namespace distkv::directory::test
