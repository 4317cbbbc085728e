// What an active keyspace promises, story by story.
#include <gtest/gtest.h>

#include "scenario/regions/active_story_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Active, PhoneAndEmailBothStay) {
    tell_active(R"(
        1: HSET ada phone 1 email a
        cut
        1: HSET ada phone 2
        3: HSET ada email b
        heal
        *: HGET ada phone => 2
        *: HGET ada email => b
        *: CONFLICTS LIST ~> [])");
}

TEST(Active, CountersOf600And400Give1000) {
    tell_active(R"(
        1: SET f 1e17, INCRBYFLOAT g 1e17, DEL f g
        cut
        1: INCRBY n 600, INCRBYFLOAT g 0.1, HINCRBYFLOAT h x 0.5, ZINCRBY z 0.5 m
        2: INCRBY n 400, INCRBYFLOAT g 0.2, HINCRBY h x 1, ZINCRBY z 2 m
        heal
        *: GET n => 1000
        *: GET g => 0.3
        *: HGET h x => 1.5
        *: ZSCORE z m => 2.5)");
}

TEST(Active, ADeletionTakesOnlyWhatItSaw) {
    tell_active(R"(
        2: SET s old, INCRBY n 100, HINCRBY h x 100, SADD cart milk
        cut
        2: SET s new, INCR n, HINCRBY h x 1, SADD cart tea
        wait 1
        1: DEL s n h cart => 4
        heal
        *: GET s => new
        *: GET n => 1
        *: HGET h x => 1
        *: SMEMBERS cart => [tea]
        3: FLUSHDB
        clean)");
}

TEST(Active, ACartIsMerged) {
    tell_active(R"(
        1: SADD cart milk tea, RPUSH log a
        cut
        1: SREM cart milk tea, RPUSH log b, PFADD seen a b
        2: SADD cart tea, RPUSH log c, PFADD seen b c
        3: SADD cart rice
        heal
        *: SCARD cart => 2
        *: SISMEMBER cart milk => 0
        *: LLEN log => 3
        *: PFCOUNT seen => 3
        1: LRANGE log 0 -1
        *: LRANGE log 0 -1 => $)");
}

TEST(Active, ALoserIsLoggedAndRestored) {
    tell_active(R"(
        1: SET other 1, DEL other
        cut
        1: SET k first
        wait 1
        2: SET k second, SET other 2
        heal
        *: GET k => second
        *: CONFLICTS LIST KEY other ~> []
        3: CONFLICTS LIST KEY k
        3: CONFLICTS RESTORE k $ => OK
        wait 1
        *: GET k => first
        2: CONFLICTS RESTORE k $ ~> has changed
        2: CONFLICTS RESTORE k $ FORCE => OK)");
}

TEST(Active, TheGreaterTypeShowsUntilItIsEmptied) {
    tell_active(R"(
        cut
        1: SET k text
        2: SADD k a
        3: HSET k f v
        heal
        *: TYPE k => hash
        1: CONFLICTS LIST ~> greater-type
        2: HDEL k f
        clean)");
}

TEST(Active, TheLongestLifeWins) {
    tell_active(R"(
        1: SET a 1 EX 8, SADD pair x y, EXPIRE pair 9000
        cut
        1: SET b 1 EX 5, SREM pair x
        wait 1
        2: EXPIRE a 9000, SET b 2, SREM pair y, SET c 1 EX 5, APPEND c 2
        wait 10
        1: EXISTS a => 0
        heal
        *: GET a => 1
        *: TTL b => -1
        1: DEL a b c => 2
        clean)");
}

TEST(Active, ALargeDeletionLeavesItsSurvivors) {
    tell_active(R"(
        2: SADD s MANY
        2: HSET h MANY, HINCRBY h n 100, SESSION
        1: SESSION $, SCARD s, HGET h n => 100
        cut
        1: DEL s h, SADD s new
        2: SADD s 7 kept, HINCRBY h n 1
        heal
        *: SCARD s => 3
        *: HLEN h => 1
        *: HGET h n => 1
        2: DEL s h
        clean)");
}

