// Tests a proxy in front of fake servers, which answer with their name and the request.
#include "gateway/region_proxy.h"

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "sim/one_node.h"
#include "wire/http/http_message.h"
#include "wire/http/http_writer.h"
#include "world/scope.h"

namespace distkv::gateway {
namespace {

constexpr const char* kProxy = "node-1:8009";

struct Behind {
    std::string region;
    ProxiedNode node;
    bool answers = true;  // If false, it hangs up after the request.
    bool hangs = false;   // It takes requests, and does nothing more.
    bool is_ready = true;
    std::size_t answer_bytes_max = SIZE_MAX;  // It dies after so many.
    std::size_t padding = 0;                  // Bytes that it adds to each answer.
    int asked = 0;                            // Health checks do not count.
};

ProxiedNode at(const char* region, int port) {
    return {
        .region = region, .at = *geo::locate(region), .endpoint = "node-1:" + std::to_string(port)};
}

Task<void> serve_one(World& world, Behind& behind, std::unique_ptr<world::Stream> stream) {
    wire::HttpRequestDecoder decoder;
    wire::HttpRequest request;
    using Found = wire::HttpRequestDecoder::Found;
    for (Found found{}; (found = decoder.find(request)) != Found::kRequest;) {
        if (found == Found::kHead) {
            continue;  // Its body may be here already.
        }
        const auto bytes = co_await stream->read(1000);
        if (!bytes || bytes->empty()) {
            co_return;
        }
        decoder.feed(*bytes);
    }
    if (behind.hangs) {
        co_await world.sleep_for(1min);
        co_return;
    }
    if (request.target == "/health") {
        Bytes out;
        wire::append_http_answer(out, {.status = behind.is_ready ? 200 : 503});
        static_cast<void>(co_await stream->write(std::move(out)));
        static_cast<void>(co_await stream->read(1));
        co_return;
    }
    EXPECT_EQ(wire::find_field(request.fields, "Host"), "shop.example:80");
    EXPECT_EQ(wire::find_field(request.fields, "Authorization"), "Bearer abc");
    EXPECT_EQ(wire::find_field(request.fields, "X-Region"), behind.region) << "whoever it is for";
    ++behind.asked;
    if (!behind.answers) {
        co_return;
    }
    const std::string body = behind.region + ": " + std::string(request.method) + " " +
                             std::string(request.target) + " " + std::string(request.body) +
                             std::string(behind.padding, 'x');
    const wire::HttpField version{"ETag",
                                  wire::find_field(request.fields, "If-Match").value_or("")};
    Bytes out;
    wire::append_http_answer(out, {.status = 201, .fields = {&version, 1}, .body = body});
    static_cast<void>(co_await stream->write(out.substr(0, behind.answer_bytes_max)));
    static_cast<void>(co_await stream->finish());
    static_cast<void>(co_await stream->read(1));
}

Task<void> serve(World& world, Behind& behind) {
    auto listener = co_await world.streams().listen(behind.node.endpoint);
    EXPECT_TRUE(listener.has_value());
    world::Scope served(world.scheduler());
    while (auto stream = co_await (*listener)->accept()) {
        served.spawn("one", serve_one(world, behind, *std::move(stream)));
    }
}

class TestClient {
public:
    explicit TestClient(World& world) : world_(world) {}

