#include "load/run.h"

#include <gtest/gtest.h>

#include "load/redis_double_test.h"

namespace distkv::load {
namespace {

// As EXPECT_NEAR, for counts and for spans of time.
template <class T>
void expect_near(T value, std::type_identity_t<T> wanted, std::type_identity_t<T> distance) {
    EXPECT_GE(value + distance, wanted);
    EXPECT_LE(value, wanted + distance);
}

// How long operations of all kinds took, at this share.
Duration at_share(const Outcome& outcome, double share) {
    Latencies all;
    for (std::size_t i = 0; i < kActions; ++i) {
        all.add(outcome.tally.of(static_cast<Action>(i)).latencies);
    }
    return all.at_share(share);
}

TEST(Run, AClosedLoopAsksAgainWhenItIsAnswered) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        server.rest = [] { return 10ms; };
        const Outcome outcome = (co_await run(world, options_for("set"))).value();
        // Four clients, a hundred times a second, for two seconds.
        expect_near(outcome.done, 796, 4);
        expect_near(outcome.tally.done(), 800, 4);
        expect_near(outcome.took, 2s, 20ms);
        EXPECT_EQ(server.connections, 4U);
        EXPECT_EQ(server.store.size(), 100U);
        EXPECT_EQ(server.store.begin()->second.size(), 100U);
        const Tally::Kind& updates = outcome.tally.of(Action::kUpdate);
        EXPECT_EQ(updates.latencies.count(), updates.done);
        EXPECT_GE(updates.latencies.at_share(0.01), 10ms);
        EXPECT_LE(updates.worst, 11ms);
        EXPECT_EQ(outcome.tally.of(Action::kRead).done, 0U);
    });
}

TEST(Run, APipelineIsAskedWhenAllOfItIsAnswered) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("set");
        options.clients = 1;
        options.depth = 10;
        options.workload.operations_max = 95;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.done, 95U);
        EXPECT_EQ(server.under_way_most, 10U);
        EXPECT_LT(outcome.took, 1s) << "it ends when there is nothing left to do";
    });
}

TEST(Run, ClientsMayShareConnections) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("set");
        options.clients = 7;
        options.clients_a_connection = 3;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(server.connections, 3U);
        EXPECT_EQ(server.under_way_most, 3U);
        EXPECT_GT(outcome.done, 4000U);
    });
}

TEST(Run, WhatIsLoadedCanBeRead) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        RunOptions loading = options_for("insert=100");
        loading.workload.keys = 0;
        loading.workload.operations_max = 100;
        loading.length.reset();
        const Outcome loaded = (co_await run(world, loading)).value();
        EXPECT_EQ(loaded.done, 100U);
        EXPECT_EQ(server.store.size(), 100U);
        const Outcome read = (co_await run(world, options_for("b"))).value();
        EXPECT_GT(read.tally.of(Action::kRead).done, 1000U);
        EXPECT_GT(read.tally.of(Action::kUpdate).done, 10U);
        EXPECT_EQ(read.tally.nothing(), 0U);
        server.store.clear();
        const Outcome missed = (co_await run(world, options_for("get"))).value();
        EXPECT_EQ(missed.tally.nothing(), missed.tally.done());
    });
}

TEST(Run, ToModifyIsToReadAndThenToWrite) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("modify=100");
        options.clients = 1;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_GE(outcome.tally.of(Action::kReadModifyWrite).latencies.at_share(0.5), 2ms);
        EXPECT_EQ(server.heard.size(), 2 * outcome.tally.done());
        for (std::size_t i = 0; i < server.heard.size(); i += 2) {
            EXPECT_EQ(server.heard[i].replace(0, 3, "SET"), server.heard[i + 1]);
        }
    });
}

// A server that stands still for the second of three seconds, while a thousand operations a second
// are due.
Duration at_90_percent_beside_a_stall() {
    Duration at{};
    play([&](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        const MonoTime begun = world.mono_now();
        server.rest = [&world, begun] {
            const Duration now = world.mono_now() - begun;
            return now > 1s && now < 2s ? 2s - now : Duration(100us);
        };
        RunOptions options = options_for("set");
        options.length = 3s;
        options.rate = 1000;
        options.depth = 10;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.tally.unsent() + outcome.tally.unknown(), 0U);
        EXPECT_EQ(outcome.tally.done(), 3000U);
        at = at_share(outcome, 0.9);
    });
    return at;
}

// A third of all were due in that second, and a tenth of all in its first 300 ms.
TEST(Run, AnOpenLoopDoesNotHideThatTheServerStoodStill) {
    expect_near(at_90_percent_beside_a_stall(), 700ms, 50ms);
}

TEST(Run, AnOpenLoopLastsAsLongAsItShould) {
    play([](World& world, RedisDouble&, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("set");
        options.rate = 1;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_EQ(outcome.done, 2U);
        expect_near(outcome.took, 2s, 1ms);
    });
}

#if DISTKV_MUTANTS
TEST(Run, ToCountFromTheSendingIsNoticed) {
    const base::PlantedBug bug("load_counts_from_the_sending");
    EXPECT_LT(at_90_percent_beside_a_stall(), 10ms);
}
#endif

