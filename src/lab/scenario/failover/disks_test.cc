// Tests what clients and operators notice when disks go back in time, hang or fill up. The keyspace
// has the defaults, unless a test says async.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "directory/branch.h"
#include "node/orphan_parts.h"
#include "orphans/search.h"
#include "scenario/nodes/three_nodes_test.h"
#include "workloads/support/ledger.h"

namespace distkv::scenario::test {
namespace {

using directory::FailoverCause;
using world::Task;

constexpr time::Duration kBackedUpAt = 36s;  // Nine nodes have settled by then.
constexpr time::Duration kDiskFailsAt = 40s;
constexpr time::Duration kTakesOverWithin = 15s;
constexpr std::uint64_t kSimulatedFreeBytes = std::uint64_t{1} << 40U;

// Virginia has the first nodes, and is the home. The last node is in Tokyo, and stays well.
class Disks : public ThreeNodes {
public:
    Disks(std::uint64_t each, time::Duration after)
        : ThreeNodes(1, kDiskFailsAt + after, regions_of(each), true),
          each_(each),
          ends_(kDiskFailsAt + after) {
        keep_defaults();
        at(ends_ - 2s, [this](ThreeNodes&) { note_newest(); });
    }

    [[nodiscard]] std::vector<std::uint64_t> region(std::uint64_t number) const {
        std::vector<std::uint64_t> nodes;
        while (nodes.size() < each_) {
            nodes.push_back(number * each_ + nodes.size() + 1);
        }
        return nodes;
    }
    [[nodiscard]] std::uint64_t far() const { return 3 * each_; }
    [[nodiscard]] const directory::State& state() { return running(far())->directory.state(); }
    [[nodiscard]] const directory::Keyspace& keyspace() { return *state().find(kDefault); }

    void order(time::Duration when, std::function<directory::Command()> command) {
        spawn_at(when, far(), [command = std::move(command)](node::Running& running) {
            return submit(running, command(), 5s);
        });
    }
    void make_async() {
        order(kBackedUpAt - 4s, [this] {
            return directory::set_policy(kDefault, keyspace(), &directory::Policy::protection,
                                         {.acknowledge = directory::Acknowledge::kAsync});
        });
    }
    void pause_the_others(time::Duration when, bool paused) {
        for (const char* const name : {"eu-west", "asia-pac"}) {
            order(when, [=, this] {
                return directory::PauseRegion{kDefault, *state().region_named(name), paused};
            });
        }
    }

    void move_home(time::Duration when, const char* region) {
        order(when, [=, this] {
            directory::FailOver move{.cause = FailoverCause::kPlanned,
                                     .to = *state().region_named(region)};
            for (const base::GroupId home : state().branches_in(kDefault)) {
                move.homes[home] = state().find(home)->epoch;
            }
            return move;
        });
    }

    // The nodes lose their power, and start on their disks as of kBackedUpAt.
    void go_back(const std::vector<std::uint64_t>& nodes, time::Duration down,
                 time::Duration when = kDiskFailsAt) {
        for (const std::uint64_t node : nodes) {
            sim::Node& its = planet().node({node});
            sim::DiskImage::Backup& backup = backups_[node];
            at(kBackedUpAt, [&its, &backup](ThreeNodes&) { backup = its.disk().back_up(); });
            at(when, [&its, &backup](ThreeNodes&) {
                its.crash();
                its.disk().restore(backup);
            });
            at(when + down, [&its](ThreeNodes&) { its.start(); });
        }
    }

    Task<void> write(node::Running& running) { return ledger_.write(running); }

    // Writes between the backup and the failure, and reads each key once, as soon as it can.
    // Returns what is wrong with the answers.
    std::vector<std::string> run_with_ledger(time::Duration reads_from = kDiskFailsAt) {
        for (time::Duration when = kBackedUpAt; when < kDiskFailsAt - 2s; when += 100ms) {
            spawn_at(when, far(), [this](node::Running& running) { return write(running); });
        }
        for (time::Duration when = reads_from; when < ends_; when += 1s) {
            spawn_at(when, far(),
                     [this](node::Running& running) { return ledger_.read_back(running); });
        }
        run();
        for (const workloads::Ledger::Write& write : ledger_.writes()) {
            EXPECT_TRUE(write.acknowledged && write.at_the_end) << write.key;
        }
        return ledger_.check(time::kHlcMax);
    }

