// Members join, drain and leave, and keyspaces are created, dropped and changed. After any change,
// the next plan repairs the cluster, moves no more than it must, and can be executed step by step.

#include <gtest/gtest.h>

#include "placement/random_cluster_test.h"

namespace distkv::placement::test {
namespace {

constexpr std::uint64_t kChangeCases = 200;

NodeId next_id(const Cluster& cluster) {
    std::uint64_t most = 0;
    for (const Member& member : cluster.members) {
        most = std::max(most, member.id.value);
    }
    return {most + 1};
}

Member& some_member(Cluster& cluster, base::Rng& rng) {
    return cluster.members[rng.below(cluster.members.size())];
}

// Makes one random change.
void change(Cluster& cluster, base::Rng& rng) {
    const std::uint64_t dice = rng.below(100);
    if (dice < 30) {
        cluster.members.push_back({.id = next_id(cluster),
                                   .rack = "rack " + std::to_string(rng.below(5)),
                                   .weight = rng.below(3) == 0 ? 200U : 100U});
    } else if (dice < 45) {
        some_member(cluster, rng).state = MemberState::kDraining;
    } else if (dice < 60) {
        some_member(cluster, rng).state = MemberState::kGone;
    } else if (dice < 65) {
        some_member(cluster, rng).state = MemberState::kServing;
    } else if (dice < 70) {
        some_member(cluster, rng).weight = static_cast<std::uint32_t>(50 + rng.below(300));
    } else if (dice < 75) {
        some_member(cluster, rng).rack = "rack " + std::to_string(rng.below(5));
    } else if (dice < 85) {
        const std::uint64_t id = 1000 + rng.below(1'000'000);
        cluster.keyspaces.push_back(placed(
            cluster, empty_keyspace(id, std::uint64_t{1} << rng.below(7), 1 + rng.below(5))));
    } else if (dice < 90 && cluster.keyspaces.size() > 1) {
        cluster.keyspaces.erase(cluster.keyspaces.begin() +
                                static_cast<std::ptrdiff_t>(rng.below(cluster.keyspaces.size())));
    } else if (dice < 95) {
        cluster.keyspaces[rng.below(cluster.keyspaces.size())].replicas_wanted = 1 + rng.below(6);
    } else {
        auto& partitions = cluster.keyspaces[rng.below(cluster.keyspaces.size())].partitions;
        auto& replicas = partitions[rng.below(partitions.size())].replicas;
        if (!replicas.empty()) {
            replicas.pop_back();
        }
    }
}

std::size_t living(const Cluster& cluster, const Partition& partition) {
    return static_cast<std::size_t>(
        std::ranges::count_if(cluster.members, [&](const Member& member) {
            return member.state != MemberState::kGone &&
                   std::ranges::find(partition.replicas, member.id) != partition.replicas.end();
        }));
}

Partition& partition_of_move(Cluster& cluster, const Move& move) {
    auto& partitions =
        std::ranges::find(cluster.keyspaces, move.partition.keyspace, &Keyspace::id)->partitions;
    return *std::ranges::find(partitions, move.partition.partition, &Partition::id);
}

// Makes the moves one by one. apply() itself refuses an impossible move.
void execute(const std::vector<Move>& moves, Cluster& cluster) {
    for (const Move& move : moves) {
        Partition& partition = partition_of_move(cluster, move);
        const auto& keyspace =
            *std::ranges::find(cluster.keyspaces, move.partition.keyspace, &Keyspace::id);
        const std::size_t before = living(cluster, partition);
        apply(move, cluster);
        ASSERT_GE(living(cluster, partition),
                  std::min<std::size_t>(before, replicas_of(cluster, keyspace)))
            << to_string(move);
    }
}

bool has_active(const Cluster& cluster) {
    return !serving_members(cluster).empty();
}

TEST(PlannerChanges, AnyChangeIsRepairedAndThenNothingIsLeftToDo) {
    for (std::uint64_t seed = 0; seed < kChangeCases; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = planned_cluster(
            rng, {.racks_max = 5, .weights = rng.below(2) == 0, .partitions_max_log2 = 6});
        for (int step = 0; step < 20; ++step) {
            change(cluster, rng);
            const std::vector<Move> moves = plan(cluster);
            ASSERT_EQ(plan(shuffled(cluster, rng)), moves) << seed;
            ASSERT_NO_FATAL_FAILURE(execute(moves, cluster)) << seed;
            if (has_active(cluster)) {
                ASSERT_EQ(faults(cluster), "") << seed;
            }
            const std::vector<Move> again = plan(cluster);
            ASSERT_TRUE(again.empty()) << seed << " step " << step << " " << to_string(again[0]);
        }
    }
}

struct Movement {
    std::uint64_t moves = 0;
    std::uint64_t must = 0;    // Moves to the joining node, or from the leaving one.
    std::uint64_t astray = 0;  // Moves between other nodes.

