#include "os/peers/network.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <gtest/gtest.h>

#include "os/testbed_test.h"

namespace distkv::os::test {
namespace {

using world::Mark;

// Sends until a frame gets through. The peer may be down for a while.
Task<void> send_until_answered(World& world, world::Address to, Bytes payload) {
    struct Sender {
        static Task<void> run(World& world, world::Address to, Bytes payload) {
            for (;;) {
                EXPECT_TRUE(world.network().send(to, payload));
                co_await world.sleep_for(5ms);
            }
        }
    };
    world::Scope scope(world.scheduler());
    scope.spawn("sender", Sender::run(world, to, payload));
    while ((co_await world.network().receive()).payload != payload) {
    }
}

TEST(Network, PingPong) {
    run_beside_echo([](World& world) -> Task<void> {
        for (int i = 0; i < 1000; ++i) {
            EXPECT_TRUE(world.network().send(address(2), std::to_string(i)));
            const world::Frame frame = co_await world.network().receive();
            EXPECT_EQ(frame.from, address(2));
            EXPECT_EQ(frame.payload, std::to_string(i));
        }
        EXPECT_EQ(network_of(world).counters().connects, 1U);
    });
}

TEST(Network, LargeFramesAsideLeaveRoomForOthers) {
    run_beside_echo([](World& world) -> Task<void> {
        const Bytes large(base::limits::kFrameBytesMax, 'x');
        EXPECT_TRUE(world.network().send_aside(address(2), large));
        EXPECT_FALSE(world.network().send_aside(address(2), large));
        EXPECT_TRUE(world.network().send(address(2), "small"));
        std::size_t bytes = 0;
        for (int frames = 0; frames < 2; ++frames) {
            const world::Frame frame = co_await world.network().receive();
            EXPECT_EQ(frame.from, address(2));
            bytes += frame.payload.size();
        }
        EXPECT_EQ(bytes, large.size() + 5);
        EXPECT_EQ(network_of(world).counters().connects, 2U);
        EXPECT_FALSE(world.network().send_aside(address(3), "nobody"));
    });
}

TEST(Network, TheWayToAPeerCanBeMadeLonger) {
    NodeOptions far = quiet_options(1);
    far.network.extra_delay = [](const Endpoint&) { return 30ms; };
    const auto talk = [](World& world) -> Task<void> {
        // A frame is as old as the pass of the reactor in which it was sent.
        const MonoTime began = world.pass_began();
        for (int i = 0; i < 100; ++i) {
            EXPECT_TRUE(world.network().send(address(2), std::to_string(i)));
        }
        for (int i = 0; i < 100; ++i) {
            EXPECT_EQ((co_await world.network().receive()).payload, std::to_string(i));
            EXPECT_GE(world.mono_now() - began, 30ms);
        }
        // The bytes in flight are bounded.
        const Bytes large(base::limits::kFrameBytesMax, 'x');
        EXPECT_TRUE(world.network().send(address(2), large));
        EXPECT_FALSE(world.network().send(address(2), large));
    };
    run_beside_echo(talk, std::move(far));
}

TEST(Network, TheWayToAPeerCanBeCutAndMended) {
    std::optional<Duration> more;
    NodeOptions far = quiet_options(1);
    far.network.extra_delay = [&more](const Endpoint&) { return more; };
    const auto talk = [&more](World& world) -> Task<void> {
        EXPECT_TRUE(world.network().send(address(2), "lost at once"));
        more = 10ms;
        EXPECT_TRUE(world.network().send(address(2), "lost on its way"));
        more = std::nullopt;
        co_await world.sleep_for(20ms);
        more = 0ms;
        EXPECT_TRUE(world.network().send(address(2), "arrives"));
        EXPECT_EQ((co_await world.network().receive()).payload, "arrives");
    };
    run_beside_echo(talk, std::move(far));
}

TEST(Network, RefusesWhatCannotBeSent) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        EXPECT_EQ(world.network().send(address(9), "x").error().code, Errc::kRetry);
        const Bytes large(base::limits::kFrameBytesMax + 1, 'x');
        EXPECT_EQ(world.network().send(address(1), large).error().code, Errc::kInvalid);
        co_await world.network().room(address(9));  // Does not wait for a peer that is not known.
    });
}

