// Transactions over real partitions. The leader of a request's first key drives it.
#include "txn/driver.h"

#include "commands/coordination/guard.h"
#include "commands/scripts.h"
#include "coordinator/small_cluster_test.h"
#include "txn/snapshot.h"

namespace distkv::txn {
namespace {

using namespace coordinator::test;

class Transactions : public testing::Test, public SmallCluster {
protected:
    Transactions() : SmallCluster({.companion = drive}) {}

    // Whatever has happened, no partition may keep an intent or a decision for ever.
    void TearDown() override {
        pass(10s);
        for (const char* const key : {"a", "b", "c", "d"}) {
            EXPECT_EQ(record_of(key).transactions.bytes(), 0U) << key;
        }
    }

    static Task<void> drive(Reactor& here) {
        Driver driver({here.world, here.clock, here.partitions, here.coordinator});
        here.companion = &driver;
        co_await driver.recover();
    }
    Driver& driver_of(ByteView key) { return *std::any_cast<Driver*>(at(home_of(key)).companion); }

    bool has_intent(ByteView key) { return !record_of(key).transactions.intents().empty(); }
    model::Watched watch(const std::string& key) {
        return {key, await(send("GET " + key)).value().answers.at(0).version};
    }
    static std::string for_each_number(int count, ByteView pattern) {
        std::string text;
        for (int n = 0; n < count; ++n) {
            text += fmt::format(fmt::runtime(pattern), n);
        }
        return text;
    }

