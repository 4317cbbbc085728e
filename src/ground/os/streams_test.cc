#include "os/streams.h"

#include <sys/resource.h>
#include <sys/socket.h>

#include <gtest/gtest.h>

#include "os/fd.h"
#include "os/testbed_test.h"
#include "world/deadline.h"
#include "world/stream_conformance_test.h"

namespace distkv::os::test {
namespace {

using world::conformance::Meeting;
using world::conformance::StreamCase;

class StreamConformance : public testing::TestWithParam<StreamCase> {};

TEST_P(StreamConformance, BetweenTwoNodes) {
    const std::size_t descriptors = open_descriptors();
    {
        const auto server = make_node(quiet_options(1));
        const auto client = make_node(quiet_options(2));
        Meeting meeting;
        server->start([&](World& world) {
            return world::conformance::serve(world, GetParam(), "127.0.0.1", meeting);
        });
        client->start([&](World& world) {
            return world::conformance::call(world, GetParam(), "127.0.0.1", meeting);
        });
        server->join();
        client->join();
    }
    EXPECT_EQ(open_descriptors(), descriptors);
}

TEST_P(StreamConformance, OnOneReactor) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        co_await world::conformance::talk_to_oneself(world, GetParam(), "127.0.0.1");
    });
}

INSTANTIATE_TEST_SUITE_P(Os, StreamConformance,
                         testing::ValuesIn(world::conformance::stream_cases().begin(),
                                           world::conformance::stream_cases().end()),
                         [](const auto& each) { return std::string(each.param.name); });

TEST(Streams, HostsAreNumbersOrNames) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        for (const char* host : {"127.0.0.1", "localhost", "[::1]"}) {
            EXPECT_TRUE(co_await world::conformance::end_arrives(world, host)) << host;
        }
        const auto stranger = co_await world.streams().connect("no-such-name.invalid:7001");
        EXPECT_EQ(stranger.error().code, Errc::kRetry);
        const auto elsewhere = co_await world.streams().listen("192.0.2.1:7001");
        EXPECT_EQ(elsewhere.error().code, Errc::kInvalid);
    });
}

Task<std::string> listening(World& world, std::unique_ptr<world::Listener>& listener) {
    listener = std::move((co_await world.streams().listen("127.0.0.1:0")).value());
    co_return "127.0.0.1:" + std::to_string(listener->port());
}

Task<void> accept_all(world::Listener& listener,
                      std::vector<std::unique_ptr<world::Stream>>& streams) {
    for (;;) {
        streams.push_back(std::move((co_await listener.accept()).value()));
    }
}

TEST(Streams, ConnectionsOfAListenerAreBounded) {
    Lines lines;
    NodeOptions options = quiet_options(1, &lines);
    options.streams.accepted_max = 3;
    run_node(options, [&lines](World& world) -> Task<void> {
        std::unique_ptr<world::Listener> listener;
        const std::string there = co_await listening(world, listener);
        std::vector<std::unique_ptr<world::Stream>> served;
        std::vector<std::unique_ptr<world::Stream>> clients;
        world::Scope scope(world.scheduler());
        scope.spawn("accept", accept_all(*listener, served));
        for (int i = 0; i < 30; ++i) {
            clients.push_back(std::move((co_await world.streams().connect(there)).value()));
        }
        EXPECT_TRUE(co_await eventually(world, [&] { return lines.contains("client_refused"); }));
        const auto refused = co_await clients.back()->read(1);  // Closed, maybe with a reset.
        EXPECT_EQ(refused.value_or(""), "");
        EXPECT_EQ(served.size(), 3U);
        EXPECT_TRUE(lines.contains(R"(why="3 connections are open")"));
        EXPECT_LE(lines.count("client_refused"), 12U) << "what strangers make us log is bounded";
        served.pop_back();
        clients.push_back(std::move((co_await world.streams().connect(there)).value()));
        EXPECT_TRUE(co_await eventually(world, [&] { return served.size() == 3; }));
    });
}

