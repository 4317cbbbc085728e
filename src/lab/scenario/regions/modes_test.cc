// A keyspace changes its mode (decision 42), story by story.
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include "scenario/regions/active_story_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Modes, AllTypesGoThereAndBack) {
    tell_active(R"(
        2: SET s a, INCRBY n 5, HSET h z 1 a 2, SADD big MANY, ZADD z 1 m, RPUSH l a, PFADD p a
        3: INCRBY n 2, XADD x * f v, FLAG ENABLE flag, BCOUNTER INCRBY stock 9
        set mode primary
        wait 5
        get /v1/keyspaces/carts "changing":0
        *: CONSISTENCY strong, GET n => 7
        3: INCR n, HSET h m 3, SREM big 7, ZINCRBY z 1 m, RPUSH l b, PFADD p b, XADD x * f v
        3: HSET order z 1 a 2 m 3, HKEYS order => [z, a, m]
        2: MULTI, INCR {a}n, INCR {b}n, EXEC => [1, 1]
        2: FLAG GET flag ~> mode=active
        2: SEQUENCE invoices => 1
        set mode active
        wait 5
        2: CONSISTENCY strong, GET n ~> primary keyspace
        cut
        2: INCR n, HDEL order a, HSET order k 4, SREM big 8
        3: INCR n, HSET order q 5, RPUSH l c, DEL s
        heal
        *: GET n => 10
        *: HLEN order => 4
        *: HMGET order z k q => [1, 4, 5]
        *: SCARD big => 2998
        *: ZSCORE z m => 2
        *: LRANGE l 0 -1 => [a, b, c]
        *: PFCOUNT p => 2
        *: XLEN x => 2
        *: EXISTS s => 0
        *: FLAG GET flag => 1
        *: BCOUNTER GET stock => 9
        wait 45
        get /v1/cluster Healthy)");
}

// A global keyspace gives up its branches, so two regions come back as new origins. The rights that
// Tokyo had when it was dropped must stay frozen all the same.
TEST(Modes, AnEscrowCounterKeepsItsUnitsThroughAGlobalTime) {
    tell_active(R"(
        1: BCOUNTER INCRBY old 90
        wait 3
        regions us-east,eu-west
        regions us-east,eu-west,asia-pac
        1: BCOUNTER INCRBY stock 90, BCOUNTER GET old => 75
        wait 3
        set mode primary
        until changed
        set mode global
        wait 15
        set mode primary
        wait 15
        set mode active
        until changed
        wait 12
        *: BCOUNTER GET stock => 90
        *: BCOUNTER GET old => 75
        3: BCOUNTER DECRBY stock 90 => 0)");
}

// A region sells nothing while the keyspace is primary, so none of its rights need stay frozen.
TEST(ModesLong, ARegionThatLeavesAPrimaryKeyspaceLeavesAllItsEscrowRights) {
    for (const std::string leaves :
         {"regions us-east,eu-west\n set mode active", "set mode active\n regions us-east,eu-west",
          "regions us-east\n set mode active"}) {
        tell_active(R"(
            1: BCOUNTER INCRBY stock 90
            wait 3
            3: BCOUNTER DECRBY stock 10
            set mode primary
            until changed
            crash 3
            )" + leaves +
                    R"(
            until changed
            wait 12
            2: BCOUNTER DECRBY stock 70 => 10
            start 3
            regions us-east,eu-west,asia-pac
            wait 10
            *: BCOUNTER GET stock => 10)");
    }
}

TEST(Modes, FlushdbOfAPrimaryKeyspaceLeavesOnlyItsEscrowCounters) {
    tell_active(R"(
        3: BCOUNTER INCRBY a 9, SADD {a}big MANY, SET b 1
        set mode primary
        wait 5
        1: EAPPEND {a}e 0 one paid 5, IDEMPOTENT {a}once INCRBY {a}n 5 => 5
        2: FLUSHDB, DBSIZE => 0
        1: IDEMPOTENT {a}once INCR {a}n => 1
        1: EAPPEND {a}e 0 two paid 6, XLEN {a}e => 1
        set mode active
        wait 5
        *: BCOUNTER GET a => 9)");
}

