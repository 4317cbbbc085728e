// Connections in all weathers: many nodes call each other while everything goes wrong.

#include <gtest/gtest.h>

#include "sim/planet.h"
#include "world/deadline.h"

namespace distkv::sim {
namespace {

using world::Stream;

struct Load {
    std::uint64_t seed;
    std::optional<Weather> weather = std::nullopt;
    std::uint64_t spoil = 0;  // One byte of this message is changed.
};
struct Outcome {
    std::uint64_t hash = 0;
    std::uint64_t echoes = 0;
    std::uint64_t breaks = 0;
    std::uint64_t gaps = 0;  // Bytes that came out of order.
    FaultCounts faults{};
};

// Each connection sends ascending numbers, one per line. A missing number is a bug.
Task<void> check_lines(Stream& stream, std::uint64_t& gaps, std::uint64_t& broken) {
    Bytes line;
    std::uint64_t expected = 0;
    bool garbage = false;
    for (;;) {
        const auto bytes = co_await stream.read(100);
        if (!bytes || bytes->empty()) {
            broken += bytes ? 0 : 1;
            co_return;
        }
        for (const char byte : *bytes) {
            if (byte != '\n') {
                line += byte;
                continue;
            }
            garbage = garbage || (expected == 0 && line != "hello");
            gaps += !garbage && expected > 0 &&
                            line.substr(0, line.find(' ')) != std::to_string(expected)
                        ? 1
                        : 0;
            ++expected;
            line.clear();
        }
        if (!co_await stream.write(*bytes)) {
            ++broken;
            co_return;
        }
    }
}

Task<void> check_and_close(std::unique_ptr<Stream> stream, Outcome& outcome) {
    co_await check_lines(*stream, outcome.gaps, outcome.breaks);
}

Task<void> accept_for_ever(World& world, Outcome& outcome) {
    const auto listener =
        co_await world.streams().listen("node-" + to_string(world.node()) + ":7001");
    world::Scope scope(world.scheduler());
    for (;;) {
        auto stream = co_await (*listener)->accept();
        scope.spawn("check", check_and_close(std::move(*stream), outcome));
    }
}

Task<Result<void>> talk(World& world, Load load, Outcome& outcome) {
    const std::uint64_t other = 1 + world.rng().below(3);
    const auto stream =
        CO_TRY(co_await world.streams().connect("node-" + std::to_string(other) + ":7001"));
    CO_TRY(co_await stream->write("hello\n"));
    for (std::uint64_t number = 1; number < 30; ++number) {
        Bytes line = std::to_string(number) + " " + Bytes(world.rng().below(3000), 'x') + "\n";
        if (++outcome.echoes == load.spoil) {
            line[line.size() - 2] ^= 1;
        }
        CO_TRY(co_await stream->write(std::move(line)));
        static_cast<void>(CO_TRY(co_await stream->read(10'000)));
        co_await world.sleep_for(Duration(world.rng().between(0, 100'000'000)));
    }
    co_return Result<void>();
}

Outcome run(const Load& load) {
    Outcome outcome;
    Planet planet(
        {.seed = load.seed,
         .sites = {{"virginia", {38.9, -77.4}}, {"ohio", {40.0, -83.0}}, {"tokyo", {35.6, 139.7}}},
         .length = 40s,
         .weather = load.weather,
         .reactors_per_node = 1},
        [&](World& world) -> Task<void> {
            world::Scope scope(world.scheduler());
            scope.spawn("accept", accept_for_ever(world, outcome));
            while (!world.stopping()) {
                static_cast<void>(co_await world::with_deadline(
                    world.scheduler(), world.mono_now() + 5s, talk(world, load, outcome)));
                co_await world.sleep_for(50ms);
            }
        });
    planet.run();
    outcome.hash = planet.stage().trace.hash();
    outcome.faults = planet.stage().faults;
    return outcome;
}

TEST(SimStreams, WhateverTheWeatherBytesStayInOrder) {
    FaultCounts faults{};
    std::uint64_t echoes = 0;
    std::uint64_t breaks = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        const Outcome outcome = run({.seed = seed});
        EXPECT_EQ(outcome.gaps, 0U) << "seed " << seed;
        EXPECT_GT(outcome.echoes, 50U) << "seed " << seed;
        echoes += outcome.echoes;
        breaks += outcome.breaks;
        for (std::size_t i = 0; i < kFaultCount; ++i) {
            faults[i] += outcome.faults[i];
        }
    }
    EXPECT_GT(breaks, 60U);
    EXPECT_GT(echoes, 6'000U);
    for (const Fault fault :
         {Fault::kNetLoss, Fault::kNetJitter, Fault::kNetSlowLink, Fault::kNetCutOneWay,
          Fault::kNetCutBothWays, Fault::kNetGarbage, Fault::kNodeCrash, Fault::kNodePause}) {
        EXPECT_GT(faults[static_cast<std::size_t>(fault)], 10U)
            << kFaultLabels[static_cast<std::size_t>(fault)];
    }
}

TEST(SimStreams, ASeedDecidesEverything) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        EXPECT_EQ(run({seed}).hash, run({seed}).hash) << seed;
        EXPECT_NE(run({seed}).hash, run({seed + 1}).hash) << seed;
    }
}

TEST(SimStreams, OneChangedByteChangesTheHash) {
    const std::uint64_t plain = run({.seed = 7, .weather = Weather::calm()}).hash;
    for (const std::uint64_t spoil : {2, 50, 200}) {
        EXPECT_NE(run({.seed = 7, .weather = Weather::calm(), .spoil = spoil}).hash, plain);
    }
}

}  // namespace
}  // namespace distkv::sim
