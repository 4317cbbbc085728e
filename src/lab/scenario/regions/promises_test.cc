// What transactions and scripts promise where they meet other regions, or expiry.
#include <gtest/gtest.h>

#include "scenario/regions/visitor_test.h"

namespace distkv::scenario::test {
namespace {

// The keyspace is async, so a failover would lose the sale that the repeats have found.
TEST(Promises, AStrongCommitThatChangesNothingNeedsASecondRegion) {
    for (const std::string repeat : {"SET seat mine NX", "GET seat"}) {
        ThreeNodes planet(1, 120s, three_continents(), true);
        visit_from(planet, 3, 1, [&](Visitor& visitor) -> Task<void> {
            visitor.patience = 3s;
            const std::string again = "CONSISTENCY WRITE strong,BEGIN," + repeat + ",COMMIT";
            EXPECT_EQ(co_await visitor.last(1, "SET seat other," + again), "OK");
            planet.cut(kVirginia, kIreland);
            planet.cut(kVirginia, kTokyo);
            EXPECT_EQ(
                co_await visitor.last(
                    1, "SET seat mine,CONSISTENCY WRITE strong,BEGIN READONLY,GET seat,COMMIT"),
                "OK");
            EXPECT_SAYS(co_await visitor.last(1, again), "failed") << repeat;
        });
    }
}

TEST(Promises, ACommitRevivesNoFieldThatHasExpired) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(
            0, "HSET h f 1 g 2 kept 3, HPEXPIRE h 60 FIELDS 1 f, HEXPIRE h 100 FIELDS 1 g");
        EXPECT_EQ(co_await talk.say(0, "BEGIN, HPERSIST h FIELDS 1 f"), "[1]");
        co_await talk.world.sleep_for(60ms);
        EXPECT_EQ(co_await talk.say(1, "HEXISTS h f"), "0");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "CONFLICT");
        EXPECT_EQ(co_await talk.say(1, "HEXISTS h f"), "0");
        // A field that has expired before BEGIN is no conflict.
        EXPECT_EQ(co_await talk.say(0, "BEGIN, HPERSIST h FIELDS 1 g, COMMIT"), "OK");
    });
}

TEST(Promises, ACommitSellsNoReservationThatHasExpired) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "RESERVATION STOCK s 2, RESERVE s late 1 EX 1, RESERVE s timely 1");
        EXPECT_EQ(co_await talk.say(0, "BEGIN, RESERVATION COMMIT s late"), "OK");
        co_await talk.world.sleep_for(3s);
        EXPECT_SAYS(co_await talk.say(1, "RESERVATION SHOW s late"), "expired");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "a reservation has expired");
        EXPECT_SAYS(co_await talk.say(1, "RESERVATION SHOW s late"), "expired");
        EXPECT_EQ(co_await talk.say(0, "BEGIN, RESERVATION COMMIT s timely, COMMIT"), "OK");
    });
}

TEST(Promises, AScriptThatOnlyReadsSeesAcknowledgedWrites) {
    ThreeNodes planet(1, 120s, three_continents(), true);
    visit_from(planet, 3, 3, [&](Visitor& tokyo) -> Task<void> {
        const std::string script = "EVAL_RO return(redis.call(unpack(ARGV))) 1 k GET k";
        co_await tokyo.last(3, "SET k old");
        co_await tokyo.node.world.sleep_for(1s);
        planet.act(0s, 1, [&](node::Running& virginia) -> Task<void> {
            const Visitor writer{planet, virginia};
            EXPECT_EQ(co_await writer.last(1, "SET k new"), "OK");
        });
        co_await tokyo.node.world.sleep_for(30ms);
        EXPECT_EQ(co_await tokyo.last(3, "CONSISTENCY eventual," + script), "old");
        EXPECT_EQ(co_await tokyo.last(3, "CONSISTENCY session," + script), "new");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