TEST(Active, AWriteGoesAroundACutLink) {
    tell_active(R"(
        cut 1 3
        1: INCR n
        wait 2
        3: GET n => 1
        wait 12
        1: INCR n, SESSION
        2: SESSION $, INCR n => 3
        wait 2
        3: GET n => 3)");
}

TEST(Active, ASessionWaitsOnlyWhereItHasNotBeen) {
    tell_active(R"(
        cut
        1: SADD s a, SESSION
        1: SESSION $, SCARD s => 1
        3: SESSION $, WITH session ONLAG fail SCARD s ~> LAGGING
        3: SESSION $, SREM s a ~> TRYAGAIN
        3: SESSION $, WITH eventual SCARD s => 0
        3: WITH bounded 5s ONLAG fail SCARD s ~> LAGGING
        heal
        3: SESSION $, SREM s a => 1
        3: WITH bounded 1s SCARD s => 0)");
}

TEST(Active, ARegionThatWasLongAwayCatchesUp) {
    tell_active(R"(
        1: SADD s old, INCR n
        cut
        1: SREM s old, SADD s MANY
        3: SADD s far, INCR n
        wait 60
        1: SADD t MANY
        wait 60
        heal
        differences 3
        restart 3
        *: SCARD s => 3001
        *: GET n => 2)");
}

// Only node 3 has a short log. It begins a difference, and the writes come from node 2 in the end.
TEST(Active, AHalfSentDifferenceShowsNothingAndLeavesNothing) {
    tell_active(R"(
        3: DBSIZE
        cut 1 2
        cut 1 3
        2: SETRANGE {a}1 300000 x, SETRANGE {a}2 300000 x, SETRANGE {a}3 300000 x
        2: SETRANGE {a}4 300000 x, SETRANGE {a}5 300000 x, SETRANGE {a}6 300000 x
        wait 60
        interrupt 1 3
        wait 15
        1: DBSIZE => 0
        mute 3 9
        mend 1 2
        wait 10
        1: DBSIZE => 6
        mend 1 3
        1: FLUSHDB
        clean)");
}

TEST(Active, RegionsAreDroppedAndAdded) {
    tell_active(R"(
        *: INCR n, SADD s MANY
        wait 2
        regions eu-west,asia-pac
        1: SREM s 1, INCR n => 4
        regions eu-west,asia-pac,us-east
        cut
        1: INCR n => 5
        1: SCARD s => 2999
        heal
        cut 1 3
        cut 2 3
        2: DEL n s => 2
        regions eu-west,us-east
        clean)");
}

TEST(Active, ANewRegionWritesNothingBeforeItHasItsCopy) {
    tell_active(R"(
        1: SADD s MANY, SREM s 1
        regions us-east,eu-west
        wait 10
        reap 3 s
        regions us-east,eu-west,asia-pac
        3: SCARD s => 2999)");
}

TEST(Active, ARegionOnAnOldDiskStopsUntilItIsAddedAgain) {
    tell_active(R"(
        3: INCR n
        backup 3
        3: INCR n
        wait 1
        restore 3
        3: INCR n ~> has lost data
        status 3 /health 503
        status 3 /v1/kv/carts/n 503
        status 3 /v1/bdbs/2/availability 503
        status 3 /v1/bdbs/1/availability 200
        status 2 /health 200
        regions us-east,eu-west
        status 3 /health 200
        regions us-east,eu-west,asia-pac
        3: INCR n => 3)");
}