    Snapshot begin() {
        pass(1s);
        const Parts& parts = driver_of("d").parts();
        return {parts, kKeyspace, parts.clock.stamp_now().value()};
    }
    std::string say_in(Snapshot& snapshot, ByteView lines) {
        return hear(start(home_of("d"), snapshot.run(ops_of(lines), budget())));
    }
    std::string commit(Snapshot& snapshot, bool checks_reads) {
        const auto at =
            await(start(home_of("d"), snapshot.commit({.budget = budget()}, checks_reads)));
        return at ? "committed" : text_of(at.error());
    }
    time::Budget budget() { return time::Budget::starting(at(home_of("d")).world.mono_now(), 5s); }
};

TEST_F(Transactions, ACommitSurvivesAPowerCutOfAllItsNodes) {
    EXPECT_EQ(say("INCR a, INCRBY b 2, INCRBY c 3, INCRBY d 4, GET c"), "1 2 3 4 3");
    for (const char* const key : {"a", "c", "d"}) {
        restart(home_of(key));
    }
    EXPECT_EQ(say("MGET d c b a"), "4 3 2 1");
}

// The partition of c answers late, and by then has lost the moment at which that of a has answered.
TEST_F(Transactions, ASnapshotThatTurnsToTheHomesLeavesTheWritesOfItsPipeline) {
    pass(1s);
    cut(kOutsider, home_of("c"));
    const Asking how{.context = {.level = model::Level::kPrefix, .is_pipeline = true},
                     .is_pipeline = true};
    const auto sent = send(kOutsider, ops_of("GET a, GET c, INCR d"), how);
    pass(1s);
    const model::Context context{.keyspace = kKeyspace, .budget = budget()};
    ASSERT_TRUE(await(start(home_of("d"), at(home_of("d")).coordinator.clear(context))));
    EXPECT_EQ(say(home_of("d"), "INCR c", {}), "1");
    pass(1s);
    mend(kOutsider, home_of("c"));
    EXPECT_EQ(hear(sent), "- 1");
    EXPECT_EQ(say("GET d"), "-");
}

// The loss is in another partition than the first key, and comes after the session was checked.
TEST_F(Transactions, OneDoesNotRunOnALossThatItsSessionHasNotHeardOf) {
    model::SessionToken session;
    Asking how{.context = {.session = &session}};
    EXPECT_EQ(say(kOutsider, "INCR c", how), "1");
    how.context.seen = session.seen;
    const Sent sent = send(kOutsider, ops_of("INCR a, INCR c"), how);
    const Counts& counts = driver_of("a").counts();
    pass_until([&] { return counts.attempts > 0; });
    change(directory::FailOver{.homes = {{group_of("c"), 1}},
                               .to = kFar,
                               .at = session.seen,
                               .forgotten_from = session.seen});
    EXPECT_EQ(hear(sent), "LOST");
    EXPECT_EQ(say("MGET a c"), "- 1");

    session = {};
    EXPECT_EQ(say(kOutsider, "INCR c", how), "2");
    how.context.seen = session.seen;
    EXPECT_EQ(say(kOutsider, "INCR a, INCR c", how), "1 3") << "a later session knows the loss";
}

// Its messages lock no key of their own, so it does not need the partition of the empty key.
TEST_F(Transactions, APipelineOfManyStagesIsOne) {
    cut(home_of("c"), home_of(""));
    std::vector<model::Op> ops =
        ops_of(for_each_number(85, "HSET {{c}}{} f v, LPUSH d v, publish news m, "));
    for (model::Op& op : ops) {
        std::get<model::Call>(op.action).is_wide = false;  // As a node plans PUBLISH.
    }
    const Sent sent = send(kOutsider, ops, {.context = {.is_pipeline = true}, .is_pipeline = true});
    EXPECT_EQ(await(sent).value().answers.size(), ops.size());
    EXPECT_EQ(driver_of("c").counts().commits, 1U);
    EXPECT_EQ(say("LLEN d"), ":85\r\n");
}

TEST_F(Transactions, OneOwnerThatCannotPrepareAbortsAll) {
    say("MSET a 1 c 1 d 1");
    pass(2s);
    machine(home_of("d")).disk().hang_for(1s);
    const Sent sent = send(kOutsider, ops_of("INCR a, INCR c, INCR d"), {.timeout = 500ms});
    pass_until([&] { return has_intent("c"); });
    restart(home_of("d"));
    EXPECT_EQ(hear(sent), "unknown");
    cut(home_of("a"), home_of("d"));
    pass(10s);
    mend(home_of("a"), home_of("d"));
    EXPECT_EQ(say("MGET d c a"), "1 1 1");
}

// Without a directory each question fails at once. A loop that did not pause would stop time here.
TEST_F(Transactions, ADriverThatProbesASilentOwnerLetsItsNodeRun) {
    cut(home_of("a"), home_of("d"));
    EXPECT_NE(say(kOutsider, "INCR a, INCR d", {.timeout = 10s}), "1 1");
    pass_without_directory(5s);
    mend(home_of("a"), home_of("d"));
    EXPECT_EQ(say("INCR a, INCR d"), "1 1");
}

TEST_F(Transactions, ADriverThatDiesBeforeItsDecisionHasChangedNothing) {
    send(home_of("a"), ops_of("INCR a, INCR c"), {});  // The test sends it once, with no retry.
    pass_until([&] { return has_intent("c"); });
    restart(home_of("a"));
    EXPECT_EQ(say("MGET c a"), "- -");
    EXPECT_EQ(driver_of("c").counts().abandoned, 1U);
}

// The write of a pipeline has no task of its own, so it does not end with its client.
TEST_F(Transactions, ANodeEndsWhileAPipelineWaitsForItsDriver) {
    for (const char* const client : {"a", "b"}) {  // On the driver's reactor, and on the other.
        send(home_of(client), ops_of("MSETNX a 1 c 1"), {.is_pipeline = true});
        pass_until([&] { return has_intent("c"); });
        restart(home_of("a"));
        EXPECT_EQ(say("MGET c a"), "- -");
    }
}

TEST_F(Transactions, ADriverThatDiesAfterItsDecisionHasCommittedOnce) {
    const Sent sent = send("INCR a, INCR c");
    pass_until([&] { return has_intent("c"); });
    cut(home_of("a"), home_of("c"));
    cut(home_of("a"), kOutsider);
    pass_until([&] { return !record_of("a").transactions.decisions().empty(); });
    crash(home_of("a"));
    mend(home_of("a"), home_of("c"));
    mend(home_of("a"), kOutsider);
    // The owner cannot know the outcome. It must neither show the old value nor give up.
    EXPECT_EQ(say(kOutsider, "GET c", {.timeout = 8s}), "not done");
    machine(home_of("a")).start();
    EXPECT_EQ(hear(sent), "1 1");
    EXPECT_EQ(say("MGET c a"), "1 1");
    EXPECT_EQ(driver_of("a").counts().resumed, 1U);
}

TEST_F(Transactions, ADecisionIsKeptUntilItsLastOwnerHasFinished) {
    const Sent sent = send("INCR a, INCR c, INCR d");
    pass_until([&] { return has_intent("d"); });
    cut(home_of("a"), home_of("d"));
    EXPECT_EQ(hear(sent), "1 1 1");
    pass(10s);
    EXPECT_TRUE(has_intent("d"));
    mend(home_of("a"), home_of("d"));
    EXPECT_EQ(say("GET d"), "1");
}

// Locks are only in memory. The transaction has read c, and waits for d.
TEST_F(Transactions, AnAttemptThatHasLostALockRunsAgain) {
    machine(home_of("d")).pause();
    const Sent sent = send("INCR a, INCR c, INCR d");
    partition::LocalReplicas& owner = at(home_of("c")).partitions.replicas;
    partition::Leading& leading = *owner.lead_now(group_of("c")).value();
    pass_until([&] { return !leading.locks.empty(); });
    pass(50ms);
    owner.unlock(group_of("c"), leading,
                 owner.holder_of(group_of("c"), leading, record_of("c"), "c").value());
    EXPECT_EQ(say(home_of("c"), "INCRBY c 10", {}), "10");
    machine(home_of("d")).resume();
    EXPECT_EQ(hear(sent), "1 11 1");
    EXPECT_EQ(driver_of("a").counts().conflicts, 1U);
}

TEST_F(Transactions, EachMemberOfABatchSeesThoseBeforeIt) {
    std::vector<Sent> all(20);
    std::ranges::generate(all, [&] { return send(home_of("a"), ops_of("INCR a, INCR c"), {}); });
    std::set<std::string> heard;  // Clients that start together run in any order.
    std::set<std::string> expected;
    for (const Sent& sent : all) {
        heard.insert(hear(sent));
        expected.insert(fmt::format("{0} {0}", expected.size() + 1));
    }
    EXPECT_EQ(heard, expected);
    EXPECT_LE(driver_of("a").counts().attempts, 2U);
    EXPECT_EQ(say("MGET a c"), "20 20");
}

TEST_F(Transactions, OnlyOneMemberOfABatchWinsAWatchedKey) {
    say("SET a 0");
    const Asking watching{.watched = {watch("a")}};
    send(home_of("a"), ops_of("GET a, INCR d"), {});  // The others line up behind this one.
    const Sent first = send(home_of("a"), ops_of("INCR a, INCR c"), watching);
    const Sent second = send(home_of("a"), ops_of("INCR a, INCR c"), watching);
    EXPECT_EQ((std::set{hear(first), hear(second)}),
              (std::set<std::string>{"1 1", "watched key changed"}));
    EXPECT_EQ(say("MGET a c"), "1 1");
}

TEST_F(Transactions, AUsedIdempotencyKeyWinsOverAChangedWatchedKey) {
    say("SET a 0");
    const Asking watching{.watched = {watch("a")}};
    const auto say_once = [&](const char* key) {
        const model::Op op = commands::guarded({.key = key}, ops_of("INCR a, INCR c")).value();
        model::Reply reply = await(send(kOutsider, {op}, watching)).value();
        if (!reply.watched_changed) {
            reply.answers = commands::answers_within(reply.answers.at(0)).value();
        }
        return text_of(reply);
    };
    EXPECT_EQ(say_once("{d}used"), "1 1");
    EXPECT_EQ(say_once("{d}used"), "1 1");
    EXPECT_EQ(say_once("{d}new"), "watched key changed");
    EXPECT_EQ(say("MGET a c"), "1 1");
}

// No request names the fields. Only a run finds out that it lacks them.
TEST_F(Transactions, WhatManyOperationsMissIsFetchedTogether) {
    for (int n = 0; n < 10; ++n) {
        say(fmt::format("HSET {{c}}{}{}", n, for_each_number(300, " f{0} {0}")));
    }
    EXPECT_EQ(say("INCR a" + for_each_number(10, ", HSTRLEN {{c}}{} f100")),
              "1" + for_each_number(10, " :3\r\n"));
    EXPECT_LE(driver_of("a").counts().fetches, 3U);  // The first key, the others, and the fields.
}

TEST_F(Transactions, ALargeRequestShowsWholeAndHoldsUpNoOtherKey) {
    const Sent large = send("INCR a" + for_each_number(kLargeFromKeys, ", INCR k{}"));
    pass_until([&] { return driver_of("a").counts().large > 0; });
    EXPECT_EQ(say(home_of("a"), "INCR {a}other", {}), "1");
    EXPECT_FALSE(large->has_value());
    EXPECT_EQ(say("MGET a k0 k999"), "1 1 1");
    EXPECT_EQ(hear(large), "1" + for_each_number(kLargeFromKeys, " 1"));
}

TEST_F(Transactions, ALargeScriptFindsTheKeysThatValuesName) {
    say("MSET {a}sum 0" + for_each_number(1500, " {{a}}k{0} {{a}}v{0} {{a}}v{0} 2"));
    const ByteView key = "{a}sum";
    const lua::Script script{.sha = "guesses",
                             .code = R"(
        for n = 0, 1499 do
            local name = redis.call('GETDEL', '{a}k' .. n)
            redis.call('INCRBY', KEYS[1], name and redis.call('GETDEL', name) or 1)
        end)",
                             .keys = {&key, 1}};
    const std::uint64_t before = driver_of("a").counts().large;
    ASSERT_TRUE(await(send(kOutsider, {commands::call_of(script, 0, wire::RespVersion::k2)}, {})));
    EXPECT_EQ(driver_of("a").counts().large, before + 1);
    EXPECT_EQ(say("MGET {a}sum {a}k0 {a}v1499"), "3000 - -");
}

TEST_F(Transactions, ALargeTrimRemovesItsRangesAndNoMore) {
    say("RPUSH a" + for_each_number(6000, " {}"));
    const std::uint64_t before = driver_of("a").counts().large;
    EXPECT_EQ(say("LTRIM a 3000 3001"), "+OK\r\n");
    EXPECT_EQ(driver_of("a").counts().large, before + 1);
    restart(home_of("a"));
    EXPECT_EQ(say("LRANGE a 0 -1"), "*2\r\n$4\r\n3000\r\n$4\r\n3001\r\n");
}

TEST_F(Transactions, ASnapshotShowsOneMomentAndKeepsItsWritesToItself) {
    say("MSET a 1 c 1");
    Snapshot snapshot = begin();
    EXPECT_EQ(say_in(snapshot, "GET a"), "1");
    say("MSET a 2 c 2");
    EXPECT_EQ(say_in(snapshot, "INCR b, INCR d"), "1 1");
    EXPECT_EQ(say_in(snapshot, "MGET c b"), "1 1");
    EXPECT_EQ(say("MGET b d"), "- -");
    EXPECT_EQ(commit(snapshot, /*checks_reads=*/false), "committed");
    EXPECT_EQ(say("MGET a b c d"), "2 1 2 1");
}

TEST_F(Transactions, ASnapshotDoesNotCommitOverAChange) {
    Snapshot reader = begin();
    Snapshot writer = begin();
    say_in(reader, "GET c");
    say_in(reader, "SET b 1");
    say_in(writer, "MSET a 1 c 1");
    say("SET c 2");
    EXPECT_EQ(commit(reader, /*checks_reads=*/true), "CONFLICT");
    EXPECT_EQ(commit(writer, /*checks_reads=*/false), "CONFLICT");
    EXPECT_EQ(say("MGET a b c"), "- - 2");
}

}  // namespace
}  // namespace distkv::txn
