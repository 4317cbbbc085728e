#include "http/server.h"

#include <gtest/gtest.h>

#include "http/conversation_test.h"
#include "http/problem.h"
#include "http/schemas.h"
#include "sim/one_node.h"

namespace distkv::http {

namespace {

TEST(HttpServer, ListsWhatCanBeAsked) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        const std::string people = co_await client.ask("GET /");
        EXPECT_TRUE(people.contains("\nPUT     /v1/kv/{keyspace}/{key}             Writes a key; "))
            << people;
        const std::string programs = co_await client.ask("GET /v1");
        EXPECT_TRUE(programs.contains(R"({"method":"GET","path":"/health","what":"Reports )"))
            << programs;
    });
}

TEST(HttpServer, SaysWhetherTheNodeIsReady) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        EXPECT_EQ(co_await client.ask("GET /health"),
                  "200 OK\nContent-Type: application/json\n\n"
                  R"({"status":"ready","node":1,"version":"test","members":3,"up_seconds":0})"
                  "\n");
        stage.warning = "its clock is off";
        const std::string warned = co_await client.ask("GET /health");
        EXPECT_TRUE(warned.starts_with("200 ")) << warned;
        EXPECT_TRUE(warned.contains(R"("warning":"its clock is off"})")) << warned;
        stage.waits_for = "the directory has no leader";
        const std::string text = co_await client.ask("GET /health");
        EXPECT_TRUE(text.starts_with("503 ")) << text;
        EXPECT_TRUE(text.contains(stage.waits_for)) << text;
    });
}

TEST(HttpServer, CountsWhatItDoes) {
    play_http([](HttpStage& stage) -> Task<void> {
        stage.cluster.round = 30ms;
        HttpClient client = co_await stage.connect();
        static_cast<void>(co_await client.ask("PUT /v1/kv/default/a", "", "1"));
        static_cast<void>(co_await client.ask("GET /v1/kv/default/a"));
        static_cast<void>(co_await client.ask("GET /v1/kv/default/b"));
        const std::string text = co_await client.ask("GET /metrics");
        for (const char* line : {
                 "\nContent-Type: text/plain; version=0.0.4; charset=utf-8\n",
                 "\n# TYPE distkv_clients gauge\n",
                 "\ndistkv_clients{protocol=\"http\"} 1\n",
                 "\ndistkv_clients{protocol=\"resp\"} 0\n",
                 "\ndistkv_requests_total{protocol=\"http\"} 4\n",
                 "\ndistkv_request_errors_total{protocol=\"http\"} 1\n",
                 "\ndistkv_http_answers_total{status=\"201\"} 1\n",
                 "\ndistkv_http_answers_total{status=\"404\"} 1\n",
                 "\ndistkv_request_seconds_count{protocol=\"http\",kind=\"read\"} 2\n",
                 "\ndistkv_request_seconds_sum{protocol=\"http\",kind=\"write\"} 0.03\n",
                 "kind=\"write\",le=\"0.029360128\"} 0\n",
                 "kind=\"write\",le=\"0.033554432\"} 1\n",
             }) {
            EXPECT_TRUE(text.contains(line)) << line << text;
        }
    });
}

// Adds routes and metrics from outside the module, as a node's assembly does.
TEST(HttpServer, AnswersWhatOthersAdd) {
    const auto program = [](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        service::Service service(world, cluster);
        HttpServer server(
            service, {.endpoint = "node-1:8009"},
            {.add_metrics = [](metrics::MetricsText& text) -> Task<void> {
                text.family("distkv_nodes", metrics::Kind::kGauge, "Nodes of the cluster.");
                text.sample({}, 3);
                co_return;
            }},
            {HttpRoute({"greet", "POST", "/v1/cluster/{name}", Permission::kClusterAdmin, "Greets.",
                        "", 5},
                       {.body = media("text/plain")}, {{200}},
                       [](const HttpTurn& turn) -> Task<HttpReply> {
                           co_return http_text(turn.target.segments[2] + " hears " +
                                               Bytes(turn.request.body));
                       })});
        EXPECT_TRUE((co_await server.start()).has_value());
        auto stream = co_await world.streams().connect("node-1:8009");
        HttpClient client(*std::move(stream));
        EXPECT_EQ(co_await client.ask("POST /v1/cluster/bob", "", "hello"),
                  "200 OK\nContent-Type: text/plain; charset=utf-8\n\nbob hears hello\n");
        EXPECT_TRUE((co_await client.ask("GET /metrics")).contains("\ndistkv_nodes 3\n"));
        EXPECT_TRUE((co_await client.ask("GET /")).contains("\nPOST    /v1/cluster/{name} "));
        co_await client.send(
            "POST /v1/cluster/bob HTTP/1.1\r\nHost: h\r\n"
            "Transfer-Encoding: chunked\r\n\r\n6\r\nhello!\r\n0\r\n\r\n");
        EXPECT_EQ(co_await client.status(), 413);
        EXPECT_EQ(co_await client.rest(), "");
        client = HttpClient((co_await world.streams().connect("node-1:8009")).value());
        EXPECT_TRUE((co_await client.ask("POST /v1/cluster/bob", "", "hello!")).starts_with("413"));
        EXPECT_EQ(co_await client.rest(), "");
        co_await server.stop();
    };
    EXPECT_TRUE(sim::run_on_one_node(program)) << "the story has no end";
}

