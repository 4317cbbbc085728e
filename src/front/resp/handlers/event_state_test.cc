// ESTATE, over a cluster in memory.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

Task<void> load_reducer(Client& client, std::string body) {
    EXPECT_EQ(co_await client.ask("FUNCTION LOAD REPLACE \"#!lua name=bank\\n"
                                  "redis.register_function('sum', function(sum, event) " +
                                  body + " end)\""),
              "\"bank\"");
}
constexpr const char* kAddsUp = "return (sum or 0) + event.data";

// Each event has a tenth. Returns a moment after them, and before the next ones.
Task<std::string> append_tenths(Stage& stage, Client& client, int first, int last) {
    std::string line = fmt::format("EAPPEND s {}", first - 1);
    for (int i = first; i <= last; ++i) {
        line += fmt::format(" {} t 0.1", i);
    }
    EXPECT_EQ(co_await client.ask(line), std::to_string(last));
    co_await stage.world.sleep_for(1s);
    const std::string moment = time::to_string(stage.world.wall_now());
    co_await stage.world.sleep_for(1s);
    co_return moment;
}

std::string sum_of_tenths(int events) {
    double sum = 0;
    for (int i = 0; i < events; ++i) {
        sum += 0.1;
    }
    return fmt::format(R"(["version", {}, "state", "{}"])", events, sum);
}

// Expects the reply, and returns how many events were folded for it.
Task<std::uint64_t> folded_for(Stage& stage, Client& client, std::string line, std::string reply) {
    const std::uint64_t before = stage.service.counters().events_folded;
    EXPECT_EQ(co_await client.ask(line), reply) << line;
    co_return stage.service.counters().events_folded - before;
}

TEST(EventState, GoesOnFromAnExactSavedStateNowAndAtAMoment) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await load_reducer(client, kAddsUp);
        const std::string early = co_await append_tenths(stage, client, 1, 900);
        const std::string later = co_await append_tenths(stage, client, 901, 1500);
        co_await append_tenths(stage, client, 1501, 2300);
        const std::string now = "ESTATE s sum";
        EXPECT_EQ(co_await folded_for(stage, client, now, sum_of_tenths(2300)), 2300U);
        EXPECT_EQ(stage.service.counters().states_saved, 2U);
        EXPECT_EQ(co_await folded_for(stage, client, now, sum_of_tenths(2300)), 300U);
        EXPECT_EQ(co_await folded_for(stage, client, now + " AT " + later, sum_of_tenths(1500)),
                  500U);
        EXPECT_EQ(co_await folded_for(stage, client, now + " AT " + early, sum_of_tenths(900)),
                  900U);
        co_await speak(client, {{"ESTATE s sum AT -1h", R"(["version", 0, "state", (nil)])"},
                                {"ESTATE none sum", R"(["version", 0, "state", (nil)])"},
                                {"XLEN s", "2300"}});
    });
}

TEST(EventState, NewCodeUsesNoOldStateAndRemovesIt) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await append_tenths(stage, client, 1, 1000);
        const std::string counted = R"(["version", 1000, "state", "1000"])";
        for (int turn = 0; turn < 2; ++turn) {
            co_await load_reducer(client, kAddsUp);
            EXPECT_EQ(co_await folded_for(stage, client, "ESTATE s sum", sum_of_tenths(1000)),
                      1000U);
            co_await load_reducer(client, "return (sum or 0) + 1");
            EXPECT_EQ(co_await folded_for(stage, client, "ESTATE s sum", counted), 1000U);
            EXPECT_EQ(co_await folded_for(stage, client, "ESTATE s SUM", counted), 0U);
        }
    });
}

TEST(EventState, AFailingReducerIsNamedAndChangesNothing) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await append_tenths(stage, client, 1, 1000);
        co_await load_reducer(client, "assert(event.version < 7, 'too old') return 1");
        const std::string before = co_await client.ask("DUMP s");
        co_await speak(
            client,
            {{"ESTATE s sum", "(error) REDUCER 'sum' fails at version 7: user_function:2: too old"},
             {"ESTATE s none",
              "(error) ERR there is no reducer 'none'; load it with FUNCTION LOAD"},
             {"ESTATE s sum AT", "(error) ERR syntax error; use ESTATE key reducer [AT moment]"},
             {"DUMP s", before}});
        EXPECT_EQ(stage.service.counters().failed_reducers, 1U);
    });
}

TEST(EventState, BeginsAnewAfterDelAndRefusesEarlierMoments) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await load_reducer(client, kAddsUp);
        const std::string early = co_await append_tenths(stage, client, 1, 1000);
        co_await speak(client, {{"ESTATE s sum", sum_of_tenths(1000)},
                                {"DEL s", "1"},
                                {"ESTATE s sum", R"(["version", 1000, "state", (nil)])"},
                                {"EAPPEND s 1000 a t 5", "1001"},
                                {"ESTATE s sum", R"(["version", 1001, "state", "5"])"}});
        const std::string said = co_await client.ask("ESTATE s sum AT " + early);
        EXPECT_TRUE(said.contains("the events up to version 1000 were deleted")) << said;
    });
}

}  // namespace
}  // namespace distkv::resp
