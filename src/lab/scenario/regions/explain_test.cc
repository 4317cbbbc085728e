// Waterfalls (decision 54) beside what a client measures. The home is at node 1, in Virginia. Node
// 2 is its standby in Ireland, and node 3 is in Tokyo.
#include <gtest/gtest.h>

#include "admin/api/requests.h"
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

using admin::Waterfall;

Task<std::vector<Waterfall>> kept_requests(Globetrotter& here, std::string query) {
    co_return admin::from_json<admin::RequestList>(co_await here.get("/v1/requests?" + query))
        .value()
        .requests;
}

// Its steps must add up to the time that the client has waited.
Task<Waterfall> explained(Globetrotter& here, std::string command) {
    EXPECT_SAYS(co_await here.say("EXPLAIN " + command), "total: ");
    const Waterfall last = (co_await kept_requests(here, "kept=asked&limit=1")).at(0);
    double sum_us = 0;
    for (const admin::WaterfallStep& step : last.steps) {
        sum_us += static_cast<double>(step.own_us);
    }
    const auto waited_us = static_cast<double>(time::to_micros(here.took));
    EXPECT_NEAR(sum_us, waited_us, std::max(waited_us / 20, 2000.0)) << command;
    co_return last;
}

std::string layers_of(const Waterfall& all) {
    std::string layers;
    for (const admin::WaterfallStep& step : all.steps) {
        layers += std::string(step.depth, '>') + step.layer + " ";
    }
    return layers;
}

// The light of the layer's steps, in whole milliseconds. They cannot have been faster.
std::uint64_t light_ms_of(const Waterfall& all, std::string_view layer) {
    std::uint64_t light_us = 0;
    for (const admin::WaterfallStep& step : all.steps) {
        light_us += step.layer == layer ? step.light_us : 0;
    }
    return light_us / 1000;
}

TEST(Explain, AWaterfallAddsUpAndNamesTheDistances) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("SET a 0"), "OK");
        const Waterfall write = co_await explained(here, "SET a 1");
        EXPECT_EQ(layers_of(write),
                  "cache consistency router network >partition >>conflict >>timestamp "
                  ">>transaction >>raft >>store >>regions reply ");
        EXPECT_EQ(light_ms_of(write, "network"), 108);  // 10,870 km at 200 km/ms, twice.
        EXPECT_EQ(light_ms_of(write, "regions"), 54);   // 5,460 km.
        EXPECT_EQ(light_ms_of(write, "raft"), 0);

        EXPECT_EQ(light_ms_of(co_await explained(here, "WITH strong GET a"), "network"), 108);
        EXPECT_EQ(layers_of(co_await explained(here, "WITH eventual GET a")),
                  "cache consistency router partition >store reply ");
        EXPECT_SAYS(co_await here.say("EXPLAIN WITH bounded 1ms GET a"), "cannot meet the level");
        EXPECT_SAYS(co_await here.say("EXPLAIN WITH WRITE quorum SET a 2"), "did not wait");
        EXPECT_SAYS(co_await here.say("EXPLAIN WITH strong MGET a b c d e f"), "slowest of");

        const Waterfall both = co_await explained(here, "MSETNX b 1 c 2 d 3 e 4");
        EXPECT_GE(light_ms_of(both, "transaction"), 2 * 54);  // To prepare, and to decide.

        co_await here.set("mode", R"("global")");
        EXPECT_GE(light_ms_of(co_await explained(here, "SET a 3"), "raft"), 54);
    });
    globe.play();
}

TEST(Explain, CommandsBehindAPrefixCountAsReadsAndWrites) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("WITH WRITE quorum SET a 1"), "OK");
        EXPECT_SAYS(co_await here.say("WITH strong GET a"), "1");
        EXPECT_SAYS(co_await here.say("EXPLAIN GET a"), "total: ");
        const std::string metrics = co_await here.get("/metrics");
        EXPECT_SAYS(metrics, R"(distkv_request_seconds_count{protocol="resp",kind="read"} 2)");
        EXPECT_SAYS(metrics, R"(distkv_request_seconds_count{protocol="resp",kind="write"} 1)");
    });
    globe.play();
}

TEST(Explain, SlowAndSampledRequestsAreKeptWithoutTheirKeys) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("SET Mustermann Mustermann"), "OK");
        EXPECT_TRUE((co_await kept_requests(here, "")).empty());
        here.node.served.recorder().set_options({.per_second = 2, .slow = 100ms});
        co_await here.node.world.sleep_for(1s);
        for (int i = 0; i < 100; ++i) {
            co_await here.say("WITH eventual GET Mustermann");
            co_await here.node.world.sleep_for(30ms);
        }
        const auto samples = co_await kept_requests(here, "kept=sampled");
        EXPECT_TRUE(samples.size() == 3 || samples.size() == 4) << samples.size();

        EXPECT_EQ(co_await here.say("SET Mustermann Mustermann"), "OK");
        EXPECT_SAYS(co_await here.say("EXPLAIN EVAL error(KEYS[1]) 1 Mustermann"), "Mustermann");
        const std::string far =
            (co_await ask_http(here.node.world, 1, {.target = "/v1/requests?kept=slow"}, 5s)).body;
        EXPECT_SAYS(far, R"("command":"SET","keyspace":"default","region":"asia-pac")");
        EXPECT_SAYS(far, "the client got an error");
        EXPECT_FALSE(far.contains("Mustermann")) << far;
        EXPECT_SAYS(co_await here.get("/v1/requests?limit=201"), "from 1 to 200");
    });
    globe.play();
}

TEST(Explain, OverHttpTheAnswerGetsTheWaterfall) {
    Globe globe(1);
    globe.tell(2, [](Globetrotter& here) -> Task<void> {
        const auto asked = [&](std::string method, std::string target,
                               std::string body = {}) -> Task<wire::Json> {
            admin::HttpQuestion question{.method = method, .target = target, .body = body};
            const auto said = co_await ask_http(here.node.world, 2, question, 5s);
            wire::Json json = wire::parse_json(said.body).value_or(wire::Json());
            Waterfall waterfall;
            EXPECT_TRUE(json.find("explanation") != nullptr &&
                        admin::read_json(*json.find("explanation"), waterfall))
                << said.body;
            EXPECT_SAYS(layers_of(waterfall), "partition") << target;
            co_return json;
        };
        co_await asked("PUT", "/v1/kv/default/a?explain=true", "{}");
        co_await asked("GET", "/v1/kv/default/a?explain=true");
        co_await asked("DELETE", "/v1/kv/default/a?explain=true");
        EXPECT_SAYS((co_await asked("GET", "/v1/kv/default/a?explain=true")).line(), "no-such-key");
        co_await asked("POST", "/write?explain=true", R"({"key":"a","value":"41"})");
        EXPECT_SAYS((co_await asked("GET", "/read/a?explain=true&level=strong")).line(),
                    R"("value":"41")");
        const wire::Json counted = co_await asked("POST", "/v1/commands/default?explain=true",
                                                  R"({"command":["INCR","a"]})");
        EXPECT_SAYS(counted.line(), R"({"result":42,)");
        EXPECT_SAYS(co_await here.get("/read/a?explain=yes"), "true or false");
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