TEST(Network, FramesToOurselvesArriveInOrderAndAreBounded) {
    run_node(quiet_options(1), [](World& world) -> Task<void> {
        std::size_t sent = 0;
        while (world.network().send(address(1), std::to_string(sent))) {
            ++sent;
        }
        EXPECT_EQ(sent, base::limits::kInboxFramesMax);
        EXPECT_EQ(marked(world, Mark::kOutboxFull), 1U);
        for (std::size_t i = 0; i < sent; ++i) {
            const world::Frame frame = co_await world.network().receive();
            EXPECT_EQ(frame.from, address(1));
            EXPECT_EQ(frame.payload, std::to_string(i));
        }
        co_await world.network().room(address(1));
    });
}

TEST(Network, ASlowReceiverSlowsTheSenderAndMemoryStaysBounded) {
    constexpr std::size_t kPayload = 4096;
    NodeOptions a_options = quiet_options(1);
    NodeOptions b_options = quiet_options(2);
    a_options.network.socket.send_buffer_bytes = 1 << 16;
    b_options.network.socket.receive_buffer_bytes = 1 << 16;
    const auto a = make_node(a_options);
    const auto b = make_node(b_options);
    introduce(*a, 1, *b, 2);
    std::atomic<bool> may_receive = false;
    std::atomic<std::size_t> accepted = 0;
    std::atomic<std::size_t> received = 0;
    std::atomic<bool> all_sent = false;
    b->start([&](World& world) -> Task<void> {
        EXPECT_TRUE(co_await eventually(world, [&] { return may_receive.load(); }));
        while (!all_sent || received < accepted) {
            const world::Frame frame = co_await world.network().receive();
            EXPECT_TRUE(frame.payload.starts_with(std::to_string(received) + " "));
            ++received;
        }
    });
    a->start([&](World& world) -> Task<void> {
        const auto payload = [&] {
            Bytes bytes = std::to_string(accepted) + " ";
            bytes.resize(kPayload);
            return bytes;
        };
        // Send until the network accepts no more.
        for (int still = 0; still < 50;) {
            if (const Result<void> sent = world.network().send(address(2), payload())) {
                ++accepted;
                still = 0;
            } else {
                EXPECT_EQ(sent.error().code, Errc::kRetry);
                ++still;
                co_await world.sleep_for(2ms);
            }
        }
        const std::size_t queued = accepted * (kPayload + wire::kFrameHeaderBytes);
        EXPECT_GE(queued, base::limits::kPeerOutboxBytesMax);
        // The bound is the outbox, the peer's inbox and read buffer, and the socket buffers.
        EXPECT_LE(queued, base::limits::kPeerOutboxBytesMax +
                              base::limits::kInboxFramesMax * kPayload + (std::size_t{4} << 20));
        EXPECT_GT(marked(world, Mark::kOutboxFull), 0U);
        may_receive = true;
        co_await world.network().room(address(2));
        EXPECT_TRUE(world.network().send(address(2), payload()));
        ++accepted;
        all_sent = true;
        EXPECT_TRUE(co_await eventually(world, [&] { return received == accepted; }));
    });
    b->join();
    a->join();
}

TEST(Network, FindsAPeerAgainThatWasRestarted) {
    Lines lines;
    const auto a = make_node(quiet_options(1, &lines));
    NodeOptions b_options = quiet_options(2);
    auto b = make_node(b_options);
    b_options.listen = loopback(b->port());
    introduce(*a, 1, *b, 2);
    const Endpoint a_at = loopback(a->port());
    std::atomic<int> rounds = 0;
    b->start(echo_until_stopped);
    a->start([&](World& world) -> Task<void> {
        for (int round = 0; round < 5; ++round) {
            co_await send_until_answered(world, address(2), std::to_string(round));
            ++rounds;
            EXPECT_TRUE(co_await eventually(world, [&] {
                static_cast<void>(world.network().send(address(2), "late"));
                return network_of(world).counters().disconnects > static_cast<unsigned>(round) ||
                       round == 4;
            }));
        }
        EXPECT_EQ(network_of(world).counters().connects, 5U);
    });
    for (int restart = 0; restart < 4; ++restart) {
        ASSERT_TRUE(wait_until([&] { return rounds > restart; }));
        b.reset();
        b_options.peers[address(1)] = a_at;
        b = make_node(b_options);
        b->start(echo_until_stopped);
    }
    a->join();
    EXPECT_TRUE(lines.contains("warn peer_disconnected peer=2.0"));
    EXPECT_TRUE(lines.contains("info peer_connected peer=2.0"));
}

