// Tests when a recovery is refused, and which state the survivors start with.
#include "node/recovery/recovery.h"

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "directory/recover.h"
#include "node/running_node_test.h"

namespace distkv::node {
namespace {

constexpr base::ClusterId kBurnt{7};
constexpr base::ClusterId kReborn{9};
constexpr GroupId kEastHome{2};
constexpr GroupId kWestBranch{3};

// Node 1 in the east is the only voter and the home. Nodes 2 and 3 in the west are its standby.
SurvivorState left_on(std::uint64_t node, LogEnd end = {2, 20}) {
    const directory::MemberInfo info{.endpoints = {.peer = "n:1"}, .feature_level = 1};
    const directory::Command commands[] = {
        directory::Bootstrap{.cluster = kBurnt,
                             .name = "two",
                             .feature_level = 1,
                             .region = "east",
                             .incarnation = {.bytes = {1}},
                             .info = info,
                             .replication_factor = 2},
        directory::Join{.incarnation = {.bytes = {2}}, .region = "west", .info = info},
        directory::Join{.incarnation = {.bytes = {3}}, .region = "west", .info = info},
        directory::StartServing{{2}},
        directory::StartServing{{3}},
        directory::SetRegions{{1}, 1, {directory::RegionId{1}, directory::RegionId{2}}},
        directory::OpenBranches{{1}, {2}, {{NodeId{2}, NodeId{3}}}},
        directory::SetStandbys{kEastHome, 1, 0, {}, {kWestBranch}},
        directory::SetStandbys{kEastHome, 1, 1, {kWestBranch}, {kWestBranch}}};
    directory::State state;
    for (const directory::Command& command : commands) {
        EXPECT_TRUE(state.apply(command).value().changed);
    }
    return {.node = {node},
            .end = end,
            .members = {.voters = {{.id = {1}}}},
            .directory = state.contents()};
}

Recovery recovery_of_the_west() {
    return plan_recovery({left_on(2), left_on(3)}, kReborn, {}).value();
}

std::string why_no_recovery(std::vector<SurvivorState> survivors) {
    const auto plan = plan_recovery(std::move(survivors), kReborn, {});
    return plan ? "" : plan.error().detail;
}

TEST(Recovery, IsRefusedWhileTheMajorityAnswersOrIsHeard) {
    EXPECT_TRUE(why_no_recovery({left_on(2), left_on(1)}).starts_with("a majority"));
    SurvivorState hears = left_on(3);
    hears.hears = {NodeId{1}};
    EXPECT_TRUE(why_no_recovery({left_on(2), hears}).starts_with("node 3 still hears node 1"));
    SurvivorState stranger = left_on(1);
    stranger.directory.cluster.id = {8};
    EXPECT_EQ(why_no_recovery({left_on(2), stranger}), "");
}

TEST(Recovery, BeginsWithTheLogOfTheLatestTerm) {
    SurvivorState foremost = left_on(3, {3, 15});
    foremost.directory.keyspaces.at({1}).history_ms = 5;
    const Recovery plan = plan_recovery({left_on(2), foremost}, kReborn, {}).value();
    EXPECT_EQ(plan.directory.keyspaces.at({1}).history_ms, 5);
    EXPECT_TRUE(check_recovery(plan, left_on(2)));
    EXPECT_FALSE(check_recovery(plan, left_on(2, {3, 16})));
    EXPECT_FALSE(check_recovery(plan, left_on(1)));
}

TEST(Recovery, TrustsNoStandbyAndSkipsWhatMayHaveBeenGiven) {
    const directory::Contents after = recovery_of_the_west().directory;
    const directory::Branch& home = after.branches.at(kEastHome);
    EXPECT_EQ(home.deposed, directory::Deposed::kAtAnyCost);
    EXPECT_TRUE(home.standbys.confirmed.empty());
    for (const std::uint64_t number :
         {home.epoch, after.cluster.next_replica.value, after.cluster.next_group.value,
          after.cluster.next_keyspace.value, after.keyspaces.at({1}).policy_version}) {
        EXPECT_GT(number, directory::kRecoveryGap);
    }
    const Recovery alone = plan_recovery({left_on(2)}, kReborn, {}).value();
    EXPECT_EQ(alone.directory.branches.at(kEastHome).deposed, directory::Deposed::kNo)
        << "half a branch cannot succeed it";
}

TEST(Recovery, ThatWasInterruptedIsFinishedAndNeverMadeTwice) {
    const Recovery first = recovery_of_the_west();
    SurvivorState done = left_on(2);
    done.taken = first;
    Recovery second = first;
    second.directory.cluster.id = {11};
    EXPECT_FALSE(check_recovery(second, done));
    done.directory = first.directory;
    EXPECT_EQ(plan_recovery({left_on(3), done}, {11}, {}).value(), first);
    EXPECT_EQ(plan_recovery({done, left_on(3)}, {11}, {}).value(), first);
    EXPECT_TRUE(why_no_recovery({left_on(1), done}).contains("recovered without node 1"));
}

TEST(Recovery, IsReadAsItWasWritten) {
    SurvivorState survivor = left_on(2);
    survivor.taken = recovery_of_the_west();
    survivor.whole = {kWestBranch};
    survivor.hears = {NodeId{3}};
    const auto sized = [](const Bytes& bytes) {
        base::Encoder out;
        out.bytes(bytes);
        return std::move(out).take();
    };
    const Bytes taken = "\x01\x07\x02\x14" + sized(survivor.taken->directory.encode());
    EXPECT_EQ(encode(*survivor.taken), taken);
    EXPECT_EQ(encode(survivor), "\x01\x02\x02\x14" + sized(survivor.members.encode()) +
                                    sized(survivor.directory.encode()) + sized(taken) + "\1\3\1" +
                                    static_cast<char>(kWestBranch.value));
    EXPECT_EQ(decode_survivor_state(encode(survivor)).value(), survivor);
}

TEST(Recovery, ANodeWithAMajorityRefusesIt) {
    test::beside_a_node("majority", [](World& world) -> Task<void> {
        const auto budget = time::Budget::starting(world.mono_now(), std::chrono::seconds(10));
        admin::HttpQuestion question{.endpoint = test::kHttp, .target = kRecoveryPath};
        const admin::HttpCallResult told =
            (co_await admin::http_call(world, question, budget)).value();
        const SurvivorState here = decode_survivor_state(told.body).value();
        question.method = "POST";
        question.body = encode(
            Recovery{here.directory.cluster.id, here.end,
                     directory::recovered(here.directory, {here.node}, kReborn, {}).value()});
        const admin::HttpCallResult said =
            (co_await admin::http_call(world, question, budget)).value();
        EXPECT_TRUE(said.problem().contains("a majority")) << said.body;
    });
}

}  // namespace
}  // namespace distkv::node
