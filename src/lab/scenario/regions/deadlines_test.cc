// Deadlines in an active keyspace of whole nodes (decision 60). commands/active/renewals_test.cc
// has the rules one by one.
#include <gtest/gtest.h>

#include "scenario/regions/active_story_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Deadlines, NoWriteDiesByOneThatWasNotMeantForIt) {
    tell_active(R"(
        1: RPUSH jobs old, HSET h a 1, EXPIRE h 8, SADD big MANY, EXPIRE big 8
        1: HSET out a 1, EXPIRE out 8, INCR limit, EXPIRE limit 8
        cut
        3: EXPIRE jobs 2
        1: DEL jobs, RPUSH jobs new, EXPIRE h 9000, PERSIST big, EXPIRE out 9000, DEL limit
        2: INCR limit
        wait 10
        2: HSET h b 2, SADD big x, HSET out b 2, HLEN h => 1
        3: DEL out
        mend 1 2
        wait 12
        heal
        *: LRANGE jobs 0 -1 => [new]
        *: HMGET h a b => [1, 2]
        *: TTL h ~> 89
        *: SCARD big => 3001
        *: HKEYS out => [b]
        *: EXISTS limit => 0
        *: CONFLICTS LIST ~> expired
        1: DEL jobs h big out
        clean)");
}

// Only Tokyo knows what the home has deleted by mistake, and the home's copy will replace its data.
TEST(Deadlines, ElementsAndRowsReachTheHomeBeforeItTurnsPrimary) {
    tell_active(R"(
        1: HSET h a 1, HINCRBY h n 4711, EXPIRE h 5, SADD s x, EXPIRE s 9000
        wait 1
        away 3
        3: EXPIRE h 9000, SADD s y
        wait 6
        1: HSET h b 2, DEL s
        PUT /v1/keyspaces/carts/mode?forced=true {"mode":"primary"}
        back 3
        until changed
        wait 5
        *: HMGET h a b => [1, 2]
        *: CONFLICTS LIST ~> 4711
        1: TTL s ~> 89
        1: DEL s, SADD s z, TTL s => -1)");
}

// Only Ireland can undo the expiry, because it has the renewal before the deletion. The link works
// long enough for it to hand over all its writes, but not for Tokyo's deletion to arrive.
TEST(Deadlines, ARegionIsNotDrainedBeforeItHasMergedWhatMissedItsRenewal) {
    tell_active(R"(
        regions eu-west,asia-pac
        2: HSET h a 1, EXPIRE h 5
        wait 1
        away 3
        2: EXPIRE h 9000
        pause eu-west
        wait 6
        3: HSET h b 2, HLEN h => 1
        3: SETRANGE {h}1 300000 x, SETRANGE {h}2 300000 x, SETRANGE {h}3 300000 x
        3: SETRANGE {h}4 300000 x, SETRANGE {h}5 300000 x, SETRANGE {h}6 300000 x
        wait 60
        interrupt 2 3
        wait 5
        get /v1/lag "paused"
        back 3
        wait 10
        get /v1/lag "drained"
        regions asia-pac
        3: HMGET h a b => [1, 2])");
}

}  // namespace
}  // namespace distkv::scenario::test
