// Tests simulated connections: the promises of every world, and the effects of faults.
#include "sim/streams.h"

#include <gtest/gtest.h>

#include "sim/planet.h"
#include "world/deadline.h"
#include "world/stream_conformance_test.h"

namespace distkv::sim {
namespace {

using world::Stream;
using world::conformance::Meeting;
using world::conformance::StreamCase;

Task<void> for_ever(World& world) {
    for (;;) {
        co_await world.sleep_for(1h);
    }
}

PlanetOptions sites(std::uint64_t seed, std::size_t count, Duration length) {
    PlanetOptions options{
        .seed = seed, .length = length, .weather = Weather::calm(), .reactors_per_node = 1};
    for (std::size_t i = 0; i < count; ++i) {
        options.sites.push_back({"site" + std::to_string(i), {10.0 * static_cast<double>(i), 0}});
    }
    return options;
}

// ---- what every world promises

class StreamConformance : public testing::TestWithParam<StreamCase> {};

TEST_P(StreamConformance, BetweenTwoNodes) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        PlanetOptions options = sites(seed, 2, 300s);
        options.sites[1].place = {0.001, 0};  // Near, so that much can be sent in little time.
        Meeting meeting;
        Planet planet(options, [&](World& world) -> Task<void> {
            if (world.node() == NodeId{1}) {
                co_await world::conformance::serve(world, GetParam(), "node-1", meeting);
            } else {
                co_await world::conformance::call(world, GetParam(), "node-1", meeting);
            }
            co_await for_ever(world);
        });
        planet.run([&] { return meeting.served && meeting.called; });
        EXPECT_TRUE(meeting.served && meeting.called) << "seed " << seed;
    }
}

TEST_P(StreamConformance, OnOneReactor) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        bool done = false;
        Planet planet(sites(seed, 1, 300s), [&](World& world) -> Task<void> {
            co_await world::conformance::talk_to_oneself(world, GetParam(), "node-1");
            done = true;
            co_await for_ever(world);
        });
        planet.run([&] { return done; });
        EXPECT_TRUE(done) << "seed " << seed;
        EXPECT_EQ(planet.exchange().calls(), 0U);
    }
}

INSTANTIATE_TEST_SUITE_P(Sim, StreamConformance,
                         testing::ValuesIn(world::conformance::stream_cases().begin(),
                                           world::conformance::stream_cases().end()),
                         [](const auto& each) { return std::string(each.param.name); });

bool holds(Task<bool> (*judge)(World&, std::string)) {
    bool result = false;
    Planet planet(sites(3, 1, 100s), [&](World& world) -> Task<void> {
        result = co_await judge(world, "node-1");
        co_await for_ever(world);
    });
    planet.run();
    return result;
}

TEST(StreamBugs, TheOrderHolds) {
    EXPECT_TRUE(holds(world::conformance::order_holds));
    EXPECT_TRUE(holds(world::conformance::end_arrives));
}

#if DISTKV_MUTANTS
TEST(StreamBugs, ALostOrderIsNoticed) {
    const base::PlantedBug bug("stream_loses_order_after_a_split");
    EXPECT_FALSE(holds(world::conformance::order_holds));
}
#endif

// ---- faults

// Node 1 listens and node 2 connects. The test supplies what each does then.
class TwoNodes {
public:
    using Part = std::function<Task<void>(World& world, Stream& stream)>;

    TwoNodes(PlanetOptions options, Part called, Part caller)
        : planet(std::move(options),
                 [this, called = std::move(called),
                  caller = std::move(caller)](World& world) -> Task<void> {
                     if (world.node() == NodeId{1}) {
                         const auto listener = co_await world.streams().listen("node-1:7001");
                         const auto stream = co_await (*listener)->accept();
                         co_await called(world, **stream);
                         co_await for_ever(world);
                     } else if (std::exchange(first_call, false)) {
                         const auto stream = co_await world.streams().connect("node-1:7001");
                         connected = true;
                         co_await caller(world, **stream);
                         co_await for_ever(world);
                     }
                     co_await for_ever(world);
                 }) {}

    bool first_call = true;
    bool connected = false;
    Planet planet;
};

Task<void> nothing(World& world, Stream& /*stream*/) {
    co_await world.yield();
}

// Reads until the stream ends or breaks.
struct Reading {
    Bytes bytes;
    bool ended = false;
    std::optional<Error> error;
    std::optional<TrueTime> last_at;  // When the last bytes came.
    std::optional<TrueTime> over_at;