    [[nodiscard]] std::optional<FailoverCause> first_failover() {
        const auto& all = keyspace().failovers;
        return all.empty() ? std::nullopt : std::optional(all.front().cause);
    }

    // Every replica has what any had a moment ago, and every node has the whole directory.
    void expect_all_is_well() {
        for (std::uint64_t node = 1; node <= far(); ++node) {
            EXPECT_TRUE(verdict_at(node).healthy) << verdict_at(node).text;
            EXPECT_EQ(running(node)->directory.state().revision(), state().revision()) << node;
            for (const auto& [group, machine] : running(node)->store.machines()) {
                const partition::Record& record = machine->now();
                EXPECT_GE(record.seen.newest(), newest_.at(partition_of(record)))
                    << "node " << node << ", group " << group.value;
            }
        }
    }
    void expect_writes_go_on() {
        EXPECT_LE(noticed(far(), kDiskFailsAt, 1h).longest / 1ms, kTakesOverWithin / 1ms);
        expect_writes(far(), 4, kDiskFailsAt + kTakesOverWithin);
    }

private:
    static constexpr model::KeyspaceId kDefault{1};

    using Partition = std::pair<model::KeyspaceId, model::SlotId>;
    static Partition partition_of(const partition::Record& record) {
        return {record.state.keyspace, record.state.slots.from};
    }
    void note_newest() {
        for (std::uint64_t node = 1; node <= far(); ++node) {
            if (running(node) == nullptr) {
                continue;
            }
            for (const auto& [group, machine] : running(node)->store.machines()) {
                time::Hlc& newest = newest_[partition_of(machine->now())];
                newest = std::max(newest, machine->now().seen.newest());
            }
        }
    }

    std::uint64_t each_;
    std::map<Partition, time::Hlc> newest_;
    time::Duration ends_;
    workloads::Ledger ledger_{kDefault, [] { return 0; }};
    std::map<std::uint64_t, sim::DiskImage::Backup> backups_;
};

const std::vector<std::string> kNothingWrong = {};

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
    for (time::Duration down = 500ms; down < 6s; down += 500ms) {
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

// It goes back after its last receipt, at the moment when the directory makes it the home.
TEST(OldDisk, ASuccessorThatHasLostWritesResigns) {
    Disks planet(1, 24s);
    sim::Node& next = planet.planet().node({2});
    std::optional<sim::DiskImage::Backup> backup;
    planet.at(kBackedUpAt, [&](ThreeNodes&) { backup = next.disk().back_up(); });
    planet.move_home(kDiskFailsAt, "eu-west");
    for (time::Duration when = kDiskFailsAt; when < kDiskFailsAt + 4s; when += 5ms) {
        planet.at(when, [&](ThreeNodes&) {
            const directory::State& state = planet.running(1)->directory.state();
            const auto& moves = state.find(model::KeyspaceId{1})->failovers;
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

// Here the home returns to Ireland by a failover with one survivor, for which the directory records
// no inheritance. Only Virginia can then tell Ireland what it has forgotten. It must do so without
// listing those writes as lost, because it will take over with them.
TEST(OldDiskLong, ABranchOfALaterReignDeposesItsHomeAndListsNothing) {
    Disks planet(1, 44s);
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

TEST(OldDiskLong, ALoneReplicaThatRemembersDestroyedVotersIsRebuilt) {
    Disks planet(3, 70s);
    sim::Node& last = planet.planet().node({4});
    sim::DiskImage::Backup backup;
    planet.at(kBackedUpAt, [&](ThreeNodes&) { backup = last.disk().back_up(); });
    for (const std::uint64_t node : {5, 6}) {
        const time::Duration when = kDiskFailsAt + 15s * (node - 5);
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
    for (const base::GroupId group : running.host.groups()) {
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
    for (time::Duration when = kBackedUpAt; when < kDiskFailsAt - 1s; when += 5ms) {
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
    for (time::Duration when = 16s; when < 19s; when += 50ms) {
        planet.at(kDiskFailsAt + when, compare);
    }
    planet.run();
    EXPECT_GT(compared, 0U);
}

void hang(Disks& planet, const std::vector<std::uint64_t>& nodes, time::Duration length) {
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
