// What a coordinator promises, whichever way a request takes.
#include "coordinator/small_cluster_test.h"

namespace distkv::coordinator::test {
namespace {

using enum SmallCluster::Branches;
using Asking = SmallCluster::Asking;

// Tells the story for a request and for a pipeline, each with and without an explanation.
void in_each_form(const SmallCluster::Options& options,
                  const std::function<void(SmallCluster&, Asking)>& story) {
    for (const bool is_pipeline : {false, true}) {
        for (const bool is_explained : {false, true}) {
            SCOPED_TRACE(fmt::format("pipeline: {}, explained: {}", is_pipeline, is_explained));
            model::Explanation how;
            model::SessionToken session;
            SmallCluster cluster(options);
            story(cluster, {.context = {.level = model::Level::kSession,
                                        .explanation = is_explained ? &how : nullptr,
                                        .session = &session},
                            .is_pipeline = is_pipeline});
        }
    }
}

// The story uses the key a. It is also told from that key's reactor, its sibling, and another node.
void in_each_way(const SmallCluster::Options& options,
                 const std::function<void(SmallCluster&, world::Address from, Asking)>& story) {
    for (const char* const beside : {"a", "b", "c"}) {
        SCOPED_TRACE(fmt::format("the client is beside {}", beside));
        in_each_form(options, [&](SmallCluster& cluster, const Asking& how) {
            story(cluster, cluster.home_of(beside), how);
        });
    }
}

TEST(Coordinator, APipelineIsAnsweredInOrderAndADeadPartitionFailsAlone) {
    SmallCluster cluster({});
    cluster.crash(cluster.home_of("d"));
    EXPECT_EQ(cluster.say(cluster.home_of("a"),
                          "INCRBY c 30, INCRBY a 10, INCR d, INCRBY b 20, INCR a, GET c, INCR b",
                          {.is_pipeline = true}),
              "30 10 unknown 20 11 30 21");
}

// The policy has changed, but no partition has followed yet. The client is in the far region.
TEST(Coordinator, AWriteGoesByTheModeOfItsPartitionAndNotByThatOfItsKeyspace) {
    for (const bool is_primary : {true, false}) {
        SCOPED_TRACE(is_primary ? "it is still primary" : "it is still active");
        SmallCluster cluster({.branches = is_primary ? kAsync : kActive});
        directory::Policy policy{.level = model::Level::kSession};
        policy.set_mode(is_primary ? directory::ModeSetting(directory::Active{})
                                   : directory::Primary{});
        cluster.change(directory::SetPolicy{kKeyspace, 1, policy});
        for (const model::RegionId region : {kHere, kFar}) {
            const GroupId group = cluster.group_of("a", region);
            const world::Address leader = cluster.leader_of(group);
            partition::GroupState state = cluster.record_of("a", region).state;
            ++state.policy_version;
            EXPECT_TRUE(cluster.await(cluster.start(
                leader, cluster.at(leader).partitions.writes.configure(group, state))));
        }
        EXPECT_EQ(cluster.say("INCR a"), "1");
        EXPECT_EQ(cluster.record_of("a", kHere).counts.keys, is_primary ? 1 : 0);
        EXPECT_EQ(cluster.record_of("a", kFar).counts.keys, is_primary ? 0 : 1);
    }
}

TEST(Coordinator, AWriteThatOutlastsItsFirstAttemptCountsOnce) {
    in_each_way({}, [](SmallCluster& cluster, world::Address from, const Asking& how) {
        EXPECT_EQ(cluster.say(from, "INCR a", how), "1");
        cluster.machine(cluster.home_of("a")).disk().hang_for(1500ms);
        EXPECT_EQ(cluster.say(from, "INCR a", how), "2");
        EXPECT_GT(cluster.at(from).coordinator.counts().retries, 0U);
        EXPECT_EQ(cluster.say("GET a"), "2");
    });
}

// The stuck reactor still has the first attempt, and runs it when it goes on.
TEST(Coordinator, AWriteThatAStuckReactorHoldsCountsOnceAndReachesTheSession) {
    in_each_form({}, [](SmallCluster& cluster, const Asking& how) {
        const world::Address from = cluster.home_of("b");
        cluster.machine(from).stall(cluster.home_of("a").reactor, 2500ms);
        const model::Reply reply = cluster.await(cluster.send(from, ops_of("INCR a"), how)).value();
        EXPECT_EQ(text_of(reply), "1");
        EXPECT_EQ(how.context.session->seen, reply.at);
        EXPECT_GE(cluster.at(from).coordinator.counts().retries, 2U);
        EXPECT_EQ(cluster.say("GET a"), "1");
    });
}

TEST(Coordinator, NothingIsEncodedForAnotherReactor) {
    in_each_form({}, [](SmallCluster& cluster, const Asking& how) {
        const world::Address from = cluster.home_of("b");
        EXPECT_EQ(cluster.say(from, "INCR a", how), "1");
        cluster.restart(from);
        EXPECT_EQ(cluster.say(from, "GET a", how), "1") << "it waits for a leader";
        model::Context context{.keyspace = kKeyspace};
        context.budget = time::Budget::starting(cluster.at(from).world.mono_now(), 5s);
        Coordinator& coordinator = cluster.at(from).coordinator;
        EXPECT_TRUE(cluster.await(cluster.start(from, coordinator.versions(context, "a", {}, 1))));
        EXPECT_EQ(cluster.at(from).calls.counts().asked, 0U);
    });
}

TEST(Coordinator, AWriteThatOutlastsItsBudgetIsUnknown) {
    in_each_way({}, [](SmallCluster& cluster, world::Address from, Asking how) {
        EXPECT_EQ(cluster.say(from, "INCR a", how), "1");
        cluster.machine(cluster.home_of("a")).disk().hang_for(1s);
        how.timeout = 500ms;
        EXPECT_EQ(cluster.say(from, "INCR a", how), "unknown");
        cluster.pass(1s);
        EXPECT_EQ(cluster.say("GET a"), "2");
    });
}

// A call that cannot be sent fails with the same code as one that a busy leader has refused.
TEST(Coordinator, ARemovedNodeIsNotTakenForTheLeaderForEver) {
    in_each_form({}, [](SmallCluster& cluster, Asking how) {
        const world::Address from = cluster.home_of("a");
        const world::Address gone = cluster.home_of("c");
        const GroupId group = cluster.group_of("d");
        const directory::Branch branch = cluster.branch_of("d");
        cluster.change(
            directory::PlaceReplica{group, branch.change, gone.node, branch.initial.front()});
        cluster.change(
            directory::PreferLeader{group, cluster.branch_of("d").replicas.rbegin()->first});
        cluster.crash(gone);
        cluster.forget_address_of(gone);
        how.timeout = 300ms;
        EXPECT_EQ(cluster.say(from, "INCR d", how), "not done");
        cluster.change(directory::Remove{.node = gone.node, .forced = true});
        how.timeout = 5s;
        EXPECT_EQ(cluster.say(from, "INCR d", how), "1");
    });
}

// Each later write tells the partition which answers it may forget.
TEST(Coordinator, ALostAnswerIsKeptWhileLaterWritesPass) {
    in_each_form({}, [](SmallCluster& cluster, const Asking& how) {
        cluster.cut(cluster.home_of("a"), kOutsider);
        const auto first = cluster.send(kOutsider, ops_of("INCR a"), how);
        cluster.pass(200ms);
        cluster.mend(cluster.home_of("a"), kOutsider);
        EXPECT_EQ(cluster.say("INCR a"), "2");
        EXPECT_EQ(cluster.say("INCR a"), "3");
        EXPECT_FALSE(first->has_value());
        cluster.restart(cluster.home_of("a"));
        EXPECT_EQ(cluster.hear(first), "1");
        EXPECT_EQ(cluster.say("GET a"), "3");
    });
}

// The first attempt is lost. Before the second, later writes leave more answers than a partition
// remembers of one series: by their number, and by their size.
TEST(Coordinator, ASlowWriteIsAnsweredAfterThousandsOfLaterOnes) {
    const partition::RememberedLimits limits;
    for (const std::size_t bytes : {1, 1000}) {
        SmallCluster cluster({});
        const std::string swap = "GETSET {a}b " + std::string(bytes, 'x');
        EXPECT_EQ(cluster.say(swap), "-");
        cluster.cut(kOutsider, cluster.home_of("a"));
        const auto slow = cluster.send("INCR a");
        cluster.pass(10ms);
        cluster.mend(kOutsider, cluster.home_of("a"));
        const std::size_t remembered = std::min(limits.answers_max, limits.bytes_max / bytes);
        const std::size_t at_once = remembered / 4;
        for (std::size_t sent = 0; sent <= remembered; sent += at_once) {
            std::vector<SmallCluster::Sent> later(at_once);
            std::ranges::generate(later, [&] { return cluster.send(swap); });
            for (const auto& each : later) {
                ASSERT_EQ(cluster.hear(each).size(), bytes);
            }
        }
        ASSERT_FALSE(slow->has_value());
        EXPECT_EQ(cluster.hear(slow), "1");
    }
}

// Two writes with numbers from the future make the partition forget all lower ones.
TEST(Coordinator, AnOvertakenWriteBeginsAgainUnlessAnotherMayHaveSentIt) {
    SmallCluster cluster({});
    auto& here = cluster.at(kOutsider);
    const std::uint64_t later = here.clock.stamp_now()->ahead_by(500ms).word;
    const auto count_as = [&](std::uint64_t number) {
        model::Request request{.context = {.keyspace = kKeyspace}, .ops = ops_of("INCR a")};
        request.context.budget = time::Budget::starting(here.world.mono_now(), 5s);
        request.id = {kOutsider.node.value, here.clock.incarnation(), number};
        request.needs_from = number;
        return cluster.await(cluster.start(kOutsider, here.coordinator.execute(request)));
    };
    EXPECT_EQ(text_of(count_as(later)), "1");
    EXPECT_EQ(text_of(count_as(later + 1)), "2");
    const std::uint64_t retries = here.coordinator.counts().retries;
    EXPECT_EQ(cluster.say("INCR a"), "3");
    EXPECT_GT(here.coordinator.counts().retries, retries);
    EXPECT_EQ(count_as(later).error().code, Errc::kUnknown);
    EXPECT_EQ(cluster.say("GET a"), "3");
}

TEST(Coordinator, AWriteInDoubtStaysWithItsActiveBranch) {
    in_each_form({.branches = kActive}, [](SmallCluster& cluster, const Asking& how) {
        cluster.cut(kBranches, kOutsider);
        const auto in_doubt = cluster.send(kOutsider, ops_of("INCR a"), how);
        cluster.pass(200ms);
        cluster.change(directory::PauseRegion{kKeyspace, kFar, true});
        // New writes go to the other region now. No replicator runs, so that has only its own.
        EXPECT_EQ(cluster.say(kOutsider, "INCRBY a 10", how), "10");
        cluster.mend(kBranches, kOutsider);
        EXPECT_EQ(cluster.hear(in_doubt), "1");
    });
}

// The second client is likely to get the memory of the first.
TEST(Coordinator, ARequestOutlivesItsClientAndIsAnsweredToNoOther) {
    in_each_form({}, [](SmallCluster& cluster, const Asking& how) {
        const world::Address from = cluster.home_of("b");
        const std::string first(100, 'x');
        const std::string second(100, 'y');
        EXPECT_EQ(cluster.say(from, "APPEND a !", how), "1");
        cluster.machine(from).stall(cluster.home_of("a").reactor, 700ms);
        cluster.send(from, ops_of("APPEND a " + first), how);
        cluster.pass(250ms);
        cluster.at(from).clients.cancel();
        cluster.pass_until([&] { return cluster.at(from).clients.size() == 0; });
        EXPECT_EQ(cluster.say(from, "APPEND a " + second, how), "201");
        EXPECT_EQ(cluster.say("GET a"), "!" + first + second);
    });
}

TEST(Coordinator, APinnedKeyIsNeitherReadNorWrittenFromOutside) {
    in_each_form({.pin = {{kHere}, {1}}}, [](SmallCluster& cluster, const Asking& how) {
        EXPECT_EQ(cluster.say(kOutsider, "INCR a", how), "PINNED");
        EXPECT_EQ(cluster.say(kOutsider, "GET a", how), "PINNED");
        EXPECT_EQ(cluster.at(cluster.home_of("a")).calls.counts().served, 0U);
        EXPECT_EQ(cluster.say(cluster.home_of("c"), "INCR a", how), "1");
    });
}

TEST(Coordinator, ASessionHearsOfItsLossBeforeAnythingIsSent) {
    in_each_way({}, [](SmallCluster& cluster, world::Address from, Asking how) {
        EXPECT_EQ(cluster.say(from, "INCR a", how), "1");
        how.context.seen = how.context.session->seen;
        cluster.change(directory::FailOver{.homes = {{cluster.group_of("a"), 1}},
                                           .to = kFar,
                                           .at = how.context.seen,
                                           .forgotten_from = how.context.seen});
        EXPECT_EQ(cluster.say(from, "INCR a", how), "LOST");
        EXPECT_EQ(cluster.say(from, "GET a", how), "LOST");
        EXPECT_EQ(cluster.say("GET a"), "1");
    });
}

// Change feeds and the audit go by the same list of losses.
TEST(Coordinator, ASessionHearsOfALossThatLaterFailoversHavePushedOutOfTheReport) {
    SmallCluster cluster({});
    model::SessionToken session;
    SmallCluster::Asking how{.context = {.session = &session}};
    EXPECT_EQ(cluster.say(kOutsider, "INCR a", how), "1");
    how.context.seen = session.seen;
    // Only the first loss reaches back to the session's write.
    Hlc from = session.seen;
    for (std::size_t i = 0; i <= directory::kFailoversMax; ++i, from = from.ahead_by(1h)) {
        cluster.change(directory::FailOver{
            .homes = {{cluster.group_of("a"), 1}}, .to = kFar, .at = from, .forgotten_from = from});
    }
    EXPECT_EQ(cluster.say(kOutsider, "GET a", how), "LOST");
}

TEST(Coordinator, ASessionRecordsAWriteThatSkipsTheStandbys) {
    in_each_way({}, [](SmallCluster& cluster, world::Address from, Asking how) {
        cluster.say(from, "INCR a", how);
        EXPECT_EQ(how.context.session->unprotected, Hlc{});
        how.context.write_level = model::WriteLevel::kQuorum;
        const Hlc at = cluster.await(cluster.send(from, ops_of("INCR a"), how)).value().at;
        EXPECT_EQ(*how.context.session, (model::SessionToken{.seen = at, .unprotected = at}));
    });
}

TEST(Coordinator, ASessionRecordsTheActiveRegionThatHasAnswered) {
    in_each_way({.branches = kActive}, [](SmallCluster& cluster, world::Address from, Asking how) {
        for (const char* const line : {"SET a 1", "INCR a", "GET a"}) {
            *how.context.session = {};
            const auto reply = cluster.await(cluster.send(from, ops_of(line), how)).value();
            EXPECT_NE(reply.answers.at(0).version.hlc, Hlc{}) << line;
            EXPECT_GE(how.context.session->regions.of(kHere), reply.answers[0].version.hlc) << line;
        }
    });
}

}  // namespace
}  // namespace distkv::coordinator::test
