// The level none, on three nodes.
#include "scenario/nodes/talk_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

TEST(LevelNone, HasKeysOfItsOwnOnEachNodeAndNeedsNoOtherNode) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SET a durable, WITH none SET a scratch");
        EXPECT_EQ(co_await talk.say(0, "GET a"), "\"durable\"");
        EXPECT_EQ(co_await talk.say(1, "WITH none GET a"), "(nil)");
        EXPECT_EQ(co_await talk.say(1, "CONSISTENCY none, SELECT 7, INCR a, FLUSHALL, DBSIZE"),
                  "0");
        EXPECT_EQ(co_await talk.say(2, "GET a"), "\"durable\"");

        isolate(talk.planet.planet(), {1}, kServers, 1h);
        EXPECT_EQ(co_await talk.say(0, "CONSISTENCY none, CONSISTENCY ONLAG fail, GET a"),
                  "\"scratch\"");
        EXPECT_EQ(co_await talk.say(0, "MULTI, INCR b, SADD c x y, SUNIONSTORE d c, EXEC"),
                  "[1, 2, 2]");
        EXPECT_SAYS(co_await talk.say(0, "WATCH e, SET e v, DEL e, MULTI, INCR b, EXEC"), "nil");
        EXPECT_EQ(co_await talk.say(0, "WATCH e b, MULTI, INCR b, EXEC"), "[2]");
        EXPECT_EQ(co_await talk.say(0, "EXPIRE a 1, EXPIRE c 1, DEL d, DBSIZE"), "3");
        co_await talk.world.sleep_for(2s);
        EXPECT_EQ(co_await talk.say(0, "KEYS *"), "[\"b\"]");
        EXPECT_EQ(co_await talk.say(0, "RANDOMKEY"), "\"b\"");
        EXPECT_SAYS(co_await talk.say(0, "WITH CERTIFICATE INCR b"), "\"none\"");
    });
}

TEST(LevelNone, RefusesWhatNeedsALog) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "CONSISTENCY none");
        for (const char* const command :
             {"BEGIN", "ASOF -1s GET a", "BLPOP a 0", "CLIENT TRACKING ON", "PUBLISH news x",
              "IDEMPOTENT once INCR a", "WITH WRITE strong INCR a",
              "MULTI, INCR a, PUBLISH news x, EXEC"}) {
            EXPECT_SAYS(co_await talk.say(0, command), "the level none") << command;
            co_await talk.say(0, "ROLLBACK");
        }
        EXPECT_EQ(co_await talk.say(0, "DBSIZE"), "0");
    });
}

TEST(LevelNone, KeepsWhatIsUsedWithinItsLimit) {
    talk([](Talk& talk) -> Task<void> {
        const node::Scratch& scratch = talk.planet.running(1)->served.scratch();
        co_await talk.say(0, "CONSISTENCY none");
        co_await talk.script(0, "for i = 1, 5000 do redis.call('SADD', KEYS[1], i) end", "used");
        EXPECT_GT(scratch.bytes(), 100'000U);
        co_await talk.say(0, "SET used v, SET idle v");
        EXPECT_LT(scratch.bytes(), 10'000U) << "the former elements are gone";
        for (int i = 0; i < 20; ++i) {
            EXPECT_EQ(co_await talk.say(0, fmt::format("SETRANGE k{} 4000000 x, EXISTS used", i)),
                      "1");
            EXPECT_LE(scratch.bytes(), node::Scratch::kBytesMax);
        }
        EXPECT_EQ(co_await talk.say(0, "EXISTS idle k0"), "0");
        co_await talk.say(0, "FLUSHDB");
        EXPECT_EQ(scratch.bytes(), 0U);
    });
}

TEST(LevelNone, OfAKeyspaceNeverReachesOtherWrites) {
    talk([](Talk& talk) -> Task<void> {
        const auto call = [&](const char* method, const char* path, const char* body) -> Task<int> {
            co_return (
                co_await ask_http(
                    talk.world, 1,
                    {.method = method, .target = path, .body = body, .is_json = *body != '\0'},
                    10s))
                .status;
        };
        EXPECT_LT(co_await call("POST", "/v1/keyspaces",
                                R"({"name":"sc","level":"none","partitions":1})"),
                  300);
        EXPECT_EQ(co_await call("PUT", "/v1/keyspaces/sc/level", R"({"level":"strong"})"), 400);
        EXPECT_EQ(co_await call("PUT", "/v1/keyspaces/default/level", R"({"level":"none"})"), 400);
        std::string token = co_await talk.say(0, "SELECT sc, SET a v, SESSION");
        std::erase(token, '"');
        EXPECT_EQ(co_await talk.say(0, "SESSION " + token + ", EXISTS a"), "1");
        EXPECT_EQ(co_await talk.say(0, "SELECT 0, SET b v, WITH strong EXISTS b"), "1");
        EXPECT_EQ(co_await talk.say(0, "SELECT sc, EXISTS a"), "1");

        co_await talk.say(0, "HELLO 3, CONSISTENCY strong, CLIENT TRACKING ON, SELECT 0, GET b");
        EXPECT_LT(co_await call("DELETE", "/v1/keyspaces/sc", ""), 300);
        co_await talk.world.sleep_for(10s);
        EXPECT_NE(co_await talk.say(0, "CLIENT FRESH"), "(nil)") << "a dropped keyspace has no age";
    });
}

}  // namespace
}  // namespace distkv::scenario::test
