// A home starts on a disk that lacks the writes which it has taken over from another region.
#include <gtest/gtest.h>

#include "node/assembly.h"
#include "orphans/search.h"
#include "scenario/failover/disks_test.h"

namespace distkv::scenario::test {
namespace {

using directory::FailoverCause;

// Returns the last record of writes that an old disk has lost; an empty one if there is none.
directory::Failover forgotten_in(Disks& planet) {
    directory::Failover last;
    for (const directory::Failover& one : planet.keyspace().failovers) {
        last = one.is_of_forgotten_writes() ? one : last;
    }
    return last;
}

// It goes back after its last receipt, at the moment when the directory makes it the home.
TEST(OldDisk, ASuccessorThatHasLostWritesResigns) {
    Disks planet(1, 24s);
    sim::Node& next = planet.planet().node({2});
    std::optional<sim::DiskImage::Backup> backup;
    planet.at(kBackedUpAt, [&](ThreeNodes&) { backup = next.disk().back_up(); });
    planet.move_home(kDiskFailsAt, "eu-west");
    for (Duration when = kDiskFailsAt; when < kDiskFailsAt + 4s; when += 5ms) {
        planet.at(when, [&](ThreeNodes&) {
            const directory::State& state = planet.running(1)->directory.state();
            const auto& moves = state.find(KeyspaceId{1})->failovers;
            if (backup && !moves.empty() && moves.front().settled > 0) {
                next.crash();
                next.disk().restore(*std::exchange(backup, std::nullopt));
                next.start();
            }
        });
    }
    EXPECT_EQ(planet.run_with_ledger(kDiskFailsAt + 15s), kNothingWrong);
    EXPECT_EQ(planet.keyspace().failovers.back().cause, FailoverCause::kOldDisk);
    planet.expect_all_is_well();
}

// Ireland takes over while Virginia is cut off, and dies just as Virginia returns with its orphans.
// It is deposed, gets no successor, and restarts. It lifts its seal only after it has compared its
// log with Virginia's, which can list its orphans only after the seal is lifted.
TEST(OldDiskLong, ADeposedHomeComparesWithABranchThatHasOrphans) {
    Disks planet(1, 44s);
    planet.make_async(directory::FailoverRule::kManual);
    const auto depose = [&](Duration when, FailoverCause cause) {
        planet.order(when, [&planet, cause] {
            directory::FailOver order{.cause = cause};
            if (cause == FailoverCause::kForced) {
                order.to = *planet.state().region_named("eu-west");
            }
            for (const GroupId home : planet.state().branches_in(KeyspaceId{1})) {
                order.homes[home] = planet.state().find(home)->epoch;
            }
            return order;
        });
    };
    planet.at(kDiskFailsAt, [](ThreeNodes& its) {
        its.cut(kVirginia, kIreland);
        its.cut(kVirginia, kTokyo);
    });
    depose(kDiskFailsAt + 4s, FailoverCause::kForced);
    planet.at(kDiskFailsAt + 20s, [](ThreeNodes& its) {
        its.planet().node(kIreland).kill();
        its.mend(kVirginia, kIreland);
        its.mend(kVirginia, kTokyo);
    });
    depose(kDiskFailsAt + 26s, FailoverCause::kSilence);
    planet.at(kDiskFailsAt + 28s, [](ThreeNodes& its) { its.planet().node(kIreland).start(); });
    planet.run();
    EXPECT_LT(planet.noticed(planet.far(), kDiskFailsAt + 34s, 1h).longest, 2s);
    planet.expect_writes(planet.far(), 4, kDiskFailsAt + 34s);
}

// The home goes to Ireland and back, and Virginia then starts on a disk of its first reign. No
// branch can contradict it, because both are paused. But the directory knows what it has inherited.
TEST(OldDiskLong, AHomeThatHasForgottenItsReturnResigns) {
    Disks planet(1, 36s);
    planet.make_async();
    planet.move_home(kDiskFailsAt, "eu-west");
    planet.move_home(kDiskFailsAt + 4s, "us-east");
    planet.pause_the_others(kDiskFailsAt + 8s, true);
    planet.go_back({1}, 100ms, kDiskFailsAt + 10s);
    planet.pause_the_others(kDiskFailsAt + 18s, false);
    EXPECT_EQ(planet.run_with_ledger(kDiskFailsAt + 11s), kNothingWrong);
    EXPECT_EQ(planet.keyspace().failovers.back().cause, FailoverCause::kOldDisk);
    planet.expect_all_is_well();
}

// Virginia starts on a disk from before the home went to Ireland and back. Ireland has the only
// other branch, and is dead. So Virginia must go on as the home, and report its loss once.
TEST(OldDiskLong, AHomeThatHasForgottenItsReturnAndIsAloneReportsTheLoss) {
    Disks planet(1, 44s);
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"us-east", "eu-west"});
    planet.make_async();
    planet.move_home(kDiskFailsAt, "eu-west");
    planet.move_home(kDiskFailsAt + 4s, "us-east");
    planet.at(kDiskFailsAt + 10s, [](ThreeNodes& its) { its.planet().node({2}).kill(); });
    planet.go_back({1}, 100ms, kDiskFailsAt + 10s);
    planet.run();
    planet.expect_writes(planet.far(), 4, kDiskFailsAt + 30s);
    const auto& all = planet.keyspace().failovers;
    ASSERT_EQ(all.size(), 4U) << "two moves, one resignation, and the loss";
    EXPECT_TRUE(all.back().is_of_forgotten_writes());
    EXPECT_LT(all.back().kept_until, all.front().finished);
    EXPECT_GT(all.back().kept_until.ahead_by(6s), all.front().finished);
}

