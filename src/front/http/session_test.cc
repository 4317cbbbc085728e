#include "http/session.h"

#include <gtest/gtest.h>

#include "http/conversation_test.h"

namespace distkv::http {
namespace {

std::string host_line() {
    return " HTTP/1.1\r\nHost: node-1:8009\r\n";
}

std::string put(const std::string& key, const std::string& value, const std::string& fields = "") {
    return "PUT /v1/kv/default/" + key + host_line() + fields +
           "Content-Length: " + std::to_string(value.size()) + "\r\n\r\n" + value;
}
std::string get(const std::string& key) {
    return "GET /v1/kv/default/" + key + host_line() + "\r\n";
}

TEST(HttpSession, APipelineIsAnsweredInOrder) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        std::string pipeline;
        for (int i = 0; i < 200; ++i) {
            pipeline += put("a", std::to_string(i)) + get("a") + get("none");
        }
        co_await client.send(pipeline);
        for (int i = 0; i < 200; ++i) {
            EXPECT_EQ(co_await client.status(), i == 0 ? 201 : 204);
            EXPECT_TRUE((co_await client.answer()).ends_with("\n\n" + std::to_string(i) + "\n"));
            EXPECT_EQ(co_await client.status(), 404);
        }
    });
}

TEST(HttpSession, AClientSaysHowLongItWaits) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        co_await client.send(put("a", "1", "X-DistKV-Timeout: 1.5s\r\n"));
        EXPECT_EQ(co_await client.status(), 201);
        for (const std::string wrong : {"soon", "0ms", "-1s", "31s"}) {
            co_await client.send("GET /v1/kv/default/a" + host_line() +
                                 "X-DistKV-Timeout: " + wrong + "\r\n\r\n");
            const std::string answer = co_await client.answer();
            EXPECT_TRUE(answer.starts_with("400") && answer.contains("at most 30s")) << answer;
        }
    });
}

TEST(HttpSession, BytesMayComeInPieces) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        for (const char each : put("a", "1") + get("a")) {
            co_await client.send(Bytes(1, each));
            co_await stage.world.sleep_for(1ms);
        }
        EXPECT_EQ(co_await client.status(), 201);
        EXPECT_EQ(co_await client.status(), 200);
    });
}

TEST(HttpSession, TheConnectionEndsWhenTheClientWantsIt) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        co_await client.send("GET /health" + host_line() + "Connection: close\r\n\r\n" + get("a"));
        const Bytes all = co_await client.rest();
        EXPECT_TRUE(all.contains("\r\nConnection: close\r\n")) << all;
        EXPECT_FALSE(all.contains("404")) << "what follows is not answered";
        HttpClient old = co_await stage.connect();
        co_await old.send("GET /health HTTP/1.0\r\n\r\n");
        EXPECT_TRUE((co_await old.rest()).ends_with("}\n"));
    });
}

// ---- bodies

TEST(HttpSession, ABodyIsAskedForWhenItsHeadIsGood) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        const std::string asks = "Expect: 100-continue\r\n";
        const std::string good = put("a", "value", asks);
        co_await client.send(get("a") + good.substr(0, good.size() - 5));
        EXPECT_EQ(co_await client.status(), 404) << "what came before is answered before";
        co_await stage.world.sleep_for(1s);
        EXPECT_EQ(stage.cluster.requests, 0U);
        co_await client.send("value");
        EXPECT_EQ(co_await client.status(), 201);

        const std::string bad = put("a?tll=5", "value", asks);
        co_await client.send(bad.substr(0, bad.size() - 5));
        const Bytes all = co_await client.rest();
        EXPECT_TRUE(all.starts_with("HTTP/1.1 400 ")) << all;
        EXPECT_TRUE(all.contains("\r\nConnection: close\r\n")) << all;
    });
}

TEST(HttpSession, TheLargestValueGoesBothWays) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        const std::string value(base::limits::kValueBytesMax, 'v');
        co_await client.send(put("a", value));
        EXPECT_EQ(co_await client.status(), 201);
        co_await client.send(get("a"));
        EXPECT_TRUE((co_await client.answer()).ends_with("\n\n" + value + "\n"));
    });
}