TEST(Active, WhatCannotMergeIsRefused) {
    tell_active(R"(
        2: WITH strong GET a ~> use a primary keyspace
        2: CONSISTENCY quorum, SET a 1 ~> use a primary keyspace
        2: WITH prefix MGET a b ~> use a primary keyspace
        2: ASOF -1s GET a ~> use a primary keyspace
        2: BEGIN ~> use a primary keyspace
        2: IDEMPOTENT once INCR a ~> use a primary keyspace
        2: SEQUENCE a ~> use a primary keyspace
        2: XADD a 1-1 f v ~> use a primary keyspace
        2: XREAD STREAMS a 0 ~> use a primary keyspace
        2: SELECT default, BCOUNTER GET a ~> mode=active
        2: MULTI, SET a 1, SET b 1, EXEC ~> use a primary keyspace
        2: DBSIZE => 0
        2: MSET a 1 b 1, MULTI, INCR {a}1, INCR {a}2, EXEC, DBSIZE => 4)");
}

TEST(Active, EntriesOfAStreamAllStay) {
    tell_active(R"(
        cut
        *: XADD log * f v, XADD log * f w
        2: XTRIM log MAXLEN 1 => 1
        heal
        *: XLEN log => 5
        1: XRANGE log - +
        *: XRANGE log - + => $
        3: DEL log
        clean)");
}

TEST(Active, EnablingAndRemovingWin) {
    tell_active(R"(
        1: FLAG ENABLE alarm, RWSET ADD admins ada bob
        cut
        1: FLAG ENABLE alarm, RWSET REM admins bob
        2: FLAG DISABLE alarm, RWSET ADD admins bob
        heal
        *: FLAG GET alarm => 1
        *: RWSET MEMBERS admins => [ada]
        *: RWSET ISMEMBER admins bob => 0
        3: CONFLICTS LIST
        3: CONFLICTS RESTORE admins $, RWSET CARD admins => 2
        3: FLUSHDB
        clean)");
}

TEST(Active, SiblingsStayUntilTheirContextIsWritten) {
    tell_active(R"(
        1: SET k old
        set merge siblings
        cut
        1: SET k tea EX 5
        2: SET k ri, APPEND k ce
        heal
        *: GET k ~> has 2 concurrent values
        *: TYPE k => string
        1: MGET k ~> has 2 concurrent values
        1: MEMORY USAGE k
        3: SIBLINGS GET k
        3: SIBLINGS SET k both $ => 1
        3: GET k => both
        1: SIBLINGS SET other v $ ~> read it again
        wait 1
        1: SIBLINGS SET k late $ => 2
        1: INCR k ~> no counter
        1: SET k one, STRLEN k => 3
        1: DEL k
        clean)");
}

TEST(Active, AMergeFunctionSeesAllSiblingsAndNoAddress) {
    tell_active(R"(
        set merge lua:function merge(k, all) return k .. table.concat(all) .. tostring(all) end
        cut
        1: SET k a
        wait 1
        3: SET k b
        wait 1
        2: SET k c
        heal
        *: GET k => kabctable
        1: EVAL return(redis.call(unpack(ARGV))..'!') 1 k GET k => kabctable!
        set merge lua:function merge() for key in pairs({[{}] = 1, [{}] = 2}) do return 'x' end end
        1: GET k ~> has failed
        set merge lua:function merge() while true do end end
        1: GET k ~> has failed
        set merge last-writer
        *: GET k => c)");
}

TEST(Active, TheLastItemIsSoldOnce) {
    tell_active(R"(
        1: BCOUNTER INCRBY seat 1, DEL seat => 0
        cut
        3: BCOUNTER DECRBY seat 1 ~> TRYAGAIN
        heal
        2: BCOUNTER DECRBY seat 1 => 0
        *: BCOUNTER DECRBY seat 1 ~> SOLDOUT
        1: BCOUNTER INCRBY seat 90
        wait 3
        3: MULTI, BCOUNTER DECRBY seat 40, BCOUNTER DECRBY seat 50, EXEC ~> 50)");
}

TEST(Active, AnHeirLeavesWhatADroppedRegionMayStillSell) {
    tell_active(R"(
        1: BCOUNTER INCRBY seats 300
        wait 5
        cut 1 3
        cut 2 3
        regions us-east,eu-west
        3: BCOUNTER DECRBY seats 50
        3: BCOUNTER DECRBY seats 1 ~> TRYAGAIN
        2: BCOUNTER DECRBY seats 250 => 0)");
}