TEST(HttpServer, ConnectionsAreBounded) {
    play_http(
        [](HttpStage& stage) -> Task<void> {
            HttpClient one = co_await stage.connect();
            HttpClient two = co_await stage.connect();
            static_cast<void>(co_await one.ask("GET /"));
            static_cast<void>(co_await two.ask("GET /"));
            HttpClient three = co_await stage.connect();
            const Bytes told = co_await three.rest();
            EXPECT_TRUE(told.starts_with("HTTP/1.1 503 ")) << told;
            EXPECT_TRUE(told.contains("\r\nRetry-After: 1\r\n")) << told;
            EXPECT_TRUE(told.contains("/v1/problems/too-many-clients")) << told;
            two.hang_up();
            co_await stage.world.sleep_for(1s);
            HttpClient four = co_await stage.connect();
            EXPECT_TRUE((co_await four.ask("GET /")).starts_with("200 "));
            EXPECT_EQ(stage.service.http_counters().connections_refused, 1U);
        },
        {.connections_max = 2});
}

// An answer in progress says that it is the last. The server waits for a half-received request.
TEST(HttpServer, WhatIsUnderWayIsAnsweredWhenItStops) {
    play_http([](HttpStage& stage) -> Task<void> {
        stage.cluster.round = 2s;
        const std::string head =
            "PUT /v1/kv/default/a HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\n";
        HttpClient idle = co_await stage.connect();
        HttpClient busy = co_await stage.connect();
        HttpClient slow = co_await stage.connect();
        static_cast<void>(co_await idle.ask("GET /"));
        co_await busy.send(head + "value");
        co_await slow.send(head + "val");
        co_await stage.world.sleep_for(1s);
        world::Scope scope(stage.world.scheduler());
        scope.spawn("stop", stage.server.stop());
        EXPECT_EQ(co_await idle.rest(), "");
        co_await slow.send("ue");
        for (HttpClient* each : {&busy, &slow}) {
            const Bytes all = co_await each->rest();
            EXPECT_TRUE(all.starts_with("HTTP/1.1 20")) << all;
            EXPECT_TRUE(all.contains("\r\nConnection: close\r\n")) << all;
            each->hang_up();
        }
        co_await scope.join();
        EXPECT_FALSE((co_await stage.world.streams().connect("node-1:8009")).has_value());
    });
}

TEST(HttpServer, DoesNotWaitForEverWhenItStops) {
    play_http(
        [](HttpStage& stage) -> Task<void> {
            HttpClient client = co_await stage.connect();
            co_await client.send("GET / HTTP/1.1\r\n");
            co_await stage.world.sleep_for(1s);
            const auto begin = stage.world.mono_now();
            co_await stage.server.stop();
            EXPECT_LT(stage.world.mono_now() - begin, 4s);
            EXPECT_EQ(co_await client.rest(), "");
        },
        {.shutdown_grace = 3s});
}

// ---- the table of routes

TEST(HttpRoutes, NameTheNearestPaths) {
    const auto nothing = [](const HttpTurn&) -> Task<HttpReply> { co_return HttpReply(); };
    const auto get_of = [&](ByteView path) {
        return HttpRoute({.method = "GET", .path = path}, {}, {}, nothing);
    };
    const HttpRoutes routes(
        {get_of("/health"), get_of("/metrics"), get_of("/v1/kv/{keyspace}/{key}")});
    const std::vector<std::pair<std::string, std::string>> table = {
        {"/healthz", "/health"},
        {"/metric", "/metrics"},
        {"/v1/health", "/health"},
        {"/v2", "/v1"},
        {"/v1/", "/v1"},
        {"/v1/kv/default", "/v1/kv/{keyspace}/{key}"},
        {"/v1/kv/default/a/b", "/v1/kv/{keyspace}/{key}"},
        {"/kv/default/a", "/v1/kv/{keyspace}/{key}"},
        {"/v1/keys/default/a", "/v1/kv/{keyspace}/{key}"},
        {"/" + std::string(10'000, 'x'), "/"},
    };
    for (const auto& [asked, nearest] : table) {
        const auto found = routes.find("GET", wire::parse_http_target(asked).value());
        ASSERT_FALSE(found.has_value()) << asked;
        EXPECT_TRUE(found.error().body.contains("nearest: " + nearest + ". "))
            << found.error().body;
    }
}

TEST(HttpProblems, EveryErrorOfADecoderIsOfAKind) {
    for (const int status : {400, 413, 414, 417, 431, 501, 505}) {
        EXPECT_EQ(http_problem(wire::HttpError{.status = status, .what = "x"}).status, status);
    }
}

TEST(HttpDate, IsWrittenAsTheStandardHasIt) {
    using std::chrono::seconds;
    const std::vector<std::pair<std::int64_t, std::string>> table = {
        {784'111'777, "Sun, 06 Nov 1994 08:49:37 GMT"},
        {0, "Thu, 01 Jan 1970 00:00:00 GMT"},
        {-1, "Wed, 31 Dec 1969 23:59:59 GMT"},
        {1'709'210'096, "Thu, 29 Feb 2024 12:34:56 GMT"},
        {4'102'444'799, "Thu, 31 Dec 2099 23:59:59 GMT"},
    };
    for (const auto& [since_1970, text] : table) {
        EXPECT_EQ(http_date(WallTime(seconds(since_1970))), text);
        EXPECT_EQ(http_date(WallTime(seconds(since_1970)) + Duration(999'999'999)), text);
    }
}

}  // namespace

}  // namespace distkv::http