    Task<void> read(Stream& stream, const Stage& stage) {
        while (!over_at) {
            const auto more = co_await stream.read(1000);
            if (!more) {
                error = more.error();
            }
            ended = more && more->empty();
            if (!more || ended) {
                over_at = stage.now();
            } else {
                bytes += *more;
                last_at = stage.now();
            }
        }
    }
};

TEST(SimStreams, ConnectingTakesARoundTripAndBytesTakeOneWay) {
    std::optional<TrueTime> connected_at;
    std::optional<TrueTime> arrived_at;
    std::optional<TrueTime> sent_at;
    TwoNodes two(
        sites(1, 2, 10s),
        [&](World& /*world*/, Stream& stream) -> Task<void> {
            EXPECT_EQ((co_await stream.read(10)).value_or(""), "x");
            arrived_at = two.planet.stage().now();
        },
        [&](World& world, Stream& stream) -> Task<void> {
            connected_at = two.planet.stage().now();
            co_await world.sleep_for(100ms);
            sent_at = two.planet.stage().now();
            EXPECT_TRUE(co_await stream.write("x"));
        });
    const Duration delay = two.planet.fabric().link({1}, {2}).delay;
    two.planet.run();
    ASSERT_TRUE(connected_at && arrived_at && sent_at);
    EXPECT_GE(connected_at->time_since_epoch(), 2 * delay);
    EXPECT_LE(connected_at->time_since_epoch(), 3 * delay);
    EXPECT_GE(*arrived_at - *sent_at, delay);
    EXPECT_LE(*arrived_at - *sent_at, 2 * delay);
}

TEST(SimStreams, ACutDelaysBytesUntilItHeals) {
    Reading reading;
    TwoNodes two(
        sites(1, 2, 100s),
        [&](World& /*world*/, Stream& stream) { return reading.read(stream, two.planet.stage()); },
        [](World& world, Stream& stream) -> Task<void> {
            co_await world.sleep_for(2s);
            EXPECT_TRUE(co_await stream.write("through"));
            EXPECT_TRUE(co_await stream.finish());
            EXPECT_EQ((co_await stream.read(1)).error().code, Errc::kUnknown);  // It times out.
        });
    EventQueue& events = two.planet.stage().events;
    events.schedule_in(1s, [&] { two.planet.fabric().cut({2}, {1}); });
    events.schedule_in(2900ms, [&] { two.planet.fabric().mend({2}, {1}); });
    two.planet.run();
    EXPECT_EQ(reading.bytes, "through");
    ASSERT_TRUE(reading.last_at);
    EXPECT_GE(*reading.last_at, TrueTime(2900ms));
    EXPECT_LE(*reading.last_at, TrueTime(4s));
    EXPECT_TRUE(reading.ended);
}

TEST(SimStreams, ACutThatStaysBreaksBothSides) {
    for (const bool answers_cut : {false, true}) {
        Reading called;
        std::optional<TrueTime> broken_at;
        TwoNodes two(
            sites(answers_cut ? 1 : 2, 2, 200s),
            [&](World& /*world*/, Stream& stream) {
                return called.read(stream, two.planet.stage());
            },
            [&](World& world, Stream& stream) -> Task<void> {
                co_await world.sleep_for(2s);
                while (co_await stream.write("lost")) {
                    co_await world.sleep_for(100ms);
                }
                broken_at = two.planet.stage().now();
                EXPECT_EQ((co_await stream.read(1)).error().code, Errc::kUnknown);
            });
        two.planet.stage().events.schedule_in(1s, [&] {
            answers_cut ? two.planet.fabric().cut({1}, {2}) : two.planet.fabric().cut({2}, {1});
        });
        two.planet.run([&] { return two.planet.stage().now() > TrueTime(100s); });
        ASSERT_TRUE(broken_at && called.error);
        EXPECT_GT(*broken_at, TrueTime(3s)) << "not before it has tried for a while";
        EXPECT_EQ(called.error->code, Errc::kUnknown);
        EXPECT_EQ(called.bytes.empty(), !answers_cut);
    }
}

TEST(SimStreams, ConnectingOverACutTakesUntilItHeals) {
    bool mended = false;
    TwoNodes two(sites(1, 2, 50s), nothing, [&](World& world, Stream& /*stream*/) -> Task<void> {
        EXPECT_TRUE(mended);
        co_await world.yield();
    });
    two.planet.fabric().cut({2}, {1});
    two.planet.stage().events.schedule_in(900ms, [&] {
        mended = true;
        two.planet.fabric().mend({2}, {1});
    });
    two.planet.run();
    EXPECT_TRUE(two.connected);
}

