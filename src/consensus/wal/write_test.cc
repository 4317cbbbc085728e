// Tests which writer gets which answer, and when: with cancelled writers, two blocks in flight and
// a full disk.

#include <gtest/gtest.h>

#include "sim/one_node.h"
#include "wal/log.h"

namespace distkv::wal {
namespace {

constexpr GroupId kGroup{1};

void on_a_node(const std::function<Task<void>(World&, sim::DiskImage&)>& program) {
    sim::Planet* whole = nullptr;
    bool ended = false;
    sim::Planet planet(sim::one_calm_node(1s), [&](World& world) -> Task<void> {
        co_await program(world, whole->node({1}).disk());
        ended = true;
        co_await world.sleep_for(1h);
    });
    whole = &planet;
    planet.run();
    EXPECT_TRUE(ended);
}

Task<void> run_log(Log& log) {
    static_cast<void>(co_await log.run());
}

std::vector<Record> at(std::uint64_t index, const std::string& body) {
    std::vector<Record> records;
    records.push_back(entry(kGroup, index, 1, body));
    return records;
}

Task<void> write(Log& log, std::uint64_t index, std::string& heard) {
    const auto done = co_await log.write(at(index, "x"));
    heard += std::to_string(index) + (done ? "" : "!");
}

TEST(LogWrite, ACancelledWriterIsNotToldAndItsNeighboursAre) {
    on_a_node([](World& world, sim::DiskImage&) -> Task<void> {
        auto log = co_await Log::open(world, {});
        world::Scope running(world.scheduler());
        running.spawn("log", run_log(**log));
        std::string heard;
        world::Scope others(world.scheduler());
        {
            world::Scope cancelled(world.scheduler());
            cancelled.spawn("1", write(**log, 1, heard));
            co_await world.sleep_for(10us);  // The first write is in flight.
            others.spawn("2", write(**log, 2, heard));
            co_await world.sleep_for(1us);
            cancelled.spawn("3", write(**log, 3, heard));
            co_await world.sleep_for(1us);
            others.spawn("4", write(**log, 4, heard));
            co_await world.sleep_for(1us);
        }
        co_await others.join();
        EXPECT_EQ(heard.size(), 2U);
        EXPECT_TRUE(heard.contains('2') && heard.contains('4')) << heard;
        EXPECT_EQ((*log)->find(kGroup)->last(), 4U) << "cancelled, but handed in";
    });
}

TEST(LogWrite, ARenewalLeavesNoFileWithAForgottenRecord) {
    on_a_node([](World& world, sim::DiskImage& disk) -> Task<void> {
        constexpr GroupId kGone{2};
        const auto files_with = [&disk](const char* text) {
            return std::ranges::count_if(
                disk.back_up(), [text](const auto& file) { return file.second.contains(text); });
        };
        const LogOptions options{.segment_bytes = 4096, .zeros_ahead = 0};
        {
            auto log = co_await Log::open(world, options);
            world::Scope running(world.scheduler());
            running.spawn("log", run_log(**log));
            for (std::uint64_t index = 1; index <= 9; ++index) {
                (*log)->submit({entry(kGone, index, 1, "secret" + std::string(2000, 'x'))},
                               [](auto&) {});
                co_await world.sleep_for(10ms);
            }
            (*log)->submit({entry(kGroup, 1, 1, "kept"), forget(kGone)}, [](auto&) {});
            co_await world.sleep_for(100ms);
            EXPECT_GT(files_with("secret"), 1) << "spares keep their bytes";
            (*log)->renew();
            std::string heard;
            for (std::uint64_t index = 2; index <= 40; ++index) {  // It is never idle.
                co_await write(**log, index, heard);
            }
            EXPECT_FALSE((*log)->is_renewing());
            EXPECT_EQ(files_with("secret"), 0);
        }
        auto again = co_await Log::open(world, options);
        EXPECT_TRUE((*again)->recovery().damage.empty());
        EXPECT_EQ((*again)->find(kGroup)->last(), 40U);
        EXPECT_EQ((co_await (*again)->read(kGroup, {1, 1}, 1))->front().body, "kept");
    });
}

TEST(LogWrite, TheNextBlockDoesNotWaitForThoseWhoWereJustAnswered) {
    on_a_node([](World& world, sim::DiskImage&) -> Task<void> {
        auto log = co_await Log::open(world, {});
        std::string heard;
        world::Scope running(world.scheduler());
        running.spawn("log", run_log(**log));
        const std::uint64_t before = (*log)->counts().blocks;
        world::Scope writers(world.scheduler());
        (*log)->submit(at(1, "x"),
                       [&](const Result<void>&) { writers.spawn("3", write(**log, 3, heard)); });
        co_await world.sleep_for(10us);  // The first write is in flight.
        writers.spawn("2", write(**log, 2, heard));
        co_await writers.join();
        EXPECT_EQ(heard, "23");
        EXPECT_EQ((*log)->counts().blocks - before, 3U) << "2 has waited for 3";
    });
}

TEST(LogWrite, WithoutSpaceBothBlocksInTheAirAreRefusedAndNeitherHappened) {
    on_a_node([](World& world, sim::DiskImage& disk) -> Task<void> {
        std::string heard;
        const auto hand_in = [&](Log& log, std::uint64_t index, const std::string& body) {
            log.submit(at(index, body), [&heard, index](const Result<void>& answer) {
                heard += std::to_string(index) + (answer ? "" : "!");
            });
        };
        {
            auto log = co_await Log::open(world, {.zeros_ahead = 0, .behind_bytes = 0});
            world::Scope running(world.scheduler());
            running.spawn("log", run_log(**log));
            EXPECT_TRUE((co_await (*log)->write(at(1, std::string(20'000, 'a')))).has_value());
            disk.set_full(true);
            for (std::uint64_t index = 2; index <= 4; ++index) {  // The third waits.
                hand_in(**log, index, std::string(20'000, 'b'));
                co_await world.sleep_for(1us);
            }
            EXPECT_EQ(heard, "");
            EXPECT_EQ((*log)->counts().blocks_behind, 1U);
            co_await world.sleep_for(1ms);
            EXPECT_EQ(heard, "2!3!4!");
            disk.set_full(false);
            heard.clear();
            for (std::uint64_t index = 2; index <= 4; ++index) {
                hand_in(**log, index, std::string(20'000, 'c'));
                co_await world.sleep_for(1us);
            }
            co_await world.sleep_for(1ms);
            EXPECT_EQ(heard, "234");
            EXPECT_EQ((*log)->counts().blocks_behind, 3U) << "each but the first";
        }
        auto log = co_await Log::open(world, {});
        EXPECT_TRUE((*log)->recovery().damage.empty());
        const auto read = co_await (*log)->read(kGroup, {1, 9}, 1 << 20);
        EXPECT_EQ(read->size(), 4U);
        EXPECT_EQ(read->back().body, std::string(20'000, 'c'));
    });
}

TEST(LogWrite, WhatFliesBehindAnotherIsAboutAsLarge) {
    on_a_node([](World& world, sim::DiskImage&) -> Task<void> {
        auto log = co_await Log::open(world, {.zeros_ahead = 0, .behind_bytes = 0});
        world::Scope running(world.scheduler());
        running.spawn("log", run_log(**log));
        EXPECT_TRUE((co_await (*log)->write(at(1, "a"))).has_value());  // Makes the segment.
        for (std::uint64_t index = 2; index <= 5; ++index) {
            (*log)->submit(at(index, std::string(20'000, 'a')), [](const Result<void>&) {});
            if (index == 2) {
                co_await world.sleep_for(20us);
            }
        }
        co_await world.sleep_for(1ms);
        EXPECT_EQ((*log)->counts().blocks, 4U) << "1, then 2, behind it 3 and 4, then 5";
    });
}

}  // namespace
}  // namespace distkv::wal