// Runs in a process of its own, because it uses up all file descriptors.
TEST(DescriptorChild, DISABLED_Run) {
    Lines lines;
    run_node(quiet_options(1, &lines), [&lines](World& world) -> Task<void> {
        std::unique_ptr<world::Listener> listener;
        const std::string there = co_await listening(world, listener);
        // Do everything once in advance. UBSan needs descriptors of its own when it first sees a
        // type.
        EXPECT_TRUE((co_await world.streams().connect(there)).has_value());
        EXPECT_TRUE((co_await listener->accept()).has_value());
        EXPECT_FALSE(errno_text("none", EMFILE).empty());
        rlimit few{};
        EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &few), 0);
        few.rlim_cur = open_descriptors() + 20;
        EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
        std::vector<Fd> taken;
        const auto take_all = [&taken] {
            for (;;) {
                Fd one(::socket(AF_INET, SOCK_STREAM, 0));
                if (!one) {
                    return;
                }
                taken.push_back(std::move(one));
            }
        };
        take_all();
        taken.pop_back();
        const auto client = co_await world.streams().connect(there);  // Takes the last one.
        EXPECT_TRUE(client.has_value());
        std::vector<std::unique_ptr<world::Stream>> served;
        world::Scope scope(world.scheduler());
        scope.spawn("accept", accept_all(*listener, served));
        EXPECT_TRUE(co_await eventually(world, [&] { return lines.contains("accept_failed"); }));
        EXPECT_EQ((co_await world.streams().connect(there)).error().code, Errc::kRetry);
        taken.clear();
        EXPECT_TRUE(co_await eventually(world, [&] { return served.size() == 1; }));
        EXPECT_TRUE(co_await served[0]->write("here"));
        EXPECT_EQ((co_await (*client)->read(4)).value_or(""), "here");
    });
    std::exit(HasFailure() ? 1 : 0);
}

TEST(Streams, WithoutDescriptorsItServesOnAndAcceptsLater) {
    Child child("DescriptorChild.DISABLED_Run", "");
    EXPECT_EQ(child.wait(), 0);
}

Task<void> write_bytes(world::Stream& stream, std::size_t& count) {
    for (; count < 20'000; ++count) {
        if (!co_await stream.write("x")) {
            break;
        }
    }
}

Task<void> read_bytes(world::Stream& stream, std::size_t& count) {
    for (; count < 20'000; ++count) {
        if (!co_await stream.read(1)) {
            break;
        }
    }
}

// A connection whose socket is always ready must not starve the others.
TEST(Streams, ABusyConnectionLetsOthersRun) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        std::unique_ptr<world::Listener> listener;
        const std::string there = co_await listening(world, listener);
        const auto client = co_await world.streams().connect(there);
        const auto served = co_await listener->accept();
        for (const bool reads : {false, true}) {
            std::size_t count = 0;
            std::size_t turns = 0;
            world::Scope scope(world.scheduler());
            scope.spawn("busy", reads ? read_bytes(**served, count) : write_bytes(**client, count));
            while (scope.size() > 0) {
                co_await world.yield();
                ++turns;
            }
            EXPECT_EQ(count, 20'000U);
            EXPECT_GT(turns, 100U) << (reads ? "reading" : "writing");
        }
    });
}

TEST(Network, NodesAreIntroducedWhileTheyRun) {
    const auto a = make_node(quiet_options(1));
    const auto b = make_node(quiet_options(2));
    b->set_peer(address(1), loopback(a->port()));
    b->start([](World& world) -> Task<void> {
        const world::Frame frame = co_await world.network().receive();
        EXPECT_TRUE(world.network().send(frame.from, "answer"));
        co_await world.stop_signal().wait();
    });
    a->start([&](World& world) -> Task<void> {
        world::Network& network = world.network();
        EXPECT_EQ(network.introduce(address(2), "nonsense").error().code, Errc::kInvalid);
        EXPECT_EQ(network.send(address(2), "x").error().code, Errc::kRetry);
        EXPECT_TRUE(network.introduce(address(2), "127.0.0.1:1"));  // A wrong address.
        EXPECT_TRUE(network.send(address(2), "question"));
        EXPECT_TRUE(co_await eventually(
            world, [&] { return network_of(world).counters().connect_failures > 0; }));
        EXPECT_TRUE(network.introduce(address(2), to_string(loopback(b->port()))));  // Right.
        EXPECT_EQ((co_await network.receive()).payload, "answer");
    });
    a->join();
}

TEST(Network, PeersAreBounded) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        std::uint64_t known = 0;
        while (known <= base::limits::kPeersMax &&
               world.network().introduce(address(10 + known), "127.0.0.1:1")) {
            ++known;
        }
        EXPECT_LE(known, base::limits::kPeersMax);
        EXPECT_GT(known, base::limits::kPeersMax - 10);
        EXPECT_TRUE(world.network().introduce(address(10), "127.0.0.1:2"));  // That one is known.
        co_return;
    });
}

bool end_arrives() {
    bool arrives = false;
    run_node(quiet_options(1), [&arrives](World& world) -> Task<void> {
        arrives = co_await world::conformance::end_arrives(world, "127.0.0.1");
    });
    return arrives;
}

TEST(StreamBugs, AnEndArrives) {
    EXPECT_TRUE(end_arrives());
}

#if DISTKV_MUTANTS
TEST(StreamBugs, AForgottenHalfCloseIsNoticed) {
    const base::PlantedBug bug("stream_forgets_half_close");
    EXPECT_FALSE(end_arrives());
}
#endif

}  // namespace
}  // namespace distkv::os::test