// The difference must carry what the primary keyspace has written, hidden keys too.
TEST(Modes, ANewRegionGetsWhatThePrimaryHadAndCanBecomeTheHome) {
    tell_active(R"(
        regions us-east,eu-west
        set mode primary
        wait 5
        1: SET s a, SADD big MANY, HSET h a 1, RESERVATION STOCK seats 5
        set mode active
        wait 5
        regions us-east,eu-west,asia-pac
        regions asia-pac,eu-west
        set mode primary
        wait 5
        *: SCARD big => 3000
        *: HGET h a => 1
        *: GET s => a
        1: RESERVE seats order 2 => 3)");
}

// Tokyo never hears of the seal, so the others give the change up for now.
constexpr std::string_view kTokyoWritesOn = R"(
        1: INCR a, INCR b
        wait 2
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        until sealed
        cut 1 3
        cut 2 3
        wait 5
        *: INCR a, INCR b
        mend 1 3
        mend 2 3
        wait 30
        get /v1/keyspaces/carts "changing":0
        2: CONSISTENCY strong, MGET a b => [4, 4])";

TEST(Modes, ACutOffRegionHoldsTheChangeBackAndLosesNoWrite) {
    tell_active(kTokyoWritesOn);
}

// The operator may have heard already that the keyspace is primary, so a refusal would be wrong.
TEST(Modes, AStrongReadIsToldToTryAgainWhileItsPartitionIsSealed) {
    tell_active(R"(
        1: INCR b
        wait 2
        1: CONSISTENCY strong, GET b ~> primary keyspace
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        until sealed
        1: CONSISTENCY strong, GET b ~> the mode of the partition is changing
        until changed
        1: CONSISTENCY strong, GET b => 1)");
}

constexpr std::string_view kTokyoLacksADeletion = R"(
        set mode primary
        wait 5
        1: SADD s a b
        wait 1
        cut 1 3
        cut 2 3
        1: SREM s a
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"active"}
        wait 5
        1: SADD s c => 1
        mend 1 3
        mend 2 3
        wait 30
        get /v1/keyspaces/carts "changing":0
        3: SCARD s => 2)";

TEST(Modes, ALaggingRegionHoldsTheChangeBackAndMissesNoDeletion) {
    tell_active(kTokyoLacksADeletion);
}

#if DISTKV_MUTANTS
TEST(ModesMutants, AChangeThatDoesNotWaitIsNoticed) {
    const base::PlantedBug bug("control_changes_the_mode_too_early");
    EXPECT_NONFATAL_FAILURE(tell_active(kTokyoWritesOn), "MGET a b");
    EXPECT_NONFATAL_FAILURE(tell_active(kTokyoLacksADeletion), "SCARD s => 2");
}
#endif

TEST(Modes, WhatWasDeletedWhileActiveNeitherReturnsNorStays) {
    tell_active(R"(
        regions eu-west,us-east,asia-pac
        2: SADD s a b, HSET h f 1, HINCRBY h n 5, INCR n, SADD big MANY, SET t v EX 5000
        wait 1
        3: SREM s a, DEL h n big, HSET h g 1, SADD big x
        set mode primary
        1: HDEL h g, HINCRBY h n 1 => 1
        1: HEXISTS h f => 0
        1: SREM big x, SADD big y, SISMEMBER big 7 => 0
        1: INCR n => 1
        1: APPEND t w, PERSIST t => 1
        restart 2
        1: SISMEMBER s a => 0
        1: SCARD big => 1
        1: DEL s h n big t => 5
        clean)");
}

TEST(Modes, AStringThatKeptSiblingsCounts) {
    tell_active(R"(
        set merge siblings
        1: SET n 1, SET s text
        set merge last-writer
        set mode primary
        1: INCR n, INCRBY n 5 => 7
        1: INCR s ~> not an integer
        1: DEL n s => 2
        clean)");
}

TEST(Modes, RemovingTheLastElementShowsNoLesserType) {
    tell_active(R"(
        cut
        1: SET k v
        2: SADD k a
        3: HSET k f 1
        heal
        set mode primary
        wait 5
        1: HDEL k f, EXISTS k => 0
        clean)");
}

TEST(Modes, AStringWithAnExpiryReplacesAKeyOfTwoTypes) {
    tell_active(R"(
        cut
        1: PFADD k a
        2: HSET k f 1
        heal
        set mode primary
        1: SET k v EX 100, GET k => v
        1: DEL k => 1
        clean)");
}

