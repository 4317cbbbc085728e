#include "os/node.h"

#include <sys/wait.h>

#include <csignal>
#include <fstream>

#include <gtest/gtest.h>

#include "os/testbed_test.h"

namespace distkv::os::test {
namespace {

Task<void> for_ever(World& world) {
    for (;;) {
        co_await world.sleep_for(1h);
    }
}

TEST(Node, StopsPolitely) {
    NodeOptions options = quiet_options(1);
    options.reactors = 3;
    options.grace = 1h;
    const auto node = make_node(options);
    node->start(until_stopped);
    node->stop();
    node->join();
}

TEST(Node, ItsClockCanBeAheadOfTheMachines) {
    WallTime now;
    const auto look = [&now](World& world) -> Task<void> {
        now = world.wall_now();
        co_return;
    };
    run_node(quiet_options(1), look);
    const WallTime before = now;
    NodeOptions ahead = quiet_options(1);
    ahead.wall_ahead = [] { return 1h; };
    run_node(std::move(ahead), look);
    EXPECT_GE(now - before, 1h);
}

TEST(Node, CancelsWhoeverDoesNotStop) {
    Lines lines;
    NodeOptions options = quiet_options(1, &lines);
    options.reactors = 2;
    options.grace = 5ms;
    const auto node = make_node(options);
    node->start(for_ever);
    node->stop();
    node->join();
    EXPECT_EQ(lines.count("warn stop_forced tasks=1"), 2U);
}

TEST(Node, ThoseWhoAreTogetherStopTogetherAndWhoComesLateAtOnce) {
    StopGroup together;
    NodeOptions options = quiet_options(1);
    options.grace = 1h;
    options.together = &together;
    const auto one = make_node(options);
    const auto other = make_node(options);
    const auto late = make_node(options);
    one->start(until_stopped);
    other->start(until_stopped);
    EXPECT_FALSE(together.is_stopped());
    together.stop();
    one->join();
    other->join();
    late->start(until_stopped);
    late->join();
    EXPECT_TRUE(together.is_stopped());
}

TEST(Node, ASecondRequestDoesNotWait) {
    NodeOptions options = quiet_options(1);
    options.grace = 1h;
    const auto node = make_node(options);
    node->start(for_ever);
    node->stop();
    node->stop();
    node->join();
}

TEST(Node, ServesItsSiblingsUntilAllHaveEnded) {
    NodeOptions options = quiet_options(1);
    options.reactors = 2;
    std::atomic<int> answered = 0;
    run_node(options, [&](World& world) -> Task<void> {
        if (world.reactor().value == 0) {
            co_return;  // Its main function ends, but its reactor runs on.
        }
        for (int i = 0; i < 10; ++i) {
            co_await world.sleep_for(1ms);
            EXPECT_TRUE(world.reactors().post({0}, [&](World&) { ++answered; }));
        }
        EXPECT_TRUE(co_await eventually(world, [&] { return answered == 10; }));
    });
}

TEST(Node, SiblingsAreReachedByFramesToo) {
    NodeOptions options = quiet_options(1);
    options.reactors = 2;
    run_node(options, [](World& world) -> Task<void> {
        const std::uint64_t other = 1 - world.reactor().value;
        EXPECT_TRUE(world.network().send(address(1, other), "hello"));
        const world::Frame frame = co_await world.network().receive();
        EXPECT_EQ(frame.from, address(1, other));
    });
}

TEST(Node, TheSameSeedGivesTheSameRandomness) {
    std::vector<std::uint64_t> numbers;
    for (int i = 0; i < 2; ++i) {
        run_node(quiet_options(1), [&](World& world) -> Task<void> {
            numbers.push_back(world.rng().next());
            co_return;
        });
    }
    EXPECT_EQ(numbers[0], numbers[1]);
}

TEST(Node, RefusesBadOptions) {
    NodeOptions none = quiet_options(1);
    none.reactors = 0;
    EXPECT_EQ(Node::make(none).error().detail, "0 reactors: expected 1 to 256");
    NodeOptions taken = quiet_options(2);
    const auto first = make_node(quiet_options(1));
    taken.listen = loopback(first->port());
    const auto second = Node::make(taken);
    ASSERT_FALSE(second);
    EXPECT_TRUE(second.error().detail.contains("Address already in use")) << second.error().detail;
    NodeOptions file = quiet_options(3);
    file.data_directory = "/dev/null/x";
    EXPECT_FALSE(Node::make(file));
}

// Says that it runs, then waits to be stopped.
TEST(SignalChild, DISABLED_Run) {
    NodeOptions options = quiet_options(1);
    options.stop_on_signals = true;
    options.reactors = 2;
    options.grace = 1h;
    const std::string argument = Child::argument();
    run_node(options, [&](World& world) -> Task<void> {
        if (world.reactor().value == 0) {
            std::ofstream(argument + "/running") << "yes";
        }
        co_await until_stopped(world);
        if (world.reactor().value == 0) {
            std::ofstream(argument + "/stopped") << "yes";
            if (std::filesystem::exists(argument + "/stay")) {
                co_await for_ever(world);
            }
        }
    });
    std::ofstream(argument + "/ended") << "yes";
}

TEST(Node, SignalsStopIt) {
    for (const int number : {SIGTERM, SIGINT}) {
        const TemporaryDirectory directory;
        Child child("SignalChild.DISABLED_Run", directory.path());
        const auto there = [&](const char* name) {
            return wait_until([&] { return std::filesystem::exists(directory.path(name)); });
        };
        ASSERT_TRUE(there("running"));
        child.signal(SIGPIPE);  // Ignored.
        child.signal(number);
        const int status = child.wait();
        EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
        EXPECT_TRUE(std::filesystem::exists(directory.path("ended")));
    }
}

TEST(Node, ASecondSignalCancels) {
    const TemporaryDirectory directory;
    std::ofstream(directory.path("stay")) << "yes";
    Child child("SignalChild.DISABLED_Run", directory.path());
    ASSERT_TRUE(wait_until([&] { return std::filesystem::exists(directory.path("running")); }));
    child.signal(SIGTERM);
    ASSERT_TRUE(wait_until([&] { return std::filesystem::exists(directory.path("stopped")); }));
    child.signal(SIGTERM);
    const int status = child.wait();
    EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
}

TEST(LogSink, StampsLines) {
    Lines lines;
    const base::Log log(base::LogLevel::kInfo, stamped_sink(address(7), lines.sink()));
    log.info("became_leader", {{"group", 7}});
    EXPECT_TRUE(lines.contains("Z 7.0 info became_leader group=7\n"));
}

}  // namespace
}  // namespace distkv::os::test
