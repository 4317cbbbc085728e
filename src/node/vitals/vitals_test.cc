#include "admin/api/nodes.h"
#include "node/clients/http_client_test.h"

namespace distkv::node {
namespace {

TEST(Vitals, SamplesCountTheRequestsOfClientsAndReachBackAnHour) {
    const auto talk = [](World& world) -> Task<void> {
        test::HttpClient client{world};
        co_await world.sleep_for(70min);
        for (int i = 0; i < 50; ++i) {
            EXPECT_TRUE((co_await client.ask("PUT /v1/kv/default/key", "x")).starts_with("20"));
            EXPECT_TRUE((co_await client.ask("GET /v1/cluster/nodes")).starts_with("200"));
        }
        co_await world.sleep_for(30s);
        co_await client.ask("GET /v1/cluster/nodes/1/samples");
        const auto samples = admin::from_json<admin::SampleList>(client.last).value().samples;
        EXPECT_EQ(samples.back().at_s - samples.front().at_s, 3590U);
        double requests = 0;
        for (const admin::NodeSample& sample : samples) {
            requests += 10 * sample.requests_per_s;
            EXPECT_EQ(sample.p99_us.has_value(), sample.requests_per_s > 0);
            EXPECT_EQ(sample.errors_per_s, 0);
        }
        EXPECT_NEAR(requests, 50, 0.5);
        const std::string later = "?after_s=" + std::to_string(samples.back().at_s + 10);
        EXPECT_EQ(co_await client.ask("GET /v1/cluster/nodes/1/samples" + later),
                  "200 {\"samples\":[]}\n");
        EXPECT_TRUE((co_await client.ask("GET /v1/cluster/nodes/9/samples")).contains("no node 9"));
    };
    test::beside(test::founder(""), talk, 2h);
}

TEST(EventNotes, NameOnlyChangesThatHappenedAndNoSecret) {
    test::beside_a_node("", [](World& world) -> Task<void> {
        test::HttpClient client{world};
        const std::pair<const char*, const char*> requests[] = {
            {"POST /v1/commands/default",
             R"({"command":["ACL","SETUSER","ada","on",">hush","~hush*","~*","+@all"]})"},
            {"POST /v1/keyspaces", R"({"name":"shop"})"},
            {"PUT /v1/keyspaces/shop/history", R"({"history":"1h"})"},
            {"PUT /v1/keyspaces/shop/history", R"({"history":"1h"})"},    // It changes nothing.
            {"PUT /v1/keyspaces/shop/history", R"({"history":"soon"})"},  // It is refused.
            {"PUT /v1/keyspaces/shop/last-backup", R"({"until":1})"},
            {"POST /v1/commands/default", R"({"command":["ACL","SETUSER","bob","hush"]})"},
            {"POST /v1/commands/shop", R"({"command":["CONFIG","SET","maxmemory","1gb"]})"},
            {"POST /v1/commands/default", R"({"command":["ACL","DELUSER","ada"]})"}};
        for (const auto& [line, body] : requests) {
            co_await client.ask(line, body);
            client.login = "ada:hush";
        }
        client.login = "";
        co_await world.sleep_for(5s);
        co_await client.ask("GET /v1/cluster/events?kind=change");
        std::string said;
        const admin::EventList list = admin::from_json<admin::EventList>(client.last).value();
        for (const admin::EventInfo& event : list.events) {
            said += event.user + ": " + event.text + "\n";
        }
        EXPECT_EQ(said,
                  "ada: delete user: name=ada\n"
                  "ada: config set: keyspace=shop maxmemory=1gb\n"
                  "ada: set keyspace history: name=shop history=1h\n"
                  "ada: create keyspace: name=shop\n"
                  "default: set user: name=ada\n");
    });
}

}  // namespace
}  // namespace distkv::node
