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
            member.region = RegionId{1 + (node.value - 1) / 3};
            contents.cluster.regions[member.region].name = "r" + to_string(member.region);
        }
        state_ = State::decode(contents.encode()).value();
        group_.voters = {{.id = state_.find(NodeId{1})->directory_replica}};
        settle();
    }

    void kill(NodeId node) { died_[node] = now_; }

    // The directory or its group takes one step, which needs a majority.
    void step() {
        ++now_;
        if (!has_majority()) {
            return;
        }
        const auto keeps_up = [this](ReplicaId id) { return seems_alive(node_of(id), 3); };
        const auto is_up = [this](NodeId node) { return seems_alive(node, 8); };
        if (group_.is_joint()) {
            group_.outgoing.clear();
        } else if (const auto wish = next_voter_change(state_, group_, is_up, keeps_up)) {
            ASSERT_TRUE(state_.apply(*wish).has_value());
        } else if (const auto change = next_directory_change(state_, group_, keeps_up)) {
            group_ = raft::apply(*change, group_).value();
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

void expect_to_outlast(NineNodes cluster, const std::vector<NodeId>& order, int gap, int next_gap) {
    for (int step = 0; step <= gap + next_gap; ++step) {
        for (const auto& [turn, when] : {std::pair(0, 0), {1, gap}, {2, gap + next_gap}}) {
            if (step == when) {
                cluster.kill(order[turn]);
            }
        }
        cluster.step();
    }
    cluster.settle();
    ASSERT_TRUE(cluster.has_majority()) << cluster.voters();
    // The dead region keeps one vote, unless its last voter was just being replaced.
    ASSERT_TRUE(cluster.voters() == "++++-" || cluster.voters() == "+++++") << cluster.voters();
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

}  // namespace
}  // namespace distkv::directory::test
