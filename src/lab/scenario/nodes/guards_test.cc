// Idempotency keys and fences, on three nodes. Keys a, b, c and d are in four partitions.
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Guards, AKeyIsFoundWhereverItsCommandGoes) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "IDEMPOTENT c INCR a"), "1");
        EXPECT_EQ(co_await talk.say(1, "IDEMPOTENT c INCR a"), "1");
        EXPECT_SAYS(co_await talk.say(2, "IDEMPOTENT c INCR b"), "MISMATCH");
        EXPECT_SAYS(co_await talk.say(2, "IDEMPOTENCY LIST 0 COUNT 10000"), R"("repeats", 1)");
        EXPECT_SAYS(co_await talk.say(0, "EXPLAIN IDEMPOTENT d INCR a"), "the decision");
        const std::string alone = co_await talk.say(0, "EXPLAIN IDEMPOTENT {a}1 INCR a");
        EXPECT_FALSE(alone.contains("the decision")) << alone;
        EXPECT_EQ(co_await talk.say(1, "MGET a b"), "[\"3\", (nil)]");
    });
}

TEST(Guards, ARepeatIsAnsweredAlthoughItsWatchFails) {
    talk([](Talk& talk) -> Task<void> {
        for (const std::string key : {"{a}1", "c"}) {  // In one partition, and in two.
            const std::string spoiled = "WATCH a, SET a 5, MULTI, ";
            const std::string exec = ", IDEMPOTENT " + key + " EXEC";
            EXPECT_EQ(co_await talk.say(0, spoiled + "INCR a" + exec), "(nil)");
            EXPECT_EQ(co_await talk.say(0, "WATCH a, MULTI, INCR a" + exec), "[6]");
            EXPECT_EQ(co_await talk.say(1, spoiled + "INCR a" + exec), "[6]");
            EXPECT_EQ(co_await talk.say(1, "GET a"), "\"5\"");
            EXPECT_SAYS(co_await talk.say(2, spoiled + "DECR a" + exec), "MISMATCH");
            EXPECT_SAYS(co_await talk.say(2, "IDEMPOTENCY SHOW " + key),
                        R"("repeats", 1, "refused", 1)");
        }
    });
}

TEST(Guards, CommitChecksThemAgain) {
    talk([](Talk& talk) -> Task<void> {
        const std::string token = (co_await talk.say(0, "LOCK c 60000")).substr(1, 16);
        const std::string write = "BEGIN SNAPSHOT, FENCE c " + token + " INCR a";
        EXPECT_EQ(co_await talk.say(0, write + ", IDEMPOTENT d INCR b, COMMIT"), "OK");
        EXPECT_EQ(co_await talk.say(0, write), "2");
        EXPECT_EQ(co_await talk.say(1, "UNLOCK c " + token), "1");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "CONFLICT");
        EXPECT_EQ(co_await talk.say(0, "BEGIN, IDEMPOTENT e INCR b"), "2");
        EXPECT_EQ(co_await talk.say(1, "IDEMPOTENT e INCR b"), "2");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "CONFLICT");
        EXPECT_EQ(co_await talk.say(2, "IDEMPOTENT d INCR b"), "1");
        EXPECT_EQ(co_await talk.say(2, "MGET a b"), R"(["1", "2"])");
        EXPECT_SAYS(co_await talk.say(2, "BEGIN, LOCK c 5"), "take the lock before");
    });
}

// The writes and the UNLOCK race. The last write that lands must be there when UNLOCK is answered.
TEST(Guards, NoWriteLandsAfterItsLockHasGone) {
    talk([](Talk& talk) -> Task<void> {
        for (int round = 0; round < 20; ++round) {
            const std::string token = (co_await talk.say(0, "LOCK c 60000")).substr(1, 16);
            const auto write = [&]() -> Task<void> {
                const std::string line = "FENCE c " + token + " INCR a";
                while (!(co_await talk.say(1, line)).contains("FENCED")) {
                }
            };
            world::Scope writer(talk.world.scheduler());
            writer.spawn("writer", write());
            co_await talk.world.sleep_for(20ms + (round * 370us));
            const std::string then = co_await talk.say(0, "UNLOCK c " + token + ", GET a");
            co_await writer.join();
            EXPECT_EQ(co_await talk.say(0, "GET a"), then) << "round " << round;
        }
        EXPECT_NE(co_await talk.say(0, "GET a"), "(nil)");
    });
}

// The keyspace is async, so the home still takes plain writes while it is cut off.
TEST(Sequences, NoNumberIsGivenBeforeASecondRegionHasItsBlock) {
    ThreeNodes planet(1, 120s, regions_of(1), true);
    planet.act(30s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        EXPECT_EQ(co_await talk.say(0, "SEQUENCE a"), "1");
        planet.cut({1}, {2});
        planet.cut({1}, {3});
        EXPECT_EQ(co_await talk.say(0, "INCR a"), "1");
        EXPECT_SAYS(co_await talk.say(0, "SEQUENCE a"), "TRYAGAIN");
    });
    planet.play();
}

}  // namespace
}  // namespace distkv::scenario::test