TEST(Network, LargeFramesBesideSmallOnes) {
    run_beside_echo([](World& world) -> Task<void> {
        const Bytes large(base::limits::kFrameBytesMax, 'x');
        for (int round = 0; round < 3; ++round) {
            EXPECT_TRUE(world.network().send(address(2), "before"));
            EXPECT_TRUE(world.network().send(address(2), large));
            EXPECT_TRUE(world.network().send(address(2), "after"));
            EXPECT_EQ((co_await world.network().receive()).payload, "before");
            EXPECT_TRUE((co_await world.network().receive()).payload == large);
            EXPECT_EQ((co_await world.network().receive()).payload, "after");
        }
    });
}

// The kernel would retry only after one, three and seven seconds, even if the path is free sooner.
TEST(Network, WhoeverDoesNotAnswerIsCalledAnewAfterAMoment) {
    const Fd silent(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in any{};
    any.sin_family = AF_INET;
    any.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ASSERT_EQ(::bind(silent.get(), reinterpret_cast<const sockaddr*>(&any), sizeof any), 0);
    ASSERT_EQ(::listen(silent.get(), 0), 0);
    const std::uint16_t port = port_of(silent).value();
    const Stranger first_in_line(port);  // It is never accepted, and fills the backlog.

    NodeOptions options = quiet_options(1);
    options.network.connect_limit = 5ms;
    options.peers[address(2)] = loopback(port);
    run_node(options, [](World& world) -> Task<void> {
        const auto calls = [&world] {
            static_cast<void>(world.network().send(address(2), "anybody there?"));
            return network_of(world).counters().connect_failures >= 20;
        };
        EXPECT_TRUE(co_await eventually(world, calls));
    });
}

TEST(Network, AnotherClusterIsRefused) {
    Lines lines;
    NodeOptions b_options = quiet_options(2, &lines);
    b_options.cluster = {43};
    run_beside_echo([](World& world) { return expect_no_connection(world, address(2)); },
                    quiet_options(1), b_options);
    EXPECT_TRUE(lines.contains(
        R"(warn stranger_refused why="invalid: 1.0 belongs to cluster 42, we to 43")"));
}

TEST(Network, SomebodyElseAtThePeersAddressIsRefused) {
    Lines lines;
    const auto a = make_node(quiet_options(1));
    const auto b = make_node(quiet_options(2, &lines));
    a->set_peer(address(3), loopback(b->port()));
    b->start(echo_until_stopped);
    a->start([](World& world) { return expect_no_connection(world, address(3)); });
    a->join();
    EXPECT_TRUE(lines.contains("1.0 wants 3.0, this is 2.0"));
}

TEST(Network, RoomComesBackWhenFramesForADeadPeerAreDropped) {
    NodeOptions options = quiet_options(1);
    options.network.frame_age_max = 50ms;
    options.peers[address(2)] = {.host = "127.0.0.1", .port = 1};  // Nobody listens there.
    run_node(options, [](World& world) -> Task<void> {
        const Bytes payload(std::size_t{1} << 20, 'x');
        while (world.network().send(address(2), payload)) {
        }
        co_await world.network().room(address(2));
        EXPECT_TRUE(co_await eventually(
            world, [&] { return network_of(world).counters().frames_stale == 33; }));
    });
}

TEST(Network, APeerMayBeGivenByName) {
    const auto a = make_node(quiet_options(1));
    const auto b = make_node(quiet_options(2));
    a->set_peer(address(2), {.host = "localhost", .port = b->port()});
    b->set_peer(address(1), loopback(a->port()));
    b->start(echo_until_stopped);
    a->start([](World& world) -> Task<void> {
        EXPECT_TRUE(world.network().send(address(2), "x"));
        // If the machine cannot resolve localhost, this fails rather than hangs.
        EXPECT_TRUE(
            co_await eventually(world, [&] { return network_of(world).counters().connects == 1; }));
    });
    a->join();
}

}  // namespace
}  // namespace distkv::os::test