// The same disk is used twice. Sessions that have written in between must hear of the second loss.
TEST(OldDiskLong, ASecondStartOnTheSameDiskIsASecondLoss) {
    Disks planet(1, 60s);
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"us-east", "eu-west"});
    planet.make_async();
    planet.move_home(kDiskFailsAt, "eu-west");
    planet.move_home(kDiskFailsAt + 4s, "us-east");
    planet.at(kDiskFailsAt + 10s, [](ThreeNodes& its) { its.planet().node({2}).kill(); });
    planet.go_back({1}, 100ms, kDiskFailsAt + 10s);
    std::uint64_t first = 0;
    planet.at(kDiskFailsAt + 29s,
              [&](ThreeNodes&) { first = planet.keyspace().failovers.back().loss_revision; });
    planet.go_back({1}, 100ms, kDiskFailsAt + 30s);
    planet.run();
    planet.expect_writes(planet.far(), 4, kDiskFailsAt + 50s);
    EXPECT_GT(first, 0U);
    EXPECT_GT(forgotten_in(planet).loss_revision, first);
}

// Ireland dies, and its standby Virginia takes over. Then Virginia goes back to a disk from before
// the last writes. Ireland returns too late to take over, so they are orphans. They were
// acknowledged, and a rule would discard them if they were listed as never acknowledged.
TEST(OldDiskLong, AnOnlySurvivorReportsWhatItHadTakenOver) {
    Disks planet(1, 44s);
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"eu-west", "us-east"});
    planet.at(kDiskFailsAt, [](ThreeNodes& its) { its.planet().node({2}).kill(); });
    planet.go_back({1}, 100ms, kDiskFailsAt + 14s);
    planet.run();
    planet.expect_writes(planet.far(), 4, kDiskFailsAt + 34s);
    const directory::Failover takeover = planet.takeover();
    EXPECT_EQ(takeover.lossy, 0U);
    const Hlc kept_until = forgotten_in(planet).kept_until;
    EXPECT_GT(kept_until.ahead_by(10s), takeover.decided);
    EXPECT_LT(kept_until.ahead_by(2s), takeover.decided);
    EXPECT_TRUE(orphans::may_have_lost(planet.keyspace().failovers, kept_until.ahead_by(1s)));
}

// The same with a cut. A successor that only takes back what is above the cut has lost nothing.
TEST(OldDiskLong, ASuccessorReportsWhatItHadBelowItsCut) {
    Disks planet(1, 44s);
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"eu-west", "us-east"});
    planet.make_async(directory::FailoverRule::kAlways);
    planet.at(kDiskFailsAt, [](ThreeNodes& its) { its.planet().node({2}).kill(); });
    planet.at(kDiskFailsAt + 19s, [&](ThreeNodes&) {
        EXPECT_TRUE(planet.takeover().is_cut);
        EXPECT_EQ(forgotten_in(planet).lossy, 0U);
    });
    planet.go_back({1}, 100ms, kDiskFailsAt + 20s);
    planet.run();
    EXPECT_GT(forgotten_in(planet).lossy, 0U);
    EXPECT_LT(forgotten_in(planet).kept_until.ahead_by(2s), planet.takeover().kept_until);
}

// Virginia's old disk has writes that a failover to Ireland gave up. They are back when it goes on
// alone, so feeds must read again from where that failover kept all.
TEST(OldDiskLong, TheReportCoversWritesThatAnOldDiskRevives) {
    Disks planet(1, 64s);
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"us-east", "eu-west"});
    planet.make_async(directory::FailoverRule::kAlways);
    const auto pause_ireland = [&](Duration when, bool paused) {
        planet.order(when, [&planet, paused] {
            return directory::PauseRegion{{1}, *planet.state().region_named("eu-west"), paused};
        });
    };
    pause_ireland(kBackedUpAt - 3s, true);
    planet.at(kDiskFailsAt, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
    planet.at(kDiskFailsAt + 16s, [](ThreeNodes& its) { its.planet().node({1}).start(); });
    pause_ireland(kDiskFailsAt + 18s, false);
    planet.move_home(kDiskFailsAt + 30s, "us-east");
    planet.at(kDiskFailsAt + 40s, [](ThreeNodes& its) { its.planet().node({2}).kill(); });
    planet.go_back({1}, 100ms, kDiskFailsAt + 40s);
    planet.run();
    EXPECT_EQ(forgotten_in(planet).kept_until, planet.takeover().kept_until);
}

// Here the home returns to Ireland by a failover with one survivor. Below feature level 2 the
// directory records no inheritance for that, so only Virginia can tell Ireland what it has
// forgotten. It must do so without listing those writes as lost, because it will take over with
// them.
TEST(OldDiskLong, ABranchOfALaterReignDeposesItsHomeAndListsNothing) {
    Disks planet(1, 44s);
    planet.stay_at_feature_level_1();
    planet.set_regions_at(kBackedUpAt - 6s, 1, {"eu-west", "us-east"});
    planet.move_home(kDiskFailsAt, "us-east");
    planet.at(kDiskFailsAt + 4s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
    planet.go_back({2}, 4s, kDiskFailsAt + 12s);
    planet.at(kDiskFailsAt + 13s, [](ThreeNodes& its) { its.planet().node({1}).start(); });
    planet.act(kDiskFailsAt + 40s, planet.far(), [](node::Running& running) -> Task<void> {
        EXPECT_EQ((co_await orphans::list_all(node::orphan_parts(running))).value().size(), 0U);
    });
    EXPECT_EQ(planet.run_with_ledger(kDiskFailsAt + 17s), kNothingWrong);
    EXPECT_EQ(planet.keyspace().failovers.back().cause, FailoverCause::kOldDisk);
    planet.expect_all_is_well();
}

}  // namespace
}  // namespace distkv::scenario::test