    Movement& operator+=(const Movement& other) {
        moves += other.moves;
        must += other.must;
        astray += other.astray;
        return *this;
    }
};

Movement node_comes(base::Rng& rng, const Shape& shape) {
    Cluster cluster = planned_cluster(rng, shape);
    const std::string rack = cluster.members[rng.below(cluster.members.size())].rack;
    const NodeId id = next_id(cluster);
    cluster.members.push_back({.id = id, .rack = rack, .weight = cluster.members[0].weight});
    Movement movement;
    for (const Move& move : apply_plan(cluster)) {
        ++movement.moves;
        movement.astray += move.to != id ? 1U : 0U;
    }
    movement.must = counts_of(cluster.keyspaces)[id];
    return movement;
}

Movement node_goes(base::Rng& rng, const Shape& shape) {
    Cluster cluster = planned_cluster(rng, shape);
    Member& member = some_member(cluster, rng);
    member.state = rng.below(2) == 0 ? MemberState::kGone : MemberState::kDraining;
    Movement movement{.must = counts_of(cluster.keyspaces)[member.id]};
    for (const Move& move : plan(cluster)) {
        ++movement.moves;
        movement.astray += move.from != member.id ? 1U : 0U;
    }
    return movement;
}

TEST(PlannerChanges, WhoComesGetsItsShareAndNothingElseMoves) {
    const Shape shape{.nodes_min = 2, .keyspaces_max = 1};
    for (std::uint64_t seed = 0; seed < kChangeCases; ++seed) {
        base::Rng rng(seed);
        const Movement movement = node_comes(rng, shape);
        ASSERT_EQ(movement.astray, 0U) << seed;
        ASSERT_EQ(movement.moves, movement.must) << seed;
    }
}

// In one case of hundreds, one more replica moves: the node that lacks replicas already holds all
// partitions that are available.
TEST(PlannerChanges, WhoGoesLosesWhatItHadAndNothingElseMoves) {
    const Shape shape{.nodes_min = 2, .keyspaces_max = 1};
    Movement all;
    for (std::uint64_t seed = 0; seed < kChangeCases; ++seed) {
        base::Rng rng(seed);
        const Movement movement = node_goes(rng, shape);
        ASSERT_LE(movement.astray, 1U) << seed;
        ASSERT_EQ(movement.moves, movement.must + movement.astray) << seed;
        all += movement;
    }
    EXPECT_LE(all.astray * 1000, all.must);
}

// An executor makes a few moves of a plan and then plans again. That must add hardly any moves.
TEST(PlannerChanges, PlanningAnewAfterAFewMovesCostsNothing) {
    std::uint64_t at_once = 0;
    std::uint64_t in_pieces = 0;
    for (std::uint64_t seed = 0; seed < kChangeCases; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = planned_cluster(
            rng, {.nodes_min = 4, .racks_max = 4, .even_racks = true, .partitions_max_log2 = 5});
        cluster.members.push_back({.id = next_id(cluster), .rack = "rack 0"});
        cluster.members[0].state = MemberState::kDraining;
        std::vector<Move> moves = plan(cluster);
        at_once += moves.size();
        while (!moves.empty()) {
            const std::size_t some = 1 + rng.below(std::min<std::uint64_t>(4, moves.size()));
            for (std::size_t i = 0; i < some; ++i) {
                apply(moves[i], cluster);
            }
            in_pieces += some;
            moves = plan(cluster);
        }
    }
    EXPECT_GE(in_pieces, at_once);
    EXPECT_LE((in_pieces - at_once) * 100, at_once);
}

// A few more replicas move if shares are rounded both per keyspace and overall, or if racks gain a
// choice. This test bounds the share of such moves.
TEST(PlannerChanges, RacksWeightsAndManyKeyspacesCostFewMovesMore) {
    struct Case {
        Shape shape;
        std::uint64_t astray_per_thousand_max;
    };
    const Case cases[] = {
        {{.nodes_min = 2}, 5},
        {{.nodes_min = 2, .weights = true}, 15},
        {{.nodes_min = 2, .racks_max = 6, .even_racks = true}, 20},
        {{.nodes_min = 2, .racks_max = 6, .even_racks = true, .weights = true}, 40},
        {{.nodes_min = 2, .racks_max = 6}, 40},
        {{.nodes_min = 2, .racks_max = 6, .weights = true}, 40},
    };
    for (const Case& c : cases) {
        Movement come;
        Movement go;
        for (std::uint64_t seed = 0; seed < kChangeCases; ++seed) {
            base::Rng rng(seed);
            come += node_comes(rng, c.shape);
            go += node_goes(rng, c.shape);
        }
        EXPECT_LE(come.astray * 1000, c.astray_per_thousand_max * come.must) << &c - cases;
        EXPECT_LE(go.astray * 1000, c.astray_per_thousand_max * go.must) << &c - cases;
        EXPECT_GT(come.must, 4000U);
    }
}

}  // namespace
}  // namespace distkv::placement::test
