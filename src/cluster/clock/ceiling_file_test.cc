// The durable ceiling under crashes and damage.
#include "clock/ceiling_file.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::clock {
namespace {

using sim::Planet;

TEST(CeilingFile, AfterACrashAtAnyMomentItHoldsWhatWasPromisedOrLater) {
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        Hlc promised;
        Hlc asked;
        int starts = 0;
        Planet planet(sim::one_calm_node(20s, seed), [&](World& world) -> Task<void> {
            CeilingFile file(world, "clock");
            const auto found = co_await file.load();
            EXPECT_TRUE(found.has_value());
            if (++starts > 1) {
                EXPECT_GE(*found, promised) << "seed " << seed;
                EXPECT_LE(*found, asked) << "seed " << seed;
                co_await world.sleep_for(1h);
            }
            EXPECT_EQ(*found, Hlc{});
            for (;;) {
                asked = Hlc{asked.word + 1};
                EXPECT_TRUE((co_await file.save(asked)).has_value());
                promised = asked;
            }
        });
        sim::Node& node = planet.node({1});
        const Duration crash_after = 100us + Duration(17us) * seed;
        planet.stage().events.schedule_in(crash_after, [&node] { node.crash(); });
        planet.stage().events.schedule_in(crash_after + 1s, [&node] { node.start(); });
        planet.run();
        EXPECT_EQ(starts, 2);
    }
}

TEST(CeilingFile, WhatWasPromisedOnAFailingDiskOutlastsAFurtherDamage) {
    int promises = 0;
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
        Hlc promised;
        int starts = 0;
        sim::PlanetOptions options = sim::one_calm_node(20s, seed);
        options.weather->disk_write_error_ppm = 100'000;
        Planet planet(options, [&](World& world) -> Task<void> {
            CeilingFile file(world, "clock");
            if (++starts > 1) {
                const auto found = co_await file.load();
                EXPECT_GE(found.value_or(Hlc{}), promised) << "seed " << seed;
                co_await world.sleep_for(1h);
            }
            for (std::uint64_t asked = 1;; ++asked) {
                if (co_await file.save({asked})) {
                    promised = {asked};
                    ++promises;
                }
                co_await world.sleep_for(100ms);
            }
        });
        sim::Node& node = planet.node({1});
        planet.stage().events.schedule_in(1s, [&] {
            node.crash();
            static_cast<void>(promised == Hlc{} || node.disk().flip_bit());
            node.start();
        });
        planet.run();
        EXPECT_EQ(starts, 2);
    }
    EXPECT_GT(promises, 500);
}

// Loads after `flips` bits were flipped at random places of the saved copies.
void load_after_flips(std::uint64_t seed, int flips,
                      const std::function<void(const Result<Hlc>&)>& judge) {
    Planet planet(sim::one_calm_node(20s, seed), [&](World& world) -> Task<void> {
        CeilingFile file(world, "clock");
        EXPECT_TRUE((co_await file.save({77})).has_value());
        co_await world.sleep_for(5s);
        judge(co_await file.load());
        co_await world.sleep_for(1h);
    });
    sim::DiskImage& disk = planet.node({1}).disk();
    planet.stage().events.schedule_in(2s, [&disk, flips] {
        for (int i = 0; i < flips; ++i) {
            EXPECT_TRUE(disk.flip_bit());
        }
    });
    planet.run();
}

TEST(CeilingFile, OneDamagedCopyLosesNothing) {
    for (std::uint64_t seed = 0; seed < 50; ++seed) {
        load_after_flips(seed, 1,
                         [](const auto& found) { EXPECT_EQ(found.value_or(Hlc{}), Hlc{77}); });
    }
}

TEST(CeilingFile, TheLossOfAllCopiesIsReportedAndNeverGuessed) {
    int refused = 0;
    for (std::uint64_t seed = 0; seed < 50; ++seed) {
        load_after_flips(seed, 9, [&refused](const auto& found) {
            if (found) {
                EXPECT_EQ(*found, Hlc{77});
            } else {
                EXPECT_EQ(found.error().code, Errc::kCorrupt);
                EXPECT_NE(found.error().detail.find("join as a new node"), std::string::npos);
                ++refused;
            }
        });
    }
    EXPECT_GT(refused, 30);
}

TEST(CeilingBytes, GoldenAndDamaged) {
    const Bytes bytes = encode_ceiling({0x0123456789abcdef});
    EXPECT_EQ(base::hex(bytes),
              "01"
              "efcdab8967452301" +
                  base::hex(bytes.substr(9)));
    EXPECT_EQ(bytes.size(), 13U);
    EXPECT_EQ(base::hex(bytes.substr(9)), "42d443a6");
    EXPECT_EQ(decode_ceiling(bytes).value().word, 0x0123456789abcdefU);
    for (std::size_t i = 0; i < bytes.size() * 8; ++i) {
        Bytes damaged = bytes;
        damaged[i / 8] = static_cast<char>(damaged[i / 8] ^ (1 << (i % 8)));
        EXPECT_FALSE(decode_ceiling(damaged).has_value()) << "bit " << i;
    }
}

}  // namespace
}  // namespace distkv::clock
