// Large requests (txn/large.cc). Here a few commands already count as large.
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

void talk_at_length(const std::function<Task<void>(Talk&)>& story) {
    ThreeNodes planet(1, 120s);
    planet.configure = [](node::AssemblyOptions& options) { options.work_at_once = 20; };
    planet.act(12s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        co_await story(talk);
    });
    planet.play();
}

// Takes three simulated seconds between its read and its write. That is longer than a lock lasts.
constexpr const char* kSlowlyDouble =
    "local n = redis.call('GET', KEYS[1]) for i = 1, 60e6 do end "
    "return redis.call('SET', KEYS[1], 2 * n)";

TEST(LargeRequests, ChangeCollectionsWithinAndAcrossPartitions) {
    talk_at_length([](Talk& talk) -> Task<void> {
        co_await talk.script(0, "for i = 1, 3000 do redis.call('RPUSH', 'a', i) end", "a");
        EXPECT_SAYS(co_await talk.say(1, "LTRIM a 1500 -1, RENAME a b, LLEN b"), "1500");
        for (const char* const first : {"a", "c", "d"}) {
            EXPECT_SAYS(co_await talk.script(2, "return redis.call('LPOS', 'b', 3000)", first),
                        "1499");
        }
        co_await talk.world.sleep_for(5s);  // The old versions are trimmed.
        EXPECT_EQ(co_await talk.say(0, "LINDEX b 0"), "\"1501\"");
        EXPECT_GE(sum_of(talk.planet, &txn::Counts::large), 6U);
    });
}

// The script fails on a key that it takes for missing, so no run can guess its way on.
TEST(LargeRequests, FollowAChainOfKeysWithoutARunForEach) {
    talk_at_length([](Talk& talk) -> Task<void> {
        co_await talk.script(0, "for i = 1, 500 do redis.call('SET', i, i) end", "a");
        EXPECT_SAYS(co_await talk.script(0,
                                         "local key = 1 while key <= 500 do "
                                         "key = redis.call('GETDEL', key) + 1 end return key",
                                         "a"),
                    "501");
        EXPECT_LT(sum_of(talk.planet, &txn::Counts::fetches), 50U);
    });
}

TEST(LargeRequests, RunInStepsInAKeyspaceOfOnePartition) {
    talk_at_length([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SELECT 1, SET a 1");
        const std::uint64_t before = sum_of(talk.planet, &txn::Counts::large);
        co_await talk.script(0, "for i = 1, 300 do redis.call('RPUSH', 'l' .. i % 2, i) end", "a");
        EXPECT_SAYS(co_await talk.say(0, "RENAME l0 moved, LLEN moved"), "150");
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::large), before + 2);
    });
}

// Each has the limits of a request to itself, and a failure is its own.
TEST(LargeRequests, OfAPipelineRunOneByOneAndWithoutTheSmallOnes) {
    ThreeNodes planet(1, 120s);
    planet.act(12s, 1, [&](node::Running& running) -> Task<void> {
        RespClient client(running.world);
        EXPECT_TRUE(co_await client.connect("node-1:6379", 1s));
        std::vector<TxnWords> lines = {{"SELECT", "1"}};
        for (int i = 0; i < 3; ++i) {
            lines.insert(lines.end(), 5, {"INCR", "a"});
            lines.push_back({"EVAL",
                             "for i = 1, 5000 do redis.call('INCR', 'b') end "
                             "return redis.call('INCR', 'a')",
                             "1", "a"});
        }
        const auto replies = co_await client.ask_all(lines, 60s);
        for (std::size_t i = 1; i < replies.size(); ++i) {
            EXPECT_EQ(to_string(replies[i].value()), std::to_string(i));
        }
        EXPECT_EQ(sum_of(planet, &txn::Counts::large), 3U);
    });
    planet.play();
}

// No driver can list keys. The script must neither see that, nor run twice.
TEST(LargeRequests, StillListTheKeysOfTheirOnlyPartition) {
    talk_at_length([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SELECT 1, SET a 1");
        const std::string work = "for i = 1, 100 do redis.call('INCR', 'b') end ";
        EXPECT_EQ(co_await talk.script(0, work + "return #redis.pcall('KEYS', '*')", "a"), "2");
        EXPECT_EQ(co_await talk.script(0, "redis.call('DBSIZE') " + work + "return 1", "a"), "1");
        EXPECT_EQ(co_await talk.say(0, "GET b"), "\"200\"");
        const std::string read = "for i = 1, 100 do redis.call('GET', i) end ";
        EXPECT_EQ(co_await talk.ask(0, {"EVAL_RO", read + "return redis.call('DBSIZE')", "1", "a"}),
                  "2");
    });
}

// Returns the key after a slow doubling of 10, and an increment that comes in the middle of it.
std::string doubled_and_incremented() {
    std::string last;
    talk_at_length([&last](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SET a 10");
        const auto interfere = [&]() -> Task<void> {
            co_await talk.world.sleep_for(100ms);
            const MonoTime began = talk.world.mono_now();
            co_await talk.say(1, "SET {a}neighbour 1");
            EXPECT_LT(talk.world.mono_now() - began, 50ms);
            co_await talk.say(1, "INCR a");
        };
        world::Scope beside(talk.world.scheduler());
        beside.spawn("writer", interfere());
        EXPECT_SAYS(co_await talk.script(0, kSlowlyDouble, "a"), "OK");
        co_await beside.join();
        last = co_await talk.say(2, "GET a");
    });
    return last;
}

TEST(LargeRequestsLong, KeepTheirLocksAndHoldUpNoOtherKey) {
    EXPECT_EQ(doubled_and_incremented(), "\"21\"");
}

#if DISTKV_MUTANTS
TEST(LargeRequestsLong, RunAgainIfTheyHaveLostALock) {
    const base::PlantedBug bug("txn_large_lets_locks_lapse");
    EXPECT_EQ(doubled_and_incremented(), "\"22\"");
}
#endif

TEST(LargeRequestsLong, TakeEffectOnceIfTheirDriverCrashes) {
    talk_at_length([](Talk& talk) -> Task<void> {
        std::string key = "0";
        while (!talk.planet.running(2)->coordinator.led_here({1}, model::slot_of(key))) {
            ++key[0];
        }
        co_await talk.ask(0, {"SET", key, "10"});
        talk.planet.at(500ms, [](ThreeNodes& planet) {
            EXPECT_EQ(planet.running(2)->driver.counts().large, 1U);
            planet.planet().node({2}).crash();
        });
        EXPECT_SAYS(co_await talk.script(0, kSlowlyDouble, key), "OK");
        EXPECT_EQ(co_await talk.say(2, "GET " + key), "\"20\"");
    });
}

TEST(LargeRequestsLong, ARefusalAfterRetriesIsCertain) {
    talk_at_length([](Talk& talk) -> Task<void> {
        const std::string said =
            co_await talk.script(0, "redis.call('SET', 'a', 1) while true do end", "a");
        EXPECT_SAYS(said, "ERR the script does too much work");
        EXPECT_FALSE(said.contains("UNKNOWN"));
        EXPECT_SAYS(co_await talk.say(1, "EXISTS a"), "0");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
