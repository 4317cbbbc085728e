// Tests what clients and operators notice when disks go back in time, hang or fill up. The keyspace
// has the defaults, unless a test says async.
#include "scenario/failover/disks_test.h"

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "orphans/search.h"

namespace distkv::scenario::test {
namespace {

using directory::FailoverCause;

constexpr std::uint64_t kSimulatedFreeBytes = std::uint64_t{1} << 40U;

void expect_deposed(std::uint64_t each) {
    Disks planet(each, 20s);
    planet.go_back(planet.region(0), 100ms);
    EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
    planet.expect_writes_go_on();
    planet.expect_all_is_well();
    EXPECT_TRUE(each > 1 || planet.first_failover() == FailoverCause::kOldDisk);
}

TEST(OldDisk, ABranchThatIsAheadDeposesItsHome) {
    expect_deposed(1);
}

TEST(OldDiskLong, ABranchThatIsAheadDeposesItsHome) {
    expect_deposed(3);
}

// It may return before it is deposed for its silence, just after that, or after the failover.
TEST(OldDiskLong, TheHomeMayReturnAtAnyMoment) {
    for (Duration down = 500ms; down < 6s; down += 500ms) {
        Disks planet(1, 24s);
        planet.go_back({1}, down);
        EXPECT_EQ(planet.run_with_ledger(), kNothingWrong) << down / 1ms;
        planet.expect_all_is_well();
    }
}

TEST(OldDisk, AnAsyncHomeAnswersNothingBeforeItHasCompared) {
    Disks planet(1, 24s);
    planet.make_async();
    planet.go_back({1}, 100ms);
    EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
    planet.expect_all_is_well();
}

TEST(OldDiskLong, ALoneReplicaThatRemembersDestroyedVotersIsRebuilt) {
    Disks planet(3, 70s);
    sim::Node& last = planet.planet().node({4});
    sim::DiskImage::Backup backup;
    planet.at(kBackedUpAt, [&](ThreeNodes&) { backup = last.disk().back_up(); });
    for (const std::uint64_t node : {5, 6}) {
        const Duration when = kDiskFailsAt + 15s * (node - 5);
        planet.order(when, [node] { return directory::Drain{{node}}; });
    }
    planet.at(kDiskFailsAt + 35s, [&](ThreeNodes&) {
        EXPECT_TRUE(planet.running(6)->store.machines().empty());
        last.crash();
        last.disk().restore(backup);
        last.start();
    });
    planet.run();
    planet.expect_all_is_well();
}

// The home writes on until its log is longer than that of the branches.
TEST(OldDisk, ABranchThatDiffersDeposesItsHome) {
    Disks planet(1, 40s);
    planet.make_async();
    planet.pause_the_others(kDiskFailsAt - 1s, true);
    planet.go_back({1}, 100ms);
    planet.pause_the_others(kDiskFailsAt + 15s, false);
    EXPECT_EQ(planet.run_with_ledger(kDiskFailsAt + 30s), kNothingWrong);
    EXPECT_EQ(planet.first_failover(), FailoverCause::kOldDisk);
    planet.expect_all_is_well();
}

// The leaders of the directory and of the region's groups count on entries that it has lost.
void expect_follower_catches_up(std::uint64_t each) {
    Disks planet(each, 14s);
    planet.order(kBackedUpAt + 1s, [&planet] {
        return directory::set_policy({1}, planet.keyspace(), &directory::Policy::level,
                                     model::Level::kEventual);
    });
    planet.go_back({2}, 100ms);
    EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
    EXPECT_EQ(planet.first_failover(), std::nullopt);
    planet.expect_all_is_well();
}

TEST(OldDisk, AFollowerCatchesUpWithoutAFailover) {
    expect_follower_catches_up(1);
}

TEST(OldDiskLong, AFollowerCatchesUpWithoutAFailover) {
    expect_follower_catches_up(3);
}

// Tokyo is down, so only the home and the standby have the last writes.
TEST(OldDisk, AStandbyThatTakesOverAfterARestartIsUnverified) {
    Disks planet(1, 16s);
    planet.at(kBackedUpAt - 1s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
    planet.go_back({2}, 100ms);
    planet.at(kDiskFailsAt, [](ThreeNodes& its) {
        its.planet().node({1}).crash();
        its.planet().node({3}).start();
    });
    planet.run();
    ASSERT_EQ(planet.first_failover(), FailoverCause::kSilence);
    const directory::Failover& failover = planet.keyspace().failovers.front();
    EXPECT_TRUE(failover.is_finished() && failover.is_unverified);
    EXPECT_TRUE(orphans::may_have_lost({failover}, *failover.quorum_kept_until));
}

// Hands each branch that the node leads to the next node.
Task<void> hand_branches_over(node::Running& running) {
    const directory::State& state = running.directory.state();
    std::size_t handed = 0;
    for (const GroupId group : running.host.groups()) {
        if (running.partitions.replicas.age_of(group)) {
            const raft::ReplicaId next =
                directory::wanted_on(*state.find(group), {running.world.node().value + 1});
            handed += (co_await running.host.transfer(group, next)) ? 1 : 0;
        }
    }
    EXPECT_GT(handed, 0U);
}

// A new leader cannot tell whether those who elected it have forgotten entries.
TEST(OldDiskLong, APausedHomeLeavesDoubtOnlyIfItsStandbyChangesALeader) {
    for (const bool changes : {false, true}) {
        Disks planet(3, 10s);
        for (const std::uint64_t node : planet.region(0)) {
            planet.at(kDiskFailsAt, [=](ThreeNodes& its) { its.planet().node({node}).pause(); });
        }
        if (changes) {
            planet.act(kDiskFailsAt + 500ms, 4, hand_branches_over);
            planet.act(kDiskFailsAt + 500ms, 7, hand_branches_over);
        }
        planet.run();
        ASSERT_EQ(planet.first_failover(), FailoverCause::kSilence);
        const directory::Failover& failover = planet.keyspace().failovers.front();
        EXPECT_TRUE(failover.is_finished() && failover.lossy == 0);
        EXPECT_EQ(failover.is_unverified, changes);
    }
}

// Tokyo is cut off while the home goes to Europe and back. Then it hears only Europe, and its
// position in the home's first log lies beyond the end of the second.
TEST(OldDisk, ARelayDoesNotVouchForAPositionOfAnEarlierReign) {
    Disks planet(1, 20s);
    for (Duration when = kBackedUpAt; when < kDiskFailsAt - 1s; when += 5ms) {
        planet.spawn_at(when, planet.far(),
                        [&planet](node::Running& running) { return planet.write(running); });
    }
    planet.at(kDiskFailsAt, [](ThreeNodes& its) {
        its.cut({3}, {1});
        its.cut({3}, {2});
    });
    planet.go_back({1}, 100ms);
    planet.set_regions_at(kDiskFailsAt + 8s, 2, three_continents());
    planet.at(kDiskFailsAt + 16s, [&](ThreeNodes& its) {
        its.planet().node({1}).crash();
        its.mend({3}, {1});
        its.mend({3}, {2});
    });
    std::size_t compared = 0;
    const auto compare = [&compared](ThreeNodes& its) {
        for (const auto& [here, tokyo] : its.running(3)->store.machines()) {
            const auto fresh = its.running(3)->partitions.replicas.freshness_of(here);
            for (const auto& [there, europe] : its.running(2)->store.machines()) {
                const partition::Record& record = europe->now();
                if (record.state.keyspace == tokyo->now().state.keyspace &&
                    record.state.slots == tokyo->now().state.slots &&
                    record.tip().reign > tokyo->now().tip().reign) {
                    ++compared;
                    EXPECT_TRUE(!fresh || fresh->age > 10s) << "group " << here.value;
                }
            }
        }
    };
    for (Duration when = 16s; when < 19s; when += 50ms) {
        planet.at(kDiskFailsAt + when, compare);
    }
    planet.run();
    EXPECT_GT(compared, 0U);
}

void hang(Disks& planet, const std::vector<std::uint64_t>& nodes, Duration length) {
    for (const std::uint64_t node : nodes) {
        planet.at(kDiskFailsAt,
                  [=](ThreeNodes& its) { its.planet().node({node}).disk().hang_for(length); });
    }
}

void expect_takeover_from_hanging_disks(std::uint64_t each) {
    Disks planet(each, 30s);
    hang(planet, planet.region(0), 20s);
    planet.at(kDiskFailsAt + 6s, [&planet](ThreeNodes&) {
        for (const std::uint64_t asked : {std::uint64_t{1}, planet.far()}) {
            const admin::Verdict verdict = planet.verdict_at(asked);
            EXPECT_TRUE(!verdict.healthy && verdict.text.contains(" hangs")) << verdict.text;
        }
    });
    EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
    EXPECT_EQ(planet.health_of(1, kDiskFailsAt + 6s), 503);
    EXPECT_EQ(planet.health_of(planet.far(), kDiskFailsAt + 6s), 200);
    EXPECT_EQ(planet.health_of(1, kDiskFailsAt + 22s), 200);
    ASSERT_EQ(planet.first_failover(), FailoverCause::kCannotWrite);
    EXPECT_FALSE(planet.keyspace().failovers.front().is_unverified);
    planet.expect_writes_go_on();
    planet.expect_all_is_well();
}

TEST(HangingDisk, TheStandbyTakesOverAndTheNodesSayWhy) {
    expect_takeover_from_hanging_disks(1);
}

TEST(HangingDiskLong, TheStandbyTakesOverAndTheNodesSayWhy) {
    expect_takeover_from_hanging_disks(3);
}

TEST(HangingDiskLong, OneOfThreeIsReplacedWithinItsRegion) {
    Disks planet(3, 18s);
    hang(planet, {1}, 1h);
    planet.run();
    planet.expect_writes_go_on();
    EXPECT_EQ(planet.first_failover(), std::nullopt);
}

void fill(Disks& planet, std::uint64_t reserve) {
    planet.at(kDiskFailsAt, [=](ThreeNodes& its) { its.running(1)->room.set_reserve(reserve); });
}

// Below its reserve a node still writes its log. Below half of it, it does not.
TEST(FullDisk, TheStandbyTakesOver) {
    for (const std::uint64_t reserve : {kSimulatedFreeBytes + 1, 4 * kSimulatedFreeBytes}) {
        Disks planet(1, 18s);
        fill(planet, reserve);
        EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
        EXPECT_EQ(planet.health_of(1, kDiskFailsAt + 2s), 503);
        EXPECT_EQ(planet.keyspace().failovers.size(), 1);
        planet.expect_writes_go_on();
    }
}

TEST(FullDisk, AnOperatorMovesAnAsyncHome) {
    Disks planet(1, 18s);
    planet.make_async();
    fill(planet, 4 * kSimulatedFreeBytes);
    const auto& begun =
        planet.ask_at(kDiskFailsAt + 2s, 3,
                      {.method = "POST", .target = "/v1/regions/us-east/failover?forced=true"});
    EXPECT_EQ(planet.run_with_ledger(), kNothingWrong);
    EXPECT_EQ(begun.status, 200);
    planet.expect_writes_go_on();
}

#if DISTKV_MUTANTS
TEST(DiskBugs, AnOldDiskThatIsTrustedLosesWrites) {
    const base::PlantedBug bug("replication_trusts_an_old_disk");
    Disks planet(1, 20s);
    planet.go_back({1}, 100ms);
    EXPECT_NE(planet.run_with_ledger(), kNothingWrong);
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