// Tokyo never meets the loser: it gets the newest cells, and then becomes the home.
TEST(Modes, TheLosersOfAllRegionsStayInTheLog) {
    tell_active(R"(
        cut
        1: SET k loser
        wait 1
        2: SET k winner
        mend 1 2
        wait 10
        1: SADD big MANY, SADD big2 MANY, SADD {k}big MANY
        2: SADD {k}big2 MANY
        wait 60
        heal
        differences 3
        regions asia-pac,us-east,eu-west
        set mode primary
        wait 5
        1: CONFLICTS LIST KEY k
        1: CONFLICTS RESTORE k $, GET k => loser)");
}

TEST(Modes, ARegionOnADiskFromBeforeTheChangeDoesNotServe) {
    tell_active(R"(
        set mode primary
        wait 5
        1: SET k old
        wait 2
        backup 3
        1: DEL k
        set mode active
        wait 10
        restore 3
        wait 10
        get /v1/cluster lost data
        get /v1/lag "outdated"
        3: GET k ~> lost data)");
}

TEST(Modes, TheHomeFailsOverAfterTheChange) {
    tell_active(R"(
        *: INCR n
        set mode primary
        wait 10
        cut 1 2
        cut 1 3
        wait 15
        3: INCR n => 4
        mend 1 2
        mend 1 3
        wait 15
        *: GET n => 4
        get /v1/orphans "open":0)");
}

// The others have the data in the form of an active branch, and must take over with that.
TEST(Modes, ARegionWithoutItsCopyCanTakeOver) {
    tell_active(R"(
        *: INCR n, SADD s MANY
        regions eu-west,us-east,asia-pac
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        until changed
        away 2
        wait 12
        POST /v1/regions/eu-west/failover?forced=true&keyspace=carts
        wait 15
        3: INCR n => 4
        3: SREM s 7, SCARD s => 2999
        back 2
        *: GET n => 4
        *: SCARD s => 2999
        get /v1/orphans "open":0)");
}

// Its write while it is cut off is newer than all that it has lost.
TEST(Modes, AHomeOnADiskFromBeforeTheChangeGivesNoCopy) {
    tell_active(R"(
        regions eu-west,us-east,asia-pac
        backup 2
        *: INCR n
        wait 1
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        until changed
        away 2
        restore 2
        2: SET {n}late v
        back 2
        wait 15
        *: CONSISTENCY strong, INCRBY n 0 => 3)");
}

TEST(Modes, AHomeOnADiskFromAnEarlierPrimaryTimeGivesNoCopy) {
    tell_active(R"(
        regions eu-west,us-east,asia-pac
        set mode primary
        wait 5
        1: INCR n
        wait 1
        backup 2
        set mode active
        wait 5
        *: INCR n
        wait 1
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        until changed
        away 2
        restore 2
        back 2
        wait 15
        *: CONSISTENCY strong, INCRBY n 0 => 4)");
}

// The read brings rows into the buffer pool that wait to be trimmed.
TEST(Modes, ADeletedCounterThatIsOnlyInMemoryLeavesNoRow) {
    tell_active(R"(
        regions eu-west,us-east,asia-pac
        set mode primary
        wait 5
        2: INCR n, DEL n
        wait 1
        1: CONSISTENCY eventual, EXISTS n => 0
        wait 15
        set mode active
        wait 5
        1: SET n v, DEL n => 1
        clean)");
}

TEST(Modes, TheFirstRegionCanBeDrainedWhileTheChangeWaits) {
    tell_active(R"(
        1: INCR n
        away 3
        set mode primary
        pause us-east
        back 3
        get /v1/keyspaces/carts "changing":2
        get /v1/lag drained
        regions eu-west,asia-pac
        get /v1/keyspaces/carts "changing":0
        *: CONSISTENCY strong, GET n => 1)");
}

TEST(Modes, ARegionThatIsDroppedDuringTheChangeListsItsOrphans) {
    tell_active(R"(
        wait 2
        away 3
        3: SET k lost
        set mode primary
        wait 5
        get /v1/cluster Meanwhile 'carts' is becoming primary, 2 partitions to go
        regions us-east,eu-west
        get /v1/keyspaces/carts "changing":0
        back 3
        get /v1/orphans "open":1)");
}

}  // namespace
}  // namespace distkv::scenario::test
