// ID and SEQUENCE, as a client sees them.

#include <gtest/gtest.h>

#include "resp/conversation_test.h"
#include "world/scope.h"

namespace distkv::resp {
namespace {

TEST(Sequences, APersonSeesNoGaps) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        for (int i = 1; i <= 4; ++i) {
            EXPECT_EQ(co_await client.ask("SEQUENCE s"), std::to_string(i));
            co_await stage.world.sleep_for(2s);
        }
        EXPECT_EQ(co_await client.ask("SEQUENCES SHOW s"), R"(["name", "s", "leased", 4])");
        EXPECT_EQ(co_await client.ask("SEQUENCE other"), "1");
    });
}

TEST(Sequences, BlocksGrowAndLapse) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        for (int i = 1; i <= 100; ++i) {
            EXPECT_EQ(co_await client.ask("SEQUENCE s"), std::to_string(i));
        }
        EXPECT_EQ(stage.service.counters().blocks_leased, 7U);
        co_await stage.world.sleep_for(Sequences::kLapsesAfter);
        EXPECT_EQ(co_await client.ask("SEQUENCE s"), "128");
        EXPECT_EQ(co_await client.ask("SEQUENCE s"), "129");
        EXPECT_EQ(co_await client.ask("FLUSHDB"), "OK");
        EXPECT_EQ(co_await client.ask("SEQUENCE s"), "1");
    });
}

TEST(Sequences, CallersShareALease) {
    play([](Stage& stage) -> Task<void> {
        stage.cluster.round = 100ms;
        std::set<std::string> numbers;
        const auto draw = [&]() -> Task<void> {
            Client client = co_await stage.connect();
            numbers.insert(co_await client.ask("SEQUENCE s"));
        };
        world::Scope callers(stage.world.scheduler());
        for (int i = 0; i < 20; ++i) {
            callers.spawn("draw", draw());
        }
        co_await callers.join();
        EXPECT_EQ(numbers.size(), 20U);
        EXPECT_EQ(stage.cluster.requests, 2U);
    });
}

TEST(Sequences, AnUnknownLeaseGivesNoNumber) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        EXPECT_EQ(co_await client.ask("SEQUENCE s"), "1");
        stage.cluster.fails = Error{Errc::kUnknown, "silence"};
        for (int i = 0; i < 2; ++i) {
            EXPECT_TRUE((co_await client.ask("SEQUENCE s")).starts_with("(error) TRYAGAIN"));
        }
        stage.cluster.fails.reset();
        EXPECT_EQ(co_await client.ask("SEQUENCE s"), "2");
    });
}

TEST(Sequences, OnlyANodeLeases) {
    talk([](Stage& /*stage*/, Client& client) -> Task<void> {
        EXPECT_TRUE((co_await client.ask("SEQUENCE s 5")).contains("wrong number"));
        EXPECT_TRUE((co_await client.ask("EVAL \"return redis.call('sequence', 's', 5)\" 0"))
                        .contains("not allowed from script"));
        EXPECT_TRUE((co_await client.ask("SEQUENCE " + std::string(1025, 'x'))).contains("1024"));
    });
}

TEST(Ids, SortByTime) {
    talk([](Stage& /*stage*/, Client& client) -> Task<void> {
        const std::string first = (co_await client.ask("ID"));
        EXPECT_TRUE(first.ends_with("-0001-00-00000007\"")) << first;
        EXPECT_LT(first, co_await client.ask("ID"));
    });
}

}  // namespace
}  // namespace distkv::resp