TEST(SimStreams, NobodyThereIsRetry) {
    std::vector<Errc> codes;
    Planet planet(sites(1, 2, 100s), [&](World& world) -> Task<void> {
        if (world.node() == NodeId{2}) {
            co_await world.sleep_for(1s);  // Node 1 is down by then.
            for (const char* there : {"node-1:7001", "node-2:7001", "node-77:7001"}) {
                codes.push_back((co_await world.streams().connect(there)).error().code);
            }
            const auto other = co_await world.streams().listen("node-1:7001");
            codes.push_back(other.error().code);
        }
        co_await for_ever(world);
    });
    planet.stage().events.schedule_in(500ms, [&] { planet.node({1}).crash(); });
    planet.run();
    EXPECT_EQ(codes, (std::vector<Errc>{Errc::kRetry, Errc::kRetry, Errc::kRetry, Errc::kInvalid}));
}

TEST(SimStreams, ACrashBreaksConnectionsAtOnceOrLater) {
    int at_once = 0;
    int later = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        Reading caller;
        TwoNodes two(sites(seed, 2, 60s), nothing, [&](World& /*world*/, Stream& stream) {
            return caller.read(stream, two.planet.stage());
        });
        two.planet.stage().events.schedule_in(5s, [&] { two.planet.node({1}).crash(); });
        two.planet.run();
        ASSERT_TRUE(caller.over_at) << "seed " << seed;
        ASSERT_TRUE(caller.error) << "seed " << seed;
        EXPECT_EQ(caller.error->code, Errc::kUnknown);
        EXPECT_GE(*caller.over_at, TrueTime(5s));
        EXPECT_LE(*caller.over_at, TrueTime(16s));
        ++(*caller.over_at < TrueTime(5500ms) ? at_once : later);
    }
    EXPECT_GT(at_once, 5);
    EXPECT_GT(later, 5);
}

TEST(SimStreams, ANodeThatStartsAgainListensAgain) {
    std::vector<std::string> answers;
    int starts = 0;
    Planet planet(sites(1, 2, 60s), [&](World& world) -> Task<void> {
        if (world.node() == NodeId{1}) {
            const std::string start = std::to_string(++starts);
            const auto listener = co_await world.streams().listen("node-1:7001");
            EXPECT_TRUE(listener.has_value());
            for (;;) {
                const auto stream = co_await (*listener)->accept();
                EXPECT_TRUE(co_await (*stream)->write(start));
                EXPECT_TRUE(co_await (*stream)->finish());
            }
        }
        while (answers.size() < 2) {
            const auto stream = co_await world.streams().connect("node-1:7001");
            if (stream) {
                const auto answer = co_await (*stream)->read(10);
                if (answer && !answer->empty() && (answers.empty() || answers.back() != *answer)) {
                    answers.push_back(*answer);
                }
            }
            co_await world.sleep_for(300ms);
        }
        co_await for_ever(world);
    });
    planet.stage().events.schedule_in(5s, [&] { planet.node({1}).kill(); });
    planet.stage().events.schedule_in(9s, [&] { planet.node({1}).start(); });
    planet.run();
    EXPECT_EQ(answers, (std::vector<std::string>{"1", "2"}));
}

// The node restarts while the call is in flight. The new life must neither see nor answer it.
TEST(SimStreams, ACallToAnEarlierLifeIsNotTakenByTheNext) {
    int accepted = 0;
    int failed = 0;
    Planet planet(sites(1, 2, 120s), [&](World& world) -> Task<void> {
        if (world.node() == NodeId{1}) {
            const auto listener = co_await world.streams().listen("node-1:7001");
            for (;;) {
                const auto stream = co_await (*listener)->accept();
                ++accepted;
                co_await world.sleep_for(10ms);
            }
        }
        co_await world.sleep_for(5s);
        failed += co_await world.streams().connect("node-1:7001") ? 0 : 1;
        co_await for_ever(world);
    });
    planet.fabric().set_link({2}, {1}, {.delay = 1s});
    planet.stage().events.schedule_in(5100ms, [&] { planet.node({1}).kill(); });
    planet.stage().events.schedule_in(5200ms, [&] { planet.node({1}).start(); });
    planet.run();
    EXPECT_EQ(accepted, 0);
    EXPECT_EQ(failed, 1);
}

