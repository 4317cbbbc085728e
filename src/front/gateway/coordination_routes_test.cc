// Tests the translation of each call on a simulated node. The commands have their own tests.

#include "node/clients/http_client_test.h"

namespace distkv::gateway {
namespace {

using node::test::HttpClient;

std::string refusal_as(int status, const std::string& kind) {
    return std::to_string(status) + R"( {"type":"/v1/problems/)" + kind + '"';
}

TEST(CoordinationRoutes, ALockIsTakenRenewedAndReleased) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string lock = " /v1/locks/default/a%2Fb";
        co_await client.expect({{"GET" + lock, "", refusal_as(404, "no-such-name")},
                                {"POST" + lock, R"({"holder":"me","ttl_ms":9000})", "200 "}});
        const std::string token = R"("token":")" + client.member("token") + '"';
        co_await client.expect({
            {"POST" + lock, R"({"ttl_ms":9000})", refusal_as(409, "lock-held")},
            {"GET" + lock, "", R"(200 {"name":"a/b",)" + token + R"(,"holder":"me")"},
            {"GET /v1/locks/db1/a%2Fb", "", "404 "},
            {"POST" + lock + "/renew", R"({"ttl_ms":1,"token":"1"})", refusal_as(409, "fenced")},
            {"POST" + lock + "/renew", R"({"ttl_ms":9000,)" + token + "}", "200 {" + token + "}"},
            {"POST" + lock + "/release", "{" + token + "}", "204 "},
            {"POST" + lock + "/release", "{" + token + "}", refusal_as(409, "fenced")},
        });
    });
}

TEST(CoordinationRoutes, AWrongBodyIsNamedAndRunsNothing) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string lock = "POST /v1/locks/default/a";
        const std::string saga = "PUT /v1/sagas/default/a";
        co_await client.expect({
            {lock, "", "400 "},
            {lock, "[]", "must be a JSON object"},
            {lock, "{}", "the body needs ttl_ms"},
            {lock, R"({"ttl_ms":1.5})", "ttl_ms must be an integer"},
            {lock, R"({"ttl_ms":9000,"holdr":""})", "did you mean 'holder'?"},
            {lock, R"({"ttl_ms":9000,"name":"b"})", "unknown member 'name'"},
            {lock, R"({"ttl_ms":9000,"holder":[]})", "holder must be a string"},
            {"GET /v1/locks/default?count=many", "", "count must be an integer"},
            {saga, R"({"steps":[]})", "steps must be a list"},
            {saga, R"({"steps":[["INCR","a"]]})", "steps must be a list"},
            {saga, R"({"steps":[{"command":["INCR","a"],"undo":1}]})", "steps[0].undo must be"},
            {"GET /v1/locks/default", "", R"(200 {"items":[],"next":null})"},
            {"GET /v1/sagas/default", "", R"(200 {"items":[],"next":null})"},
        });
    });
}

TEST(CoordinationRoutes, EachErrorOfAReservationHasItsKind) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        HttpClient once{.world = world, .fields = {{"Idempotency-Key", "delivery"}}};
        const std::string stock = " /v1/reservations/default/seats";
        co_await once.expect({{"POST" + stock, R"({"add":5})", R"(200 {"free":5})"},
                              {"POST" + stock, R"({"add":5})", R"(200 {"free":5})"},
                              {"GET /v1/idempotency/default/delivery", "", R"("repeats":1)"}});
        co_await client.expect({
            {"PUT" + stock + "/ids/a", R"({"units":2})", R"(200 {"free":3})"},
            {"PUT" + stock + "/ids/a", R"({"units":1})", refusal_as(422, "mismatch")},
            {"PUT" + stock + "/ids/b", R"({"units":4})", refusal_as(409, "sold-out")},
            {"PUT" + stock + "/ids/b", R"({"units":1,"ttl":1})", R"(200 {"free":2})"},
            {"POST" + stock + "/ids/a/commit", "", "204 "},
            {"POST" + stock + "/ids/a/cancel", "", refusal_as(409, "conflict")},
            {"POST" + stock + "/ids/c/cancel", "", refusal_as(404, "no-such-name")},
        });
        co_await world.sleep_for(std::chrono::seconds(2));
        co_await client.expect({
            {"POST" + stock + "/ids/b/commit", "", refusal_as(409, "expired")},
            {"POST" + stock, R"({"add":-3})", R"(200 {"free":0})"},
            {"GET" + stock, "", R"("total":2,"free":0,"held":0,"sold":2)"},
            {"GET" + stock + "/ids/a", "", R"("state":"committed")"},
            {"GET" + stock + "/audit", "", R"("ok":true)"},
            {"GET" + stock + "/failures?count=1", "",
             R"({"failures":[{"id":"b","error":"EXPIRED")"},
        });
    });
}

TEST(CoordinationRoutes, ASagaGetsItsStepsAndCompensations) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string first = R"({"steps":[{"undo":["INCRBY","a",10],"command":["INCR","a"]})";
        co_await client.expect({
            {"PUT /v1/sagas/default/1", first + "]}", R"("state":"done")"},
            {"PUT /v1/sagas/default/2", first + R"(,{"command":["LPOP","a"]}]})", "compensated"},
            {"PUT /v1/sagas/default/2", first + "]}", refusal_as(422, "mismatch")},
            {"GET /v1/sagas/default/2", "", "WRONGTYPE"},
            {"GET /v1/kv/default/a", "", "200 12"},
        });
    });
}

TEST(CoordinationRoutes, IfMatchIsTheVersionOfAnEventStream) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        const std::string append = "POST /v1/streams/default/s";
        const auto event = [](const std::string& id) {
            return R"({"events":[{"id":")" + id + R"(","type":"t","data":5}]})";
        };
        HttpClient first{.world = world, .fields = {{"If-Match", R"("0")"}}};
        co_await first.expect({{append, event("a"), R"(200 {"version":1})"},
                               {append, event("a"), R"(200 {"version":1})"},
                               {append, event("b"), refusal_as(412, "condition-failed")}});
        for (const char* wrong : {"1", "*", R"(W/"1")", R"("1", "2")"}) {
            HttpClient client{.world = world, .fields = {{"If-Match", wrong}}};
            co_await client.expect({{append, event("b"), "must be one version in quotes"}});
        }
        HttpClient client{world};
        co_await client.expect({
            {append, R"({"events":[{"id":"b"}]})", "events must be a list"},
            {append, event("b"), R"(200 {"version":2})"},
            {"GET /v1/streams/default/s?from=2", "",
             R"(200 {"events":[{"version":2,"id":"b","type":"t","data":"5","time":)"},
            {"GET /v1/streams/default/s/state/sum", "", "there is no reducer 'sum'"},
        });
    });
}

TEST(CoordinationRoutes, AListHasPages) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        for (int i = 0; i < 30; ++i) {
            co_await client.expect(
                {{"POST /v1/ids/default/s" + std::to_string(i), "", R"(200 {"number":1})"}});
        }
        std::set<std::string> names;
        std::size_t pages = 0;
        for (std::string after = "0"; !after.empty(); after = client.member("next"), ++pages) {
            co_await client.ask("GET /v1/ids/default?match=s1*&count=3&after=" + after);
            const wire::Json page = wire::parse_json(client.last).value();
            CHECK(page.find("items") != nullptr, client.last);
            for (const wire::Json& item : *page.find("items")->items()) {
                names.insert(*item.find("name")->text());
            }
        }
        EXPECT_EQ(names.size(), 11U);
        EXPECT_GT(pages, 4U);
    });
}

}  // namespace
}  // namespace distkv::gateway
