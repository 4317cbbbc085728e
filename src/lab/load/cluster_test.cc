// Clients that know who leads which slot.
#include <gtest/gtest.h>

#include "load/redis_double_test.h"
#include "model/slot.h"

namespace distkv::load {
namespace {

// The port of the leader of the lower and of the upper half of the slots, as they stand now.
struct Leaders {
    int lower = 7001;
    int upper = 7002;

    [[nodiscard]] int of(ByteView key) const {
        return model::slot_of(key).value < 8192 ? lower : upper;
    }
    [[nodiscard]] std::string slots() const {
        const auto range = [](const char* from_to, int port) {
            return std::string("*3\r\n") + from_to +
                   "*3\r\n$6\r\nnode-1\r\n:" + std::to_string(port) + "\r\n$1\r\nx\r\n";
        };
        return "*2\r\n" + range(":0\r\n:8191\r\n", lower) + range(":8192\r\n:16383\r\n", upper);
    }
    // What the server at this port says instead of an answer.
    auto judge(int port, int& redirects) const {
        return [this, port, &redirects](wire::RespArguments request) -> std::optional<std::string> {
            if (request[0] == "CLUSTER") {
                return slots();
            }
            if (of(request[1]) == port) {
                return std::nullopt;
            }
            ++redirects;
            return "-MOVED " + std::to_string(model::slot_of(request[1]).value) +
                   " node-1:" + std::to_string(of(request[1])) + "\r\n";
        };
    }
};

TEST(Cluster, LeadersAreAskedAndMovedIsFollowed) {
    play([](World& world, RedisDouble& first, RedisDouble& second) -> Task<void> {
        Leaders leaders;
        int redirects = 0;
        first.instead = leaders.judge(7001, redirects);
        second.instead = leaders.judge(7002, redirects);
        RunOptions options = options_for("set");
        options.cluster = true;
        options.depth = 4;
        Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(redirects, 0);
        EXPECT_EQ(outcome.tally.errors(), 0U);
        EXPECT_GT(first.heard.size(), 1000U);
        EXPECT_GT(second.heard.size(), 1000U);

        // They change places in the middle: nothing fails, and soon nobody is redirected.
        options.watch = [&](const Tally&, Duration) { std::swap(leaders.lower, leaders.upper); };
        options.length = 1900ms;
        outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.tally.errors() + outcome.tally.unknown(), 0U);
        EXPECT_GT(redirects, 0);
        EXPECT_LE(redirects, 100 + 16) << "once for each key's slot, and what was on the way";
    });
}

TEST(Cluster, WhoSendsUsRoundInCirclesIsAnError) {
    play([](World& world, RedisDouble& first, RedisDouble& second) -> Task<void> {
        const auto away = [](const char* where) {
            return [where](wire::RespArguments request) -> std::optional<std::string> {
                return request[0] == "CLUSTER"
                           ? Leaders().slots()
                           : "-MOVED " + std::to_string(model::slot_of(request[1]).value) + where;
            };
        };
        first.instead = away(" node-1:7002\r\n");
        second.instead = away(" node-1:7001\r\n");
        RunOptions options = options_for("set");
        options.cluster = true;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.tally.done(), 0U);
        EXPECT_GT(outcome.tally.errors_by_word().at("MOVED"), 100U);
    });
}

TEST(Cluster, ALeaderThatIsGoneIsReplacedByTheNext) {
    play([](World& world, RedisDouble& first, RedisDouble& second) -> Task<void> {
        Leaders leaders{.lower = 7001, .upper = 9999};
        int redirects = 0;
        first.instead = leaders.judge(7001, redirects);
        second.instead = leaders.judge(7002, redirects);
        RunOptions options = options_for("set");
        options.cluster = true;
        options.length = 4s;
        options.watch = [&](const Tally&, Duration) { leaders.upper = 7002; };
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.tally.errors() + outcome.tally.unknown() + outcome.tally.unsent(), 0U);
        EXPECT_GT(second.heard.size(), 100U);
        EXPECT_GT(outcome.tally.of(Action::kUpdate).worst, 1s);
    });
}

TEST(Cluster, AServerWithoutSlotsIsNone) {
    play([](World& world, RedisDouble& first, RedisDouble&) -> Task<void> {
        first.instead = [](auto) { return "-ERR This instance has cluster support disabled\r\n"; };
        RunOptions options = options_for("set");
        options.cluster = true;
        const auto outcome = co_await run(world, options);
        EXPECT_TRUE(outcome.error().detail.contains("cluster support disabled"))
            << outcome.error().detail;
    });
}

}  // namespace
}  // namespace distkv::load