    Task<std::string> ask(std::string method, std::string region = "") {
        admin::HttpQuestion question{
            .endpoint = kProxy, .method = std::move(method), .target = "/a", .body = "x"};
        question.fields.push_back({"If-Match", "\"7\""});
        question.fields.push_back({"Authorization", "Bearer abc"});
        question.host = "shop.example:80";
        if (!region.empty()) {
            question.fields.push_back({"X-Region", std::move(region)});
        }
        const auto said = co_await admin::http_call(world_, std::move(question),
                                                    time::Budget::starting(world_.mono_now(), 10s));
        if (!said) {
            co_return said.error().detail;
        }
        if (said->status == 201) {
            EXPECT_EQ(said->fields.front().value, "\"7\"") << "fields travel both ways";
        }
        co_return said->status == 201                      ? said->body
        : said->is_problem(http::Problem::kUnknownOutcome) ? "unknown: " + said->problem()
                                                           : said->problem();
    }

private:
    World& world_;
};

TEST(RegionProxy, TheNearestThatLivesServes) {
    const bool ended = sim::run_on_one_node([](World& world) -> Task<void> {
        Behind us{.region = "us-east", .node = at("us-east", 8010)};
        Behind asia{.region = "asia-pac", .node = at("asia-pac", 8012)};
        world::Scope scope(world.scheduler());
        scope.spawn("us", serve(world, us));
        scope.spawn("asia", serve(world, asia));
        RegionProxy proxy(world, {.endpoint = kProxy}, {us.node, at("eu-west", 8011), asia.node},
                          {});
        EXPECT_TRUE((co_await proxy.start()).has_value());
        TestClient client(world);
        EXPECT_EQ(co_await client.ask("PUT"), "us-east: PUT /a x");
        EXPECT_EQ(co_await client.ask("PUT", "ap-tokyo"), "asia-pac: PUT /a x");
        EXPECT_EQ(co_await client.ask("PUT", "sydney"), "asia-pac: PUT /a x");
        EXPECT_EQ(co_await client.ask("PUT", "EU-WEST"), "us-east: PUT /a x") << "it is dead";
        EXPECT_TRUE((co_await client.ask("PUT", "us-est")).contains("did you mean 'us-east'?"));

        asia.answers = false;
        EXPECT_EQ(co_await client.ask("GET", "asia-pac"), "us-east: GET /a x");
        const int asked = us.asked;
        EXPECT_TRUE((co_await client.ask("PUT", "asia-pac")).starts_with("unknown: "));
        EXPECT_EQ(us.asked, asked) << "what may have happened is not done again";

        asia.answers = true;
        asia.answer_bytes_max = 20;
        EXPECT_TRUE((co_await client.ask("PUT", "asia-pac")).starts_with("unknown: "));
        EXPECT_EQ(us.asked, asked) << "nor after half an answer";
        co_await proxy.stop();
    });
    EXPECT_TRUE(ended);
}

TEST(RegionProxy, WatchedNodesThatAreNotReadyAreAskedLast) {
    const bool ended = sim::run_on_one_node([](World& world) -> Task<void> {
        Behind us{.region = "us-east", .node = at("us-east", 8010)};
        Behind own{.region = "mine", .node = {"mine", {50, 8}, "node-1:8011"}};
        RegionProxy proxy(world, {.endpoint = kProxy}, {us.node, own.node}, {});
        world::Scope scope(world.scheduler());
        scope.spawn("watch", proxy.watch());
        EXPECT_TRUE((co_await proxy.start()).has_value());
        TestClient client(world);
        EXPECT_TRUE((co_await client.ask("PUT")).contains("cannot be reached"));

        scope.spawn("us", serve(world, us));
        scope.spawn("own", serve(world, own));
        co_await world.sleep_for(3s);
        EXPECT_EQ(co_await client.ask("PUT"), "us-east: PUT /a x");
        EXPECT_EQ(co_await client.ask("PUT", "MINE"), "mine: PUT /a x");

        us.hangs = true;
        co_await world.sleep_for(3s);
        EXPECT_EQ(co_await client.ask("PUT", "us-east"), "mine: PUT /a x");
        us.hangs = us.is_ready = false;
        co_await world.sleep_for(3s);
        EXPECT_EQ(co_await client.ask("PUT", "us-east"), "mine: PUT /a x");
        own.is_ready = false;
        co_await world.sleep_for(3s);
        EXPECT_EQ(co_await client.ask("PUT", "us-east"), "us-east: PUT /a x") << "none is better";
        co_await proxy.stop();
    });
    EXPECT_TRUE(ended);
}

TEST(RegionProxy, EndsALoop) {
    const bool ended = sim::run_on_one_node([](World& world) -> Task<void> {
        RegionProxy proxy(world, {.endpoint = kProxy}, {at("us-east", 8009)}, {});
        EXPECT_TRUE((co_await proxy.start()).has_value());
        TestClient client(world);
        EXPECT_TRUE((co_await client.ask("PUT")).contains("in a loop"));
        co_await proxy.stop();
    });
    EXPECT_TRUE(ended);
}

TEST(RegionProxy, UnfinishedBodiesShareABudget) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        RegionProxy proxy(world, {.endpoint = kProxy}, {}, {});
        EXPECT_TRUE((co_await proxy.start()).has_value());
        const std::string head = "PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 16000001\r\n\r\n";
        std::vector<std::unique_ptr<world::Stream>> strangers;
        for (int i = 0; i < 9; ++i) {
            strangers.push_back(*co_await world.streams().connect(kProxy));
            static_cast<void>(
                co_await strangers.back()->write(head + std::string(16'000'000, 'x')));
        }
        EXPECT_TRUE((co_await TestClient(world).ask("PUT")).contains("no nodes"));
        for (const auto& [i, answer] : {std::pair(8, "overloaded"), {7, "no nodes"}}) {
            static_cast<void>(co_await strangers[i]->write("x"));
            std::string said;
            while (!said.contains('}')) {
                said += (co_await strangers[i]->read(1000)).value_or("}");
            }
            EXPECT_TRUE(said.contains(answer)) << said;
        }
        co_await proxy.stop();
    }));
}

TEST(RegionProxy, UnreadAnswersShareThatBudget) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        Behind us{.region = "us-east", .node = at("us-east", 8010), .padding = 16'000'000};
        world::Scope scope(world.scheduler());
        scope.spawn("us", serve(world, us));
        RegionProxy proxy(world, {.endpoint = kProxy}, {us.node}, {});
        EXPECT_TRUE((co_await proxy.start()).has_value());
        std::vector<std::unique_ptr<world::Stream>> strangers;
        for (int i = 0; i < 8; ++i) {
            strangers.push_back(*co_await world.streams().connect(kProxy));
            static_cast<void>(co_await strangers.back()->write(
                "GET /a HTTP/1.1\r\nHost: shop.example:80\r\nAuthorization: Bearer abc\r\n\r\n"));
            EXPECT_TRUE(co_await strangers.back()->read(1));
        }
        TestClient client(world);
        EXPECT_TRUE((co_await client.ask("GET")).contains("overloaded"));
        EXPECT_TRUE((co_await client.ask("PUT")).starts_with("us-east: PUT"));
        strangers.clear();
        co_await proxy.stop();
    }));
}

}  // namespace
}  // namespace distkv::gateway