TEST(Run, WhatIsNeverAnsweredCountsWithTheTimeItWaited) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        const MonoTime begun = world.mono_now();
        server.rest = [&] { return world.mono_now() - begun < 1s ? 1ms : 1h; };
        RunOptions options = options_for("set");
        options.rate = 1000;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_LT(outcome.took, 2100ms);
        EXPECT_LT(world.mono_now() - begun, 13s) << "patience has an end";
        EXPECT_EQ(outcome.tally.unknown(), 4U) << "one of each client";
        expect_near(outcome.tally.unsent(), 996, 10);
        expect_near(outcome.tally.done(), 1000, 10);
        EXPECT_GT(at_share(outcome, 0.6), 10s);
        EXPECT_LT(at_share(outcome, 0.4), 10ms);
    });
}

TEST(Run, ErrorsAreCountedByTheirFirstWord) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        std::uint64_t asked = 0;
        server.instead = [&](auto) {
            ++asked;
            return asked % 4 == 0   ? std::optional<std::string>("-LOADING for a while\r\n")
                   : asked % 4 == 2 ? std::optional<std::string>("-MOVED 1 node-1:7002\r\n")
                                    : std::nullopt;
        };
        RunOptions options = options_for("set");
        const Outcome outcome = (co_await run(world, options)).value();
        const Tally& tally = outcome.tally;
        EXPECT_EQ(tally.done() + tally.errors(), asked);
        expect_near(tally.errors(), tally.done(), 2);
        EXPECT_EQ(tally.errors_by_word().size(), 2U);
        expect_near(tally.errors_by_word().at("LOADING"), asked / 4, 1);
        EXPECT_TRUE(tally.first_error().contains(' ')) << tally.first_error();
        EXPECT_EQ(tally.of(Action::kUpdate).latencies.count(), tally.done());

        options.strict = true;
        const Outcome strict = (co_await run(world, options)).value();
        EXPECT_LT(strict.took, 10ms);
        EXPECT_GE(strict.tally.errors(), 1U);
    });
}

TEST(Run, AConnectionThatBreaksIsMadeAgain) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        std::uint64_t asked = 0;
        server.instead = [&](auto) {
            return ++asked % 100 == 0 ? std::optional<std::string>("") : std::nullopt;
        };
        const Outcome outcome = (co_await run(world, options_for("set"))).value();
        EXPECT_GT(outcome.tally.unknown(), 10U);
        expect_near(outcome.tally.unknown(), asked / 100, 1);
        expect_near(server.connections, 4 + outcome.tally.unknown(), 4);
        EXPECT_GT(outcome.tally.done(), 1000U);
        EXPECT_TRUE(outcome.trouble.starts_with("node-1:7001: ")) << outcome.trouble;
    });
}

TEST(Run, WhoHangsUpAtOnceIsNotAskedWithoutEnd) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        server.instead = [](auto) { return ""; };
        const Outcome outcome = (co_await run(world, options_for("set"))).value();
        EXPECT_EQ(outcome.tally.done(), 0U);
        EXPECT_LT(server.connections, 4U * 20);
        EXPECT_EQ(outcome.tally.unknown(), server.connections);
    });
}

TEST(Run, SomebodyMustBeThere) {
    play([](World& world, RedisDouble& server, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("set");
        options.endpoints = {"node-1:9999"};
        const auto nobody = co_await run(world, options);
        EXPECT_EQ(nobody.error().code, Errc::kRetry);
        EXPECT_TRUE(nobody.error().detail.starts_with("node-1:9999: ")) << nobody.error().detail;
        options.endpoints = {"node-1:9999", "node-1:7001"};
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_GT(outcome.tally.done(), 1000U);
        EXPECT_EQ(server.connections, 2U) << "half of the clients";
    });
}

// Its answers are not taken as long as it does not take ours: who only wrote would wait for ever.
TEST(Run, LargeValuesGoBothWaysAtOnce) {
    play([](World& world, RedisDouble&, RedisDouble&) -> Task<void> {
        RunOptions options = options_for("a");
        options.workload.keys = 2;
        options.workload.size = {.min = 300'000, .max = 300'000};
        options.depth = 64;
        options.clients = 1;
        const Outcome outcome = (co_await run(world, options)).value();
        EXPECT_GT(outcome.done, 200U);
        EXPECT_EQ(outcome.tally.unknown(), 0U);
    });
}

TEST(Run, IsWatchedOnceASecond) {
    play([](World& world, RedisDouble&, RedisDouble&) -> Task<void> {
        std::vector<std::uint64_t> seen;
        RunOptions options = options_for("set");
        options.length = 3500ms;
        options.watch = [&](const Tally& tally, Duration since) {
            seen.push_back(tally.done());
            expect_near(since, seen.size() * 1s, 10ms);
        };
        static_cast<void>((co_await run(world, options)).value());
        EXPECT_EQ(seen.size(), 3U);
        EXPECT_TRUE(std::ranges::is_sorted(seen));
        EXPECT_GT(seen.at(0), 1000U);
    });
}

}  // namespace
}  // namespace distkv::load
