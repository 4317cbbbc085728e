// Regions leave an active keyspace with writes that the others lack, come back, or are rebuilt.
#include <gtest/gtest.h>

#include "scenario/regions/active_story_test.h"
#include "scenario/regions/globe_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

// The dead region cannot destroy its copy, so the keyspace stays in the directory without a home.
TEST(Dropped, AKeyspaceThatWaitsForADeadRegionHasNoFeed) {
    Globe globe(1);
    globe.tell(1, [&globe](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"shop","journal":"1h")"), "OK");
        EXPECT_EQ(co_await here.call("POST", "/v1/views",
                                     R"({"name":"ages","from":"shop","field":"age"})"),
                  "OK");
        EXPECT_EQ(co_await here.say("SELECT shop"), "OK");
        co_await here.node.world.sleep_for(5s);
        globe.planet().node(kTokyo).kill();
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/shop", ""), "OK");
        for (int second = 0; second < 15; ++second) {
            co_await here.node.world.sleep_for(1s);
            EXPECT_SAYS(co_await here.say("FEED FROM now"), "does not exist");
        }
        EXPECT_TRUE(std::ranges::any_of(here.state().contents().keyspaces, [](const auto& at) {
            return at.second.state == directory::KeyspaceState::kDropping;
        }));
        EXPECT_EQ(co_await here.at(2, "SET a 1"), "OK");
    });
    globe.play();
}

TEST(Dropped, ARegionThatIsResumedIsPausedInNoActiveKeyspace) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"carts","mode":"active")"), "OK");
        co_await here.node.world.sleep_for(5s);
        const auto paused = [&] {
            return here.state().find(*here.state().keyspace_named("carts"))->paused.size();
        };
        EXPECT_EQ(co_await here.call("POST", "/v1/regions/eu-west/pause?keyspace=carts", ""), "OK");
        EXPECT_EQ(paused(), 1U);
        EXPECT_EQ(co_await here.call("POST", "/v1/regions/eu-west/resume", ""), "OK");
        EXPECT_EQ(paused(), 0U);
    });
    globe.play();
}