// The answer comes as soon as the head has arrived, and names the limit.
TEST(HttpSession, WhatIsTooLongIsRefusedBeforeItsBody) {
    using namespace base::limits;
    const std::string end = host_line() + "Content-Length: ";
    const std::vector<std::tuple<std::string, std::string, std::string>> table = {
        {"PUT /v1/kv/default/a" + end + std::to_string(kValueBytesMax + 1) + "\r\n\r\n",
         "HTTP/1.1 413 ", "16777216 bytes"},
        {"PUT /v1/kv/default/" + std::string(kKeyBytesMax + 1, 'k') + end + "5\r\n\r\n",
         "HTTP/1.1 414 ", "65536 bytes"},
        {"GET /" + std::string(kHttpStartLineBytesMax, 'k'), "HTTP/1.1 414 ", "212992 bytes"},
        {"GET /health" + end + "1\r\n\r\n", "HTTP/1.1 413 ", "takes no body"},
        {"GET /health" + host_line() + "Cookie: " + std::string(kHttpFieldBytesMax, 'c'),
         "HTTP/1.1 431 ", "32768 bytes"},
    };
    for (const auto& [sent, begin, limit] : table) {
        play_http([&](HttpStage& stage) -> Task<void> {
            HttpClient client = co_await stage.connect();
            co_await client.send(sent);
            const Bytes all = co_await client.rest();
            EXPECT_TRUE(all.starts_with(begin)) << all;
            EXPECT_TRUE(all.contains(limit)) << all;
            EXPECT_EQ(stage.cluster.requests, 0U);
        });
    }
}

TEST(HttpSession, TheLargestKeyFitsWhenEveryByteIsEncoded) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        std::string key;
        for (std::size_t i = 0; i < base::limits::kKeyBytesMax; ++i) {
            key += "%FF";
        }
        co_await client.send(put(key, "1") + get(key));
        EXPECT_EQ(co_await client.status(), 201);
        EXPECT_EQ(co_await client.status(), 200);
    });
}

TEST(HttpSession, WhoDoesNotSpeakHttpIsSentAway) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        co_await client.send(get("a") + "*1\r\n$4\r\nPING\r\n");
        EXPECT_EQ(co_await client.status(), 404);
        EXPECT_EQ(
            co_await client.answer(),
            "400 Bad Request\nContent-Type: application/problem+json\nConnection: close\n\n"
            R"({"type":"/v1/problems/malformed-request","title":"The request is )"
            R"(malformed","status":400,"detail":"The request line must be a method, a target )"
            "and a version.\"}\n");
        EXPECT_EQ(co_await client.rest(), "");
        EXPECT_EQ(stage.service.http_counters().protocol_errors, 1U);
    });
}

