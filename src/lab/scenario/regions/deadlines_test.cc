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

}  // namespace
}  // namespace distkv::scenario::test
