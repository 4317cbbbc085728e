// Walks every route that a node declares, as several callers.

#include "access/users.h"
#include "admin/http_call.h"
#include "gateway/coordination_calls.h"
#include "node/running_node_test.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::admin {
namespace {

using wire::Json;
using Names = std::set<std::string>;

std::string basic(const std::string& pair) {
    return "Basic " + wire::to_base64(pair);
}

Task<HttpCallResult> ask_as(World& world, std::string authorization, std::string line,
                            std::string body = "", std::string host = "") {
    const std::size_t blank = line.find(' ');
    HttpQuestion question{.endpoint = node::test::kHttp,
                          .method = line.substr(0, blank),
                          .target = line.substr(blank + 1),
                          .body = std::move(body),
                          .host = std::move(host)};
    if (!authorization.empty()) {
        question.fields.push_back({"Authorization", std::move(authorization)});
    }
    const auto said =
        co_await http_call(world, question, time::Budget::starting(world.mono_now(), 20s));
    co_return said.value_or(HttpCallResult());
}

Task<void> set_user(World& world, std::string rules) {
    const auto stream = (co_await world.streams().connect(node::test::kResp)).value();
    EXPECT_TRUE(co_await stream->write("AUTH root\r\nACL SETUSER " + rules + "\r\nQUIT\r\n"));
    std::string said;
    while (said.size() < 15) {
        said += (co_await stream->read(1000)).value();
    }
    EXPECT_EQ(said, "+OK\r\n+OK\r\n+OK\r\n") << rules;
}

// Returns the routes that answer with another status. Every name in a path is "none".
Task<Names> not_refused(World& world, std::string authorization, int status) {
    const Json all = wire::parse_json((co_await ask_as(world, "", "GET /v1")).body).value();
    Names names;
    for (const Json& route : *all.find("routes")->items()) {
        const std::string name = *route.find("method")->text() + " " + *route.find("path")->text();
        std::string line = name;
        for (std::size_t at = 0; (at = line.find('{')) != std::string::npos;) {
            line.replace(at, line.find('}') + 1 - at, "none");
        }
        const std::string body = name == "POST /write" ? R"({"key":"none","value":""})" : "";
        if ((co_await ask_as(world, authorization, line, body)).status != status) {
            names.insert(name);
        }
    }
    co_return names;
}

// The routes for nodes check a secret of their own.
const Names kOpenRoutes{"GET /",
                        "GET /v1",
                        "GET /openapi.json",
                        "GET /health",
                        "GET /page/{file}",
                        "GET /v1/problems/{kind}",
                        "POST /v1/cluster/join",
                        "POST /v1/cluster/certify",
                        "POST /v1/cluster/meet"};

Names open_routes_and(Names more) {
    more.insert(kOpenRoutes.begin(), kOpenRoutes.end());
    return more;
}

void beside_a_locked_node(std::function<Task<void>(World&)> talk) {
    node::AssemblyOptions options = node::test::founder("secret");
    options.enrolment.founds->settings = {access::first_user("root", "salt"),
                                          {std::string(access::kKeySetting), "key"}};
    options.keeps_users = true;
    options.own_hosts = {"node-1"};
    node::test::beside(std::move(options), std::move(talk), 2h);
}

TEST(Rights, EveryRouteGivesEachCallerExactlyWhatItMay) {
    beside_a_locked_node([](World& world) -> Task<void> {
        EXPECT_EQ(co_await not_refused(world, "", 401), kOpenRoutes);
        EXPECT_EQ(co_await not_refused(world, basic("default:wrong"), 401), kOpenRoutes);
        EXPECT_EQ(co_await not_refused(world, "Bearer wrong", 401), kOpenRoutes);

        co_await set_user(world, "nobody on >pw keyspaces=other");
        EXPECT_EQ(co_await not_refused(world, basic("nobody:pw"), 403),
                  open_routes_and({"POST /v1/login", "POST /v1/logout"}));
        co_await set_user(world, "reader on >pw ~* +get");
        Names allowed = co_await not_refused(world, basic("reader:pw"), 403);
        // These run commands too, so their rights count only in a keyspace that exists.
        for (const gateway::CoordinationCall& call : gateway::coordination_calls()) {
            allowed.erase(std::string(call.method) + " " + std::string(call.path));
        }
        std::erase_if(allowed, [](const std::string& name) { return name.contains("/v1/txn/"); });
        EXPECT_EQ(allowed,
                  open_routes_and({"POST /v1/login", "POST /v1/logout", "GET /read/{key}",
                                   "GET /v1/kv/{keyspace}/{key}", "POST /v1/commands/{keyspace}"}));

        co_await set_user(world, "monitor on >pw +admin|monitor keyspaces=other");
        const auto monitors = co_await not_refused(world, basic("monitor:pw"), 403);
        for (const std::string& name : monitors) {
            const bool shows_keys = name.contains("key}") || name.ends_with("/keys") ||
                                    name.contains("orphans") || name.contains("transactions");
            EXPECT_TRUE(open_routes_and({"POST /v1/login", "POST /v1/logout"}).contains(name) ||
                        (name.starts_with("GET") && !shows_keys))
                << name;
        }
    });
}

TEST(Rights, ACallOfCoordinationNeedsTheRightToItsCommandAndItsName) {
    beside_a_locked_node([](World& world) -> Task<void> {
        co_await set_user(world, "reader on >pw ~* +get");
        co_await set_user(world, "other on >pw ~other +@all");
        for (const gateway::CoordinationCall& call : gateway::coordination_calls()) {
            std::string line = std::string(call.method) + " " + std::string(call.path);
            for (std::size_t at = 0; (at = line.find('{')) != std::string::npos;) {
                line.replace(at, line.find('}') + 1 - at, "default");
            }
            const std::string body(call.example);
            EXPECT_EQ((co_await ask_as(world, basic("reader:pw"), line, body)).status, 403) << line;
            const int without_keys = call.name == "awaitView" ? 422 : 200;  // There is no view.
            const int wanted =
                call.path.ends_with("{keyspace}") || call.name == "awaitView" ? without_keys : 403;
            EXPECT_EQ((co_await ask_as(world, basic("other:pw"), line, body)).status, wanted)
                << line;
        }
    });
}

TEST(Rights, ANodeJoinsALockedClusterOnlyWithAToken) {
    beside_a_locked_node([](World& world) -> Task<void> {
        const auto said = co_await node::ask_to_join(
            world, {node::test::kHttp}, {.incarnation = {.bytes = {2}}, .region = "here"},
            time::Budget::starting(world.mono_now(), 20s));
        EXPECT_TRUE(!said && said.error().detail.contains("cluster.token is missing"));
    });
}

TEST(Rights, AStrangersChunksEndAtTheLimitOfTheRoute) {
    beside_a_locked_node([](World& world) -> Task<void> {
        const auto stream = (co_await world.streams().connect(node::test::kHttp)).value();
        EXPECT_TRUE(
            co_await stream->write("POST /v1/cluster/join HTTP/1.1\r\nHost: "
                                   "a\r\nTransfer-Encoding: chunked\r\n\r\nf00000\r\n"));
        std::string said;
        for (std::string more = "?"; !more.empty() && !said.contains('\n'); said += more) {
            more = (co_await stream->read(1000)).value();  // The answer may come in pieces.
        }
        EXPECT_TRUE(said.starts_with("HTTP/1.1 413")) << said;
    });
}

TEST(Rights, AKeyspaceAdministratorHasOnlyItsKeyspaces) {
    beside_a_locked_node([](World& world) -> Task<void> {
        co_await set_user(world, "shop on >pw +admin|keyspace +@read +@write ~a* keyspaces=shop*");
        const std::tuple<const char*, const char*, int> cases[] = {
            {"POST /v1/keyspaces", R"({"name":"other"})", 403},
            {"POST /v1/keyspaces", R"({"name":"shop"})", 200},
            {"PUT /v1/keyspaces/default/level", R"({"level":"eventual"})", 403},
            {"PUT /v1/keyspaces/shop/level", R"({"level":"strong"})", 200},
            {"PUT /v1/kv/shop/a", "x", 201},
            {"PUT /v1/kv/shop/b", "x", 403},
            {"GET /v1/kv/shop/b?history=true", "", 403},
            {"POST /v1/commands/shop", R"({"command":["GET","a"]})", 200},
            {"POST /v1/commands/shop", R"({"command":["GET","b"]})", 403},
            {"POST /v1/commands/shop", R"({"command":["ACL","LIST"]})", 403},
            {"POST /v1/commands/shop", R"({"commands":[["SET","b",1]],"atomic":true})", 403},
            {"POST /v1/commands/default", R"({"command":["GET","a"]})", 403},
            {"GET /v1/orphans", "", 403},
            {"GET /v1/orphans?keyspace=shop", "", 200},
            {"GET /v1/transactions", "", 403},
            {"GET /v1/conflicts", "", 403},
            {"GET /v1/conflicts/report", "", 403},
            {"POST /v1/conflicts/restore", R"({"id":"0"})", 403},
            {"GET /v1/hot", "", 403},
            {"GET /v1/kv/default/a?explain=true", "", 403},
            {"GET /v1/transactions?keyspace=shop", "", 200},
            {"POST /v1/orphans/resolve", R"({"keyspace":"shop"})", 403},
            {"POST /v1/keyspaces/shop/rename", R"({"to":"other"})", 403},
            {"POST /v1/keyspaces/default/rename", R"({"to":"shop2"})", 403},
            {"DELETE /v1/keyspaces/default", "", 403}};
        for (const auto& [line, body, status] : cases) {
            const HttpCallResult said = co_await ask_as(world, basic("shop:pw"), line, body);
            EXPECT_EQ(said.status, status) << line << ": " << said.body;
        }
        EXPECT_EQ((co_await ask_as(world, basic(":root"), "PUT /v1/kv/shop/b", "x")).status, 201);
        EXPECT_EQ((co_await ask_as(world, basic("shop:pw"), "GET /v1/keyspaces/shop/keys")).body,
                  R"({"keys":[{"key":"a","type":"string"}],"next":null})"
                  "\n");
        const std::string audit = (co_await ask_as(world, basic(":root"), "GET /v1/audit")).body;
        EXPECT_TRUE(audit.contains(R"("what":"PUT /v1/keyspaces/shop/level")")) << audit;
    });
}

TEST(Rights, ATokenEndsWithItsHourOrItsPassword) {
    beside_a_locked_node([](World& world) -> Task<void> {
        const auto log_in = [&world]() -> Task<std::string> {
            const HttpCallResult said = co_await ask_as(world, basic("app:pw"), "POST /v1/login");
            co_return "Bearer " + *wire::parse_json(said.body).value().find("token")->text();
        };
        co_await set_user(world, "app on >pw ~* +get");
        const std::string first = co_await log_in();
        EXPECT_EQ((co_await ask_as(world, first, "GET /read/a")).status, 404);
        EXPECT_EQ((co_await ask_as(world, first, "GET /stats")).status, 403);
        EXPECT_EQ((co_await ask_as(world, first, "POST /v1/login")).status, 401);
        co_await world.sleep_for(61min);
        EXPECT_EQ((co_await ask_as(world, first, "GET /read/a")).status, 401);
        const std::string second = co_await log_in();
        co_await set_user(world, "app >new <pw");
        EXPECT_EQ((co_await ask_as(world, second, "GET /read/a")).status, 401);
    });
}

TEST(Rights, WithoutAPasswordANodeAnswersOnlyToItsOwnNames) {
    beside_a_locked_node([](World& world) -> Task<void> {
        EXPECT_EQ((co_await ask_as(world, basic(":root"), "GET /stats", "", "any.example")).status,
                  200);
        co_await set_user(world, "default nopass");
        const std::pair<const char*, int> hosts[] = {
            {"localhost:8009", 200}, {"127.0.0.1", 200},    {"[::1]:8009", 200},
            {"NODE-1:8009", 200},    {"evil.example", 403}, {"127.0.0.1.evil.example:8009", 403}};
        for (const auto& [host, status] : hosts) {
            EXPECT_EQ((co_await ask_as(world, "", "GET /stats", "", host)).status, status) << host;
        }
        EXPECT_EQ((co_await ask_as(world, basic(":any"), "GET /stats", "", "evil.example")).status,
                  403);
    });
}

}  // namespace
}  // namespace distkv::admin