TEST(Active, ARegionIsDrainedBeforeItIsDropped) {
    tell_active(R"(
        3: BCOUNTER INCRBY seats 300, INCR n
        pause asia-pac
        wait 12
        3: INCR n => 2
        get /v1/lag drained
        regions us-east,eu-west
        1: BCOUNTER GET seats => 300)");
}

TEST(Active, AnOldDiskInACutOffRegionLosesNoWrite) {
    tell_active(R"(
        3: INCR n
        wait 1
        backup 3
        cut 1 2
        cut 2 3
        3: INCRBY n 10
        wait 1
        cut 1 3
        restore 3
        3: INCRBY n 100 => 101
        mend 2 3
        wait 10
        2: GET n => 101
        heal
        1: GET n => 111
        2: GET n => 111
        get /v1/cluster has lost data)");
}

TEST(Active, TheReportNamesSumsAndUnions) {
    tell_active(R"(
        cut
        *: INCR n, SADD s x
        1: INCR alone, SET gone 12345, DEL gone
        wait 12
        get /v1/lag "held_bytes":9
        heal
        *: CONFLICTS REPORT KEY n ~> sum
        *: CONFLICTS REPORT KEY s ~> union
        *: CONFLICTS REPORT KEY alone ~> []
        get /v1/conflicts/report "regions":["us-east",)");
}

TEST(Active, AChangedByteIsFoundAndRestored) {
    tell_active(R"(
        1: SET k good
        wait 1
        rot 2 k
        wait 60
        get /v1/cluster Regions differ
        2: CONFLICTS LIST ~> gooX
        3: CONFLICTS LIST
        3: CONFLICTS RESTORE k $ => OK
        wait 30
        *: GET k => good
        get /v1/cluster "healthy":true)");
}

TEST(Active, APrimaryKeyspaceIsRepairedFromTheMajority) {
    tell_active(R"(
        1: SELECT default, SET at_home good, SET far good
        wait 1
        rot 1 at_home
        rot 3 far
        1: SELECT default, GET at_home => gooX
        wait 90
        *: SELECT default, WITH eventual GET at_home => good
        *: SELECT default, WITH eventual GET far => good
        get /v1/cluster "healthy":true)");
}

TEST(Active, ARegionWritesAfterARestartWhileItIsCutOff) {
    tell_active(R"(
        3: INCR n
        cut
        wait 1
        restart 3
        3: INCR n => 2
        heal
        3: INCR n => 3
        wait 1
        *: GET n => 3)");
}

TEST(Active, ANodeThatStartsAloneTwiceDoesNotTrustItsClock) {
    tell_active(R"(
        3: SET k kept EX 600
        skew 3 3600
        cut
        wait 2
        restart 3
        restart 3
        3: GET k => kept
        3: INCR n
        heal
        *: GET n => 1)");
}

// Node 3 asks node 2, whose answers are lost. Node 1 would count the increment again.
TEST(Active, ARetryStaysAtItsBranch) {
    tell_active(R"(
        regions us-east,eu-west
        3: INCR n => 1
        mute 2 40
        3: INCR n ~> UNKNOWN
        wait 30
        *: GET n => 2)");
}

// The merges come while BLPOP waits. Their dots are older than those that the keys have.
TEST(Active, WatchNoticesAMergedWrite) {
    tell_active(R"(
        cut
        2: INCR n
        3: SADD s far
        wait 1
        1: INCR n, SADD s near
        mend 1 2
        1: WATCH n, BLPOP none 10, MULTI, INCR n, EXEC => (nil)
        mend 1 3
        1: WATCH s, BLPOP none 10, MULTI, SCARD s, EXEC => (nil)
        1: WATCH n, BLPOP none 10, MULTI, INCR n, EXEC => [3])");
}

}  // namespace
}  // namespace distkv::scenario::test