TEST(Dropped, ASessionHearsOnceOfWhatItMayHaveLost) {
    tell_active(R"(
        wait 2
        3: SET old 1, SESSION
        wait 1
        away 3
        PUT /v1/keyspaces/carts/regions?forced=true {"regions":["us-east","eu-west"]}
        1: SESSION $, GET old => 1
        3: SET new 1, SESSION
        1: SESSION $, GET old ~> LOST
        2: SESSION $, SET unwritten 1 ~> with a dropped region
        2: SESSION $, GET old, MGET old unwritten new ~> [1
        2: EXISTS unwritten new => 0
        back 3
        regions us-east,eu-west,asia-pac
        *: SESSION $, GET old ~> LOST
        *: SESSION $, GET old, GET old => 1
        3: SET newer 1, SESSION
        1: SESSION $, GET newer => 1)");
}

TEST(Dropped, ADrainedRegionLosesNothing) {
    tell_active(R"(
        wait 2
        3: INCR n, SESSION
        pause asia-pac
        wait 12
        PUT /v1/keyspaces/carts/regions?forced=true {"regions":["us-east","eu-west"]}
        *: SESSION $, GET n => 1
        wait 5
        losses 0
        remains 3 0
        get /v1/orphans "open":0)");
}

// Virginia has no writes of its own to hand over, but it has the only copy of Ireland's.
TEST(DroppedLong, TheOnlyRegionWithACopyStays) {
    tell_active(R"(
        wait 2
        2: INCR n
        wait 1
        regions us-east
        crash 3
        regions us-east,asia-pac,eu-west
        pause us-east
        wait 8
        get /v1/lag "paused"
        refused /v1/keyspaces/carts/regions?forced=true {"regions":["eu-west"]} has a whole copy
        start 3
        wait 20
        get /v1/lag "drained"
        PUT /v1/keyspaces/carts/regions?forced=true {"regions":["eu-west"]}
        2: GET n => 1)");
}

TEST(DroppedLong, ARowThatNoWriteHasMadeDoesNotHoldUpACopy) {
    tell_active(R"(
        1: INCR n
        regions us-east
        plant 1
        regions us-east,eu-west
        away 1
        2: GET n => 1)");
}

// The region cannot get its copy while another one is away.
TEST(Dropped, ClientsOfARegionThatCopiesAreServedByAnother) {
    tell_active(R"(
        1: INCR n
        regions us-east,eu-west
        away 2
        regions us-east,eu-west,asia-pac
        get /v1/lag "copying"
        3: INCR n => 2
        3: INCR n, GET n => 3
        3: WITH eventual GET n => 3
        3: DBSIZE => 1
        1: GET n => 3
        back 2
        away 3
        3: INCR n => 4
        1: GET n => 3)");
}

TEST(Dropped, ARegionThatReturnsListsWhatTheOthersLack) {
    tell_active(R"(
        wait 2
        *: INCRBY n 10, SET gone 1
        wait 1
        cut 2 3
        3: SET passed-on 1
        wait 3
        away 3
        3: SET a 1, INCRBY n 5, DEL gone, HSET h f v, FLAG ENABLE alarm
        regions us-east,eu-west
        3: INCRBY n 2 => 37
        restart 3
        3: SET by-stand-in 1
        1: INCRBY n 100
        back 3
        remains 3 0
        get /v1/orphans "open":7
        get /v1/orphans "write":"delete","key":"gone"
        get /v1/orphans "write":"elements","key":"h","value":"hash: set
        get /v1/orphans "write":"elements","key":"alarm"
        POST /v1/orphans/resolve {"keyspace":"carts","rule":"sum"}
        POST /v1/orphans/resolve {"keyspace":"carts","rule":"newest"} "open":2
        wait 1
        *: MGET n a by-stand-in => [137, 1, 1]
        *: EXISTS gone => 0)");
}

TEST(Dropped, SiblingsAndEscrowAreListedToo) {
    tell_active(R"(
        set merge siblings
        1: BCOUNTER INCRBY seats 300
        wait 5
        away 3
        3: SET bid 50, INCRBY n 5, BCOUNTER DECRBY seats 7
        regions us-east,eu-west
        back 3
        get /v1/orphans "open":3
        get /v1/orphans "by":5
        get /v1/orphans "write":"set","key":"bid","value":"50"
        get /v1/orphans "write":"bcounter","key":"seats")");
}

// Each region gets 100 seats, and may sell 50 of them alone.
void tell_of_seats(const std::string& story) {
    tell_active("wait 3\n1: BCOUNTER INCRBY seats 300\nwait 5\n" + story);
}

TEST(Release, ItFollowsADropTakesWhatWasAgreedAndCountsOnce) {
    tell_of_seats(R"(
        release 1 asia-pac 50 400 region drop
        away 3
        regions us-east,eu-west
        release 2 asia-pac ? 200 "frozen":[{"name":{"text":"seats"},"units":50}]
        release 2 asia-pac 49 200 "released":[]
        2: BCOUNTER GET seats => 250
        release 2 asia-pac 50 200 "released":[{"name":{"text":"seats"},"units":50}]
        release 1 asia-pac 50 200 "frozen":[],"released":[]
        wait 1
        2: BCOUNTER DECRBY seats 300 => 0
        1: BCOUNTER DECRBY seats 1 ~> SOLDOUT)");
}

// Virginia takes them. Ireland does not, even while Virginia is paused.
TEST(Release, OnlyOneRegionTakesTheUnits) {
    tell_of_seats(R"(
        regions us-east,eu-west
        cut 1 2
        release 1 asia-pac 50 200 "units":50
        2: BCOUNTER GET seats => 250
        release 3 asia-pac 50 200 "released":[]
        mend 1 2
        pause us-east
        wait 5
        release 2 asia-pac 50 503 detail
        2: BCOUNTER GET seats => 300)");
}

TEST(Release, ATakerThatIsLostUnheardCannotSellThem) {
    tell_of_seats(R"(
        regions us-east,eu-west
        cut 1 2
        release 1 asia-pac 50 200 "units":50
        away 1
        1: BCOUNTER RIGHTS seats ~> value, 300
        1: BCOUNTER DECRBY seats 76 ~> TRYAGAIN)");
}

// Until Ireland has confirmed the drop, it may have sales of Tokyo that Virginia lacks.
TEST(Release, ItWaitsForEverySurvivor) {
    tell_of_seats(R"(
        3: BCOUNTER DECRBY seats 20
        wait 2
        away 2
        regions us-east,eu-west
        release 1 asia-pac 300 503 confirmed the drop
        back 2
        release 1 asia-pac 300 200 "units":40
        wait 1
        2: BCOUNTER DECRBY seats 280 => 0)");
}

// The new Virginia becomes the taker, while Ireland is the heir of the old one.
TEST(Release, ARegionOfTheSameNameKeepsItsOwnUnits) {
    tell_of_seats(R"(
        regions eu-west,asia-pac
        regions eu-west,asia-pac,us-east
        wait 10
        release 2 us-east ? 200 "units":50
        release 2 us-east 300 200 "units":50
        release 1 us-east 300 200 "released":[]
        3: BCOUNTER DECRBY seats 300 => 0)");
}

TEST(Release, ARestartedTakerAndANewOneFindTheUnitsTaken) {
    tell_of_seats(R"(
        regions eu-west,asia-pac
        release 3 us-east 50 200 "units":50
        restart 2
        release 3 us-east 50 200 "frozen":[],"released":[]
        regions eu-west,asia-pac,us-east
        release 1 us-east 300 200 "released":[]
        wait 5
        *: BCOUNTER GET seats => 300)");
}

// A keyspace that has been active never splits, so a counter stays in its partition.
TEST(Release, TheyOutlastAChangeOfMode) {
    tell_of_seats(R"(
        regions us-east,eu-west
        set mode primary
        until changed
        release 1 asia-pac 50 400 mode=active
        refused /v1/keyspaces/carts/partitions {"partitions":4} cannot split
        set mode active
        until changed
        wait 12
        release 1 asia-pac ? 200 "frozen":[{"name":{"text":"seats"},"units":50}]
        release 1 asia-pac 300 200 "units":50
        release 2 asia-pac 300 200 "released":[]
        2: BCOUNTER DECRBY seats 300 => 0)");
}

// The list needs two regions, so it cannot be written while Ireland is away.
TEST(Dropped, TheReplicaStaysUntilTheListIsSafe) {
    tell_active(R"(
        wait 2
        away 3
        3: SET a 1
        regions us-east,eu-west
        away 2
        back 3
        restart 3
        wait 10
        remains 3 1
        regions us-east,eu-west,asia-pac
        back 2
        wait 10
        remains 3 0
        get /v1/orphans "open":1
        away 3
        3: SET b 1, EXISTS a b => 1)");
}

TEST(Dropped, TheReplicaGoesWithItsKeyspace) {
    tell_active(R"(
        wait 2
        away 3
        3: SET a 1
        regions us-east,eu-west
        away 2
        back 3
        remains 3 1
        DELETE /v1/keyspaces/carts
        wait 5
        remains 3 0)");
}

TEST(Dropped, CellsStandInForALogThatIsTooShort) {
    tell_active(R"(
        wait 2
        3: SET kept 1, SET gone 1
        1: SET theirs 1
        wait 1
        away 3
        3: SET {s}a 1, DEL gone
        3: SADD s MANY
        3: SADD {s}2 MANY
        wait 40
        3: SADD {s}3 MANY, SET {s}last 1
        regions us-east,eu-west
        back 3
        get /v1/orphans "write":"gap"
        get /v1/orphans "write":"set","key":"{s}a","value":"1"
        get /v1/orphans "write":"elements","key":"s"
        get /v1/orphans "write":"set","key":"{s}last","value":"1"
        get /v1/orphans "open":7
        remains 3 0)");
}

// Alone, the replica cannot learn that its last entry was committed.
TEST(Dropped, OneReplicaOfThreeListsItsWholeLog) {
    tell_active({"asia-pac", "asia-pac"}, R"(
        wait 5
        away 345
        3: INCR n, INCR n => 2
        crash 345
        regions us-east,eu-west
        start 4
        back 345
        remains 4 0
        get /v1/orphans "open":2
        start 35
        wait 20
        remains 3 0
        remains 5 0
        POST /v1/orphans/resolve {"keyspace":"carts","rule":"sum"} "applied":2
        1: GET n => 2)");
}

// Ireland has nodes 2 and 4, and loses the disk of one. So its branches have no majority.
void expect_rebuilt(const std::string& regions) {
    tell_active({"eu-west"}, "wait 5\nregions " + regions + R"(
        *: INCR n
        wait 1
        away 24
        2: SET lost 1, SESSION
        crash 4
        wait 10
        DELETE /v1/cluster/nodes/4?forced=true
        back 24
        wait 10
        1: SESSION $, GET n ~> LOST
        get /v1/orphans "key":"lost"
        get /v1/cluster "healthy":false,"verdict":"Degraded: 3 nodes up. Lost writes wait
        away 2
        2: INCR n => 4
        back 2
        *: GET n => 4
        1: DEL n
        clean)");
}

TEST(Dropped, ARegionThatHasLostItsDisksIsRebuilt) {
    expect_rebuilt("us-east,eu-west,asia-pac");
}

TEST(Dropped, TheFirstRegionIsRebuiltToo) {
    expect_rebuilt("eu-west,us-east,asia-pac");
}

}  // namespace
}  // namespace distkv::scenario::test
