// The journal of an active keyspace, and its idempotency keys (decision 77). After a FEED without a
// check, $ is its cursor.
#include <gtest/gtest.h>

#include "scenario/regions/active_story_test.h"

namespace distkv::scenario::test {
namespace {

TEST(ActiveJournal, AFeedShowsWhatItsRegionCameToShow) {
    tell_active(R"(
        set journal 1h
        3: FEED FROM now
        cut
        1: SET colour red, INCRBY n 600, HSET h f red => 1
        wait 1
        3: SET colour blue, INCRBY n 400, HSET h f blue => 1
        wait 1
        3: FEED FROM $ MATCH n ~> event, incrby, key, n, type, string, whole, 1, value, 400
        3: FEED FROM now
        heal
        *: FEED FROM $ MATCH colour ~> changes, []]
        *: FEED FROM $ MATCH n ~> event, merge, key, n, type, string, whole, 1, value, 1000
        *: FEED FROM $ MATCH h ~> elements, [[f, [blue]]])");
}

TEST(ActiveJournal, AMergeThatRevealsElementsGivesTheWholeKey) {
    tell_active(R"(
        set journal 1h
        1: SADD left old, SADD back old, PEXPIRE back 4000
        cut
        1: SADD left new
        3: DEL left, EXPIRE back 1000
        wait 5
        1: FEED FROM snapshot MATCH back ~> changes, []]
        1: FEED FROM now
        heal
        1: FEED FROM $ MATCH left ~> whole, 1, value, (nil), elements, [[new, []]
        1: FEED FROM $ MATCH back ~> whole, 1, value, (nil), elements, [[old, []]]
        cut
        1: SADD lesser a b
        3: HSET lesser f v
        3: HDEL lesser f
        1: FEED FROM now
        heal
        1: FEED FROM $ MATCH lesser ~> set, whole, 1, value, (nil), elements, [[a, []], [b, []]])");
}

TEST(ActiveJournal, ALargeKeyIsRevealedInPiecesAndMarksWaitForTheLast) {
    tell_active(R"(
        set journal 1h
        1: SADD large old
        cut
        1: SADD large MANY
        3: DEL large
        1: FEED FROM now
        heal
        1: FEED FROM $ COUNT 1 ~> mark, (nil)
        1: FEED FROM $ COUNT 1 ~> key, large, type, set, whole, 1
        1: FEED FROM $ ~> [2999, []]
        1: FEED FROM $ ~> mark, 20
        1: FEED FROM $ COUNT 2
        1: FEED FROM $ COUNT 1 ~> mark, (nil))");
}

TEST(ActiveJournal, ACursorIsLostWithItsRegion) {
    tell_active(R"(
        set journal 1h
        3: SET a 1, FEED FROM snapshot
        regions us-east,eu-west
        1: FEED FROM $ ~> LOST the region that the feed has followed has left
        regions us-east,eu-west,asia-pac
        1: FEED FROM $ ~> LOST the region that the feed follows has lost or replaced its data)");
}

TEST(ActiveJournal, ACursorIsLostWhenItsRegionStartsAloneOnAnOldDisk) {
    tell_active(R"(
        set journal 1h
        cut
        2: SET a 1, FEED FROM snapshot
        restart 2
        wait 5
        2: FEED FROM $ ~> mark, 20
        backup 2
        wait 10
        2: FEED FROM $
        restore 2
        2: SET b 2 => OK
        wait 20
        2: FEED FROM $ ~> LOST the region that the feed follows has lost or replaced its data)");
}

TEST(ActiveJournal, ASnapshotIsLostWithTheWritesThatItHasShownAheadOfItsPlace) {
    tell_active(R"(
        set journal 1h
        cut
        2: SET {a}1 old, SET {a}2 old, SET {a}3 old, SET {a}4 old
        2: FEED FROM snapshot COUNT 1
        wait 5
        backup 2
        2: MSET {a}1 lost {a}2 lost {a}3 lost {a}4 lost => OK
        2: FEED FROM $ COUNT 1
        restart 2
        wait 20
        2: FEED FROM $ COUNT 1 ~> value, lost
        restore 2
        wait 20
        2: FEED FROM $ COUNT 1 ~> LOST the region that the feed follows has lost)");
}

TEST(ActiveJournal, AnIndexWaitsForTheSessionsWritesInOtherRegions) {
    tell_active(R"(
        set journal 1h
        POST /v1/views {"name":"ages","from":"carts","field":"age"}
        wait 20
        *: HSET ada age 1, HINCRBY bob age 1, INDEX ages - + ~> key, ada, term, 1
        cut 1 3
        cut 2 3
        3: HSET eve age 9, SESSION
        1: SESSION $, INDEX ages 9 9 ~> TRYAGAIN
        1: INDEX ages 9 9 ~> keys, []
        heal
        1: SESSION $, INDEX ages 9 9 ~> key, eve)");
}

TEST(ActiveJournal, NoCursorOutlastsAChangeOfMode) {
    tell_active(R"(
        set journal 1h
        2: SET a 1, FEED FROM snapshot
        set mode primary
        until changed
        wait 5
        2: FEED FROM $ ~> LOST the keyspace has changed its mode
        2: FEED FROM snapshot ~> event, snapshot, key, a
        2: FEED FROM now
        2: SET a 2 => OK
        set mode active
        until changed
        wait 5
        2: FEED FROM $ ~> LOST the keyspace has changed its mode
        2: FEED FROM -1h ~> the journal lacks changes)");
}

TEST(ActiveJournal, AnIncrementalBackupHasSiblingsAndTheTotalsOfCounters) {
    tell_active(R"(
        set journal 1h
        set merge siblings
        1: BCOUNTER INCRBY seats 90, SET bid 0
        wait 5
        save base
        cut
        1: SET bid 1, FLAG ENABLE sold
        3: SET bid 3, BCOUNTER DECRBY seats 10, RWSET ADD guests ada
        moment
        heal
        save more
        revive then
        revive now
        1: SELECT then, GET bid => 1
        1: SELECT then, BCOUNTER GET seats => 90
        1: SELECT now, SIBLINGS GET bid ~> [values, [1, 3]
        1: SELECT now, BCOUNTER GET seats => 80
        1: SELECT now, FLAG GET sold => 1
        1: SELECT now, RWSET MEMBERS guests => [ada]
        regions us-east,eu-west
        regions us-east,eu-west,asia-pac
        save base
        save more)");
}

TEST(ActiveJournal, AFeedShowsSiblingsAndNotWhatAFunctionMakesOfThem) {
    tell_active(R"(
        set journal 1h
        set merge lua:function merge(key, values) return 'merged' end
        cut
        1: SET bid 70
        wait 1
        3: SET bid 50
        1: FEED FROM now
        heal
        1: GET bid => merged
        1: FEED FROM $ ~> whole, 1, value, (nil), elements, [[, [70]], [, [50]]]
        1: FEED FROM snapshot ~> whole, 1, value, (nil), elements, [[, [70]], [, [50]]]
        1: SET bid 80 => OK
        1: FEED FROM $ ~> whole, 1, value, 80, elements, [])");
}

TEST(ActiveJournalLong, SiblingsThatFitNoLabelHoldUpNoMerge) {
    tell_active(R"(
        set journal 1h
        set merge siblings
        1: FEED FROM now
        cut
        1: SETRANGE large 9000000 a
        3: SETRANGE large 9000000 b
        heal
        wait 30
        1: FEED FROM $ COUNT 1
        1: FEED FROM $ ~> omitted, key, large, type, string, whole, 1, value, (nil)
        1: FEED FROM snapshot ~> omitted, key, large, type, string, whole, 1, value, (nil)
        3: SET after 1
        wait 2
        1: GET after => 1)");
}

TEST(ActiveIdempotency, ASecondRunInAnotherRegionIsLoggedEvenIfItsReplyIsEqual) {
    tell_active(R"(
        1: IDEMPOTENT {n}0 INCR n ~> set idempotency=regional
        set idempotency regional
        set merge siblings
        1: FENCE {n}lock 1 INCR n ~> ERR FENCE is not possible
        1: IDEMPOTENT {a}1 INCR a => 1
        cut
        *: IDEMPOTENT {a}1 INCR a => 1
        heal
        *: CONFLICTS LIST ~> [0, []]
        cut
        1: IDEMPOTENT {n}2 INCR n, IDEMPOTENT {n}2 INCR n => 1
        3: IDEMPOTENT {n}2 INCR n, IDEMPOTENT {n}2 INCR n => 1
        heal
        *: IDEMPOTENT {n}2 INCR n => 1
        *: GET n => 2
        *: CONFLICTS LIST ~> key, {n}2, element, , rule, ran-twice, loser, incr
        2: CONFLICTS LIST
        2: CONFLICTS RESTORE {n}2 $ ~> has run twice
        1: FLUSHDB, IDEMPOTENT {n}2 INCR n, GET n => 1)");
}

}  // namespace
}  // namespace distkv::scenario::test