TEST(SimStreams, APauseDelays) {
    Reading reading;
    TwoNodes two(
        sites(1, 2, 60s),
        [&](World& /*world*/, Stream& stream) { return reading.read(stream, two.planet.stage()); },
        [](World& world, Stream& stream) -> Task<void> {
            co_await world.sleep_for(3s);
            EXPECT_TRUE(co_await stream.write("patient"));
            EXPECT_TRUE(co_await stream.finish());
            co_await world.sleep_for(30s);
        });
    two.planet.stage().events.schedule_in(2s, [&] { two.planet.node({1}).pause(); });
    two.planet.stage().events.schedule_in(8s, [&] { two.planet.node({1}).resume(); });
    two.planet.run();
    EXPECT_EQ(reading.bytes, "patient");
    EXPECT_TRUE(reading.ended);
    EXPECT_GE(reading.last_at.value_or(TrueTime()), TrueTime(8s));
}

// Returns how long 20 messages take in this weather.
Duration time_of_talk(const Weather& weather, std::uint64_t divisor = 1) {
    std::optional<TrueTime> over_at;
    PlanetOptions options = sites(1, 2, 1000s);
    options.weather = weather;
    options.heal_percent = 100;
    TwoNodes two(
        options,
        [](World& /*world*/, Stream& stream) -> Task<void> {
            for (;;) {
                auto bytes = co_await stream.read(1000);
                if (!bytes || !co_await stream.write(std::move(*bytes))) {
                    co_return;
                }
            }
        },
        [&](World& /*world*/, Stream& stream) -> Task<void> {
            for (int i = 0; i < 20; ++i) {
                EXPECT_TRUE(co_await stream.write(Bytes(100, 'x')));
                for (std::size_t got = 0; got < 100;) {
                    got += (co_await stream.read(1000)).value().size();
                }
            }
            over_at = two.planet.stage().now();
        });
    two.planet.fabric().slow_down({2}, {1}, divisor);
    two.planet.run([&] { return over_at.has_value(); });
    return over_at.value_or(TrueTime(1000s)).time_since_epoch();
}

TEST(SimStreams, LossJitterAndSlowLinksTakeTime) {
    const Duration calm = time_of_talk(Weather::calm());
    EXPECT_LT(calm, 5s);
    Weather weather = Weather::calm();
    weather.loss_ppm = 500'000;
    EXPECT_GT(time_of_talk(weather), calm + 3s);
    weather = Weather::calm();
    weather.jitter_ppm = 500'000;
    weather.jitter_max = 2s;
    EXPECT_GT(time_of_talk(weather), calm + 10s);
    EXPECT_GT(time_of_talk(Weather::calm(), 1'250'000), calm + 18s) << "100 bytes a second";
}

TEST(SimStreams, GarbageComesToOpenPorts) {
    std::uint64_t strangers = 0;
    PlanetOptions options = sites(1, 2, 60s);
    options.weather->on[static_cast<std::size_t>(Fault::kNetGarbage)] = true;
    options.weather->trouble_every = 500ms;
    Planet planet(options, [&](World& world) -> Task<void> {
        const auto listener =
            co_await world.streams().listen("node-" + to_string(world.node()) + ":7001");
        for (;;) {
            const auto stream = co_await (*listener)->accept();
            strangers += (co_await (*stream)->read(1000)).has_value() ? 1 : 0;
        }
    });
    planet.run();
    EXPECT_GT(strangers, 10U);
}

TEST(SimNetwork, ChecksEndpointsOfPeersAndKnowsThemAnyway) {
    int checked = 0;
    Planet planet(sites(1, 2, 1s), [&](World& world) -> Task<void> {
        world::Network& network = world.network();
        const world::Address other{.node = {3 - world.node().value}, .reactor = {0}};
        EXPECT_TRUE(network.introduce(other, "node-" + to_string(other.node) + ":7000"));
        for (const char* wrong : {"", "node-:1", "node-1", "node-x:1", "node-1:", "node-1:70000",
                                  "node-1:1x", "other-1:1", "127.0.0.1:7000"}) {
            EXPECT_EQ(network.introduce(other, wrong).error().code, Errc::kInvalid) << wrong;
        }
        EXPECT_TRUE(network.send(other, "x"));
        EXPECT_EQ((co_await network.receive()).payload, "x");
        ++checked;
        co_await for_ever(world);
    });
    planet.run();
    EXPECT_EQ(checked, 2);
}

}  // namespace
}  // namespace distkv::sim