// A client that sends and does not read is blocked. It holds only a few answers' worth of memory.
TEST(HttpSession, WhoDoesNotReadIsNotListenedTo) {
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        co_await client.send(put("a", std::string(100'000, 'v')));
        EXPECT_EQ(co_await client.status(), 201);
        std::string pipeline;
        for (int i = 0; i < 2000; ++i) {
            pipeline += get("a");
        }
        world::Scope scope(stage.world.scheduler());
        scope.spawn("send", client.send(pipeline));
        co_await stage.world.sleep_for(10s);
        const std::uint64_t done = stage.service.http_counters().commands;
        EXPECT_LT(done, 1000U);
        co_await stage.world.sleep_for(10s);
        EXPECT_EQ(stage.service.http_counters().commands, done);
        for (int i = 0; i < 2000; ++i) {
            EXPECT_EQ(co_await client.status(), 200);
        }
    });
}

// ---- conditions, when others write

// Increments a number `times` times, each by a read and a conditional write.
Task<void> count_up(HttpStage& stage, int times) {
    HttpClient client = co_await stage.connect();
    while (times > 0) {
        const std::string text = co_await client.ask("GET /v1/kv/default/n");
        const std::size_t tag = text.find("ETag: ");
        const std::string etag = text.substr(tag, text.find('\n', tag) - tag);
        const int number = std::stoi(text.substr(text.find("\n\n") + 2));
        const std::string done =
            co_await client.ask("PUT /v1/kv/default/n", "If-Match" + etag.substr(4) + "\r\n",
                                std::to_string(number + 1));
        EXPECT_TRUE(done.starts_with("204 ") || done.starts_with("412 ")) << done;
        times -= done.starts_with("204 ") ? 1 : 0;
    }
}

int counted_by_three() {
    int counted = 0;
    play_http([&](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        EXPECT_TRUE((co_await client.ask("PUT /v1/kv/default/n", "", "0")).starts_with("201 "));
        world::Scope scope(stage.world.scheduler());
        for (int i = 0; i < 3; ++i) {
            scope.spawn("count", count_up(stage, 20));
        }
        co_await scope.join();
        const std::string text = co_await client.ask("GET /v1/kv/default/n");
        counted = std::stoi(text.substr(text.find("\n\n") + 2));
    });
    return counted;
}

TEST(HttpSession, NoUpdateIsLostWithIfMatch) {
    EXPECT_EQ(counted_by_three(), 60);
}

#if DISTKV_MUTANTS
TEST(HttpSession, ALostUpdateIsNoticed) {
    const base::PlantedBug bug("http_forgets_the_condition");
    EXPECT_LT(counted_by_three(), 60);
}

TEST(HttpSession, AForeignPageThatWritesIsNoticed) {
    const base::PlantedBug bug("http_trusts_any_page");
    play_http([](HttpStage& stage) -> Task<void> {
        HttpClient client = co_await stage.connect();
        EXPECT_TRUE((co_await client.ask("PUT /v1/kv/default/a", "Origin: https://example.com\r\n"))
                        .starts_with("201 "));
    });
}
#endif

TEST(Losses, ARequestGetsATokenToGoOnWith) {
    play_http([](HttpStage& stage) -> Task<void> {
        const auto token_in = [](const std::string& answer) {
            const std::string rest = answer.substr(answer.find("X-DistKV-Session"));
            return rest.substr(0, rest.find('\n')) + "\r\n";
        };
        HttpClient client = co_await stage.connect();
        const std::string before = co_await client.ask("PUT /v1/kv/default/a", "", "1");
        stage.cluster.lost = {.all = {{9, "default", {100}}}, .latest = 9, .keyspaces = 1};
        const std::string told = co_await client.ask("GET /read/a", token_in(before));
        EXPECT_TRUE(told.contains("lost-in-failover")) << told;
        const std::string later = co_await client.ask("PUT /v1/kv/default/a", "", "2");
        for (const std::string& answer : {told, later}) {
            const std::string read = co_await client.ask("GET /read/a", token_in(answer));
            EXPECT_TRUE(read.contains(R"("value":"2")")) << read;
        }
    });
}

TEST(HttpSession, UnfinishedHeadsShareABudget) {
    play_http([](HttpStage& stage) -> Task<void> {
        const std::string line = "GET /health?" + std::string(200'000, 'a');
        std::vector<HttpClient> strangers;
        for (int i = 0; i < 175; ++i) {
            strangers.push_back(co_await stage.connect());
            co_await strangers.back().send(line);
            co_await stage.world.sleep_for(10ms);
        }
        EXPECT_EQ(stage.service.users().overloads.value(), 8U);
        HttpClient user = co_await stage.connect();
        EXPECT_TRUE(
            (co_await user.ask("PUT /v1/kv/default/a", "", line + line)).starts_with("201"));
        EXPECT_TRUE((co_await user.ask(line)).contains("overloaded"));
        strangers.clear();
        co_await stage.world.sleep_for(1s);
        user = co_await stage.connect();
        EXPECT_FALSE((co_await user.ask(line)).contains("overloaded"));
    });
}

}  // namespace
}  // namespace distkv::http
