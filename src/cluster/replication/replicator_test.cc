// Replication between the real partitions of two regions.
#include "replication/replicator.h"

#include "coordinator/small_cluster_test.h"

namespace distkv::replication {
namespace {

using namespace coordinator::test;
using enum SmallCluster::Branches;

// All stories use the partition of the key c.
class TwoRegions : public SmallCluster {
public:
    explicit TwoRegions(Branches branches, multiraft::HostOptions host = {})
        : SmallCluster({.branches = branches, .host = std::move(host), .companion = replicate}) {}

    std::string say_at_home(ByteView lines, model::WriteLevel level = {}) {
        return say(
            home, lines,
            {.context = {.level = model::Level::kSession, .write_level = level}, .timeout = 500ms});
    }
    std::string say_far(ByteView lines) {
        return say(kBranches, lines, {.context = {.level = model::Level::kEventual}});
    }
    partition::Progress progress() {
        return std::any_cast<Replicator*>(at(home).companion)
            ->progress_of(group_of("c", kFar))
            .value();
    }

    const world::Address home = home_of("c");

private:
    static Task<void> replicate(Reactor& here) {
        const auto leader_of = [&here](GroupId group) {
            const directory::Branch* const branch = here.directory().find(group);
            return branch == nullptr ? NodeId{1} : branch->replicas.begin()->second.node;
        };
        Replicator replicator({here.world, here.calls, here.host, here.partitions.replicas.store(),
                               here.partitions, here.clock, here.directory, leader_of});
        here.companion = &replicator;
        co_await replicator.run();
    }
};

TEST(Replicator, ABranchSkipsNothingAfterALostBatch) {
    TwoRegions regions(kAsync);
    regions.cut(regions.home, kBranches);
    regions.say_at_home("SET c 1");
    regions.pass(100ms);
    EXPECT_LT(regions.progress().taken, regions.progress().committed);
    regions.mend(regions.home, kBranches);
    regions.say_at_home("SET {c}later 2");
    regions.pass_until(
        [&] { return regions.record_of("c", kFar).seen == regions.record_of("c").seen; });
    EXPECT_EQ(regions.say_far("MGET c {c}later"), "1 2");
}

TEST(Replicator, GoesOnAfterACrashOfEitherSide) {
    TwoRegions regions(kAsync);
    for (const world::Address victim : {regions.home, kBranches}) {
        const std::string count = regions.say_at_home("INCR c");
        regions.restart(victim);
        regions.pass(10s);
        EXPECT_EQ(regions.say_far("GET c"), count);
        EXPECT_EQ(regions.progress().taken, regions.progress().committed);
    }
}

TEST(Replicator, ABranchThatTheLogNoLongerReachesGetsACopy) {
    TwoRegions regions(
        kAsync, {.flush_bytes = 4096, .retained_bytes_max = 8192, .laggard_bytes_max = 1024});
    regions.say_at_home("SET {c}removed 1");
    regions.pass(1s);
    const model::SpaceId before = regions.record_of("c", kFar).state.space();
    regions.crash(kBranches);
    regions.say_at_home("DEL {c}removed");
    for (int n = 0; n < 4; ++n) {  // The copy takes more than one piece.
        regions.say_at_home(fmt::format("SETRANGE {{c}}{} 299999 x", n));
    }
    regions.pass(10s);
    regions.machine(kBranches).start();
    regions.pass(30s);  // The timeout of a piece that was sent to the dead node.
    EXPECT_NE(regions.record_of("c", kFar).state.space(), before) << "there was no copy";
    EXPECT_EQ(regions.say_far("GET {c}removed, STRLEN {c}0, STRLEN {c}1, STRLEN {c}2, STRLEN {c}3"),
              "- 300000 300000 300000 300000");
}

TEST(Replicator, AWriteIsAnsweredAndShownOnlyOnceTheStandbyHasSyncedIt) {
    TwoRegions regions(kStandby);
    EXPECT_EQ(regions.say_at_home("INCR c"), "1");
    EXPECT_EQ(regions.say_far("GET c"), "1");
    regions.machine(kBranches).disk().hang_for(3s);
    EXPECT_EQ(regions.say_at_home("INCR c", model::WriteLevel::kQuorum), "2");
    EXPECT_EQ(regions.say_at_home("INCR c"), "unknown");
    EXPECT_EQ(regions.say_at_home("GET c"), "not done");
    regions.pass(5s);
    EXPECT_EQ(regions.say_at_home("GET c"), "3");
}

TEST(Replicator, AHomeThatHearsNoStandbyStopsAnswering) {
    TwoRegions regions(kStandby);
    EXPECT_EQ(regions.say_at_home("INCR c"), "1");
    regions.cut(kBranches, regions.home);
    regions.pass(partition::kStandbyPermission);
    EXPECT_EQ(regions.say(regions.home, "GET c", {.timeout = 500ms}), "not done");
}

// The batches still arrive, but the branch cannot tell how long they were under way.
TEST(Replicator, ABranchIsOnlyAsFreshAsItsLastRoundTrip) {
    TwoRegions regions(kAsync);
    const TwoRegions::Asking bounded{
        .context = {.level = model::Level::kBounded, .age_max_ms = 500}, .timeout = 500ms};
    regions.say_at_home("SET c 1");
    regions.pass(1s);
    regions.cut(kBranches, regions.home);
    EXPECT_EQ(regions.say(kBranches, "GET c", bounded), "1");
    regions.pass(1s);
    EXPECT_EQ(regions.say(kBranches, "GET c", bounded), "not done");
}

TEST(Replicator, AHomeOnAnOldDiskNeitherWritesNorOverwritesItsBranch) {
    TwoRegions regions(kAsync);
    regions.say_at_home("INCR c");
    const sim::DiskImage::Backup old = regions.machine(regions.home).disk().back_up();
    regions.say_at_home("INCR c");
    regions.pass(1s);
    regions.crash(regions.home);
    regions.machine(regions.home).disk().restore(old);
    regions.machine(regions.home).start();
    EXPECT_EQ(regions.say(regions.home, "INCRBY c 10", {}), "not done");
    EXPECT_EQ(regions.say_far("GET c"), "2");
}

TEST(Replicator, ActiveRegionsCountEachWriteOnceAlthoughReceiptsAreLost) {
    TwoRegions regions(kActive);
    regions.cut(kBranches, regions.home);
    EXPECT_EQ(regions.say_far("INCRBY c 10"), "10");
    EXPECT_EQ(regions.say_at_home("INCR c"), "1");
    regions.pass(10s);
    regions.mend(kBranches, regions.home);
    regions.pass(10s);
    EXPECT_EQ(regions.say_at_home("GET c"), "11");
    EXPECT_EQ(regions.say_far("GET c"), "11");
}

}  // namespace
}  // namespace distkv::replication
