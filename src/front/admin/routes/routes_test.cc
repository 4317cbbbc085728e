// Tests the answers to operators: what was done, or what was wrong.
#include "admin/routes/routes.h"

#include "admin/http_call.h"
#include "node/running_node_test.h"

namespace distkv::admin {
namespace {

struct Asked {
    const char* method;
    const char* target;
    const char* body;
    int status;
    const char* says;  // Part of the answer.
};

Task<void> ask_all(World& world, std::vector<Asked> all) {
    for (const Asked& one : all) {
        const auto said = co_await http_call(world,
                                             {.endpoint = node::test::kHttp,
                                              .method = one.method,
                                              .target = one.target,
                                              .body = one.body,
                                              .is_json = true},
                                             time::Budget::starting(world.mono_now(), 10s));
        const std::string which = std::string(one.method) + " " + one.target + " " + one.body;
        EXPECT_TRUE(said.has_value()) << which;
        if (said) {
            EXPECT_EQ(said->status, one.status) << which << said->body;
            EXPECT_TRUE(said->body.contains(one.says)) << which << said->body;
        }
    }
}

TEST(ClusterRoutes, KeyspacesComeAndGo) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        constexpr const char* kKeyspaces = "/v1/keyspaces";
        co_await ask_all(
            world,
            {{"GET", "/v1/cluster", "", 200, "\"small\""},
             {"POST", kKeyspaces, R"({"name":"shop","partitions":2,"replication":1})", 200, "true"},
             {"GET", "/v1/cluster", "", 200, "\"shop\""},
             {"POST", kKeyspaces, R"({"partitions":2})", 400, "name: is required"},
             {"POST", kKeyspaces, R"({"name":"x","partitions":0})", 400,
              "partitions: must be auto, sharded, or a power of two up to 8192"},
             {"POST", kKeyspaces, R"({"name":"x","partitions":"two"})", 400,
              "partitions: must be auto, sharded, or a power of two"},
             {"POST", kKeyspaces, "{", 400, ""},
             {"POST", kKeyspaces, R"({"name":"x","histroy":"1h"})", 400, "did you mean 'history'?"},
             {"POST", kKeyspaces, R"({"name":"x","replication":0})", 400,
              "replication: must be 1 to 7"},
             {"POST", kKeyspaces,
              R"({"name":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"})",
              400, "at most 64"},
             {"POST", kKeyspaces, R"({"name":".."})", 400, "HTTP clients remove"},
             {"POST", kKeyspaces, R"({"name":"x","history":"1h","history":"2h"})", 400,
              "member 'history' is given twice"},
             {"POST", kKeyspaces, R"({"name":"x","level":"bogus"})", 400,
              "level: unknown consistency level 'bogus'; use strong, quorum"},
             {"POST", "/v1/regions", R"({"name":"Nearest","place":"1,2"})", 400, "is reserved"},
             {"DELETE", "/v1/keyspaces/shop?dry_run=true", "", 400, "unknown parameter 'dry_run'"},
             {"DELETE", "/v1/keyspaces/shop", "", 200, "true"},
             {"DELETE", "/v1/keyspaces/none", "", 404, "there is no keyspace 'none'"}});
    });
}

// Reads a key's past through a whole node, including a past that is no longer kept.
TEST(ClusterRoutes, ThePastOfAKeyCanBeRead) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        constexpr const char* kKey = "/v1/kv/default/a";
        co_await ask_all(
            world, {{"PUT", "/v1/keyspaces/default/history", R"({"history":"1m"})", 200, "true"},
                    {"PUT", kKey, "one", 201, ""}});
        co_await world.sleep_for(2s);
        co_await ask_all(world, {{"PUT", kKey, "two", 204, ""}, {"DELETE", kKey, "", 204, ""}});
        co_await world.sleep_for(2s);
        co_await ask_all(
            world, {{"GET", "/v1/kv/default/a", "", 404, ""},
                    {"GET", "/v1/kv/default/a?as_of=-3s", "", 200, "one"},
                    {"GET", "/v1/kv/default/a?as_of=-1h", "", 400, "history begins at"},
                    {"GET", "/v1/kv/default/a?history=true", "", 200, R"("gone":true)"},
                    {"GET", "/v1/kv/default/a?history=true", "", 200, R"("value":"two")"},
                    {"GET", "/v1/kv/default/a?history=true", "", 200, R"("value":"one"}]})"},
                    // A stamp is sent as it was printed, although '+' in a query means a blank.
                    {"GET", "/v1/kv/default/a?as_of=2099-01-01T00:00:00.000000Z+1", "", 400,
                     "is in the future"}});
    });
}

TEST(ClusterRoutes, AKeyspaceHasAHistory) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        constexpr const char* kHistory = "/v1/keyspaces/default/history";
        co_await ask_all(
            world,
            {{"GET", "/v1/cluster", "", 200, R"("history":"0s")"},
             {"PUT", kHistory, R"({"history":"24h"})", 200, "true"},
             {"PUT", kHistory, R"({"history":"24h"})", 200, "false"},
             {"GET", "/v1/cluster", "", 200, R"("history":"1d")"},
             {"PUT", kHistory, R"({"history":"forever"})", 200, "true"},
             {"GET", "/v1/cluster", "", 200, R"("history":"forever")"},
             {"PUT", "/v1/keyspaces/default/maxmemory", R"({"maxmemory":"2kb"})", 200, "true"},
             {"PUT", "/v1/keyspaces/default/maxmemory", R"({"maxmemory":"big"})", 400, "100mb"},
             {"PUT", "/v1/keyspaces/default/maxmemory-policy",
              R"({"maxmemory-policy":"volatile-ttl"})", 200, "true"},
             {"GET", "/v1/keyspaces/default", "", 200,
              R"("maxmemory":2048,"maxmemory-policy":"volatile-ttl")"},
             {"PUT", "/v1/keyspaces/default/atomic", R"({"atomic":"keyspace"})", 200, "true"},
             {"GET", "/v1/keyspaces/default", "", 200, R"("atomic":"keyspace")"},
             {"PUT", "/v1/keyspaces/default/commit_wait", R"({"commit_wait":true})", 400, "chrony"},
             {"PUT", kHistory, R"({"history":"a day"})", 400, "24h or 30d"},
             {"PUT", kHistory, R"({"history":24})", 400, "history: must be a string"},
             {"PUT", kHistory, "24h", 400, ""},
             {"PUT", "/v1/keyspaces/none/history", R"({"history":"1h"})", 404, "'none'"},
             {"POST", "/v1/keyspaces",
              R"({"name":"past","partitions":1,"replication":1,"history":"90s"})", 200, "true"},
             {"GET", "/v1/cluster", "", 200, R"("history":"90s")"}});
    });
}

// The first write creates a Redis database, even over HTTP. It always has one partition.
TEST(ClusterRoutes, DatabasesAreKeyspacesToo) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        constexpr const char* kKeyspaces = "/v1/keyspaces";
        co_await ask_all(
            world,
            {{"GET", "/v1/kv/db3/a", "", 404, "no-such-key"},
             {"DELETE", "/v1/kv/db3/a", "", 404, "no-such-key"},
             {"POST", kKeyspaces, R"({"name":"db3"})", 200, "true"},
             {"PUT", "/v1/kv/db4/a", "1", 201, ""},
             {"GET", "/v1/kv/db4/a", "", 200, "1"},
             {"POST", "/write?keyspace=db4", R"({"key":"a","value":"1"})", 200,
              R"("primary_region":")"},
             {"GET", "/v1/cluster", "", 200, R"("name":"db4","state":"active","partitions":1,)"},
             {"GET", "/v1/kv/1/a", "", 404, "there is no keyspace '1'"},
             {"POST", kKeyspaces, R"({"name":"7"})", 400, "a bare number is what Redis clients"},
             {"POST", kKeyspaces, R"({"name":"db5","partitions":2})", 400, "which has one"}});
    });
}

TEST(ClusterRoutes, APausedNodeIsNotHealthy) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        co_await ask_all(world, {{"POST", "/v1/commands/default",
                                  R"({"command":["CLIENT","PAUSE",5000,"WRITE"]})", 200, "OK"},
                                 {"GET", "/health", "", 503, "CLIENT UNPAUSE"},
                                 {"GET", "/v1/cluster", "", 200,
                                  R"("healthy":false,"verdict":"Not healthy: this node pauses)"}});
        co_await world.sleep_for(5s);
        co_await ask_all(world, {{"GET", "/health", "", 200, "ready"},
                                 {"GET", "/v1/cluster", "", 200, R"("healthy":true)"}});
    });
}

TEST(ClusterRoutes, WhatCannotBeMovedOrRemovedStays) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        constexpr const char* kMoves = "/v1/cluster/moves";
        co_await ask_all(
            world,
            {{"POST", kMoves, R"({"keyspace":"none","partition":0,"from":1,"to":2})", 404,
              "there is no keyspace 'none'"},
             {"POST", kMoves, R"({"keyspace":"default","partition":4,"from":1,"to":2})", 400,
              "'default' has partitions 0 to 3"},
             {"POST", kMoves, R"({"keyspace":"default","partition":0,"from":2,"to":1})", 400,
              "node 2 has no replica of partition 0"},
             {"POST", kMoves, R"({"keyspace":"default","partition":0,"from":1})", 400,
              "to: is required"},
             {"POST", "/v1/cluster/nodes/one/drain", "", 400, "node: must be a whole number"},
             {"POST", "/v1/cluster/nodes/9/drain", "", 404, ""},
             {"DELETE", "/v1/cluster/nodes/1?forced=true", "", 400, "node 1 is alive"},
             {"DELETE", "/v1/cluster/nodes/1", "", 400,
              "distkv cluster drain 1 moves them away first"},
             {"POST", "/v1/cluster/nodes/1/drain", "", 200, "true"},
             {"GET", "/v1/cluster", "", 200, "Node 1 cannot be drained: keyspace 'default'"},
             {"POST", "/v1/cluster/nodes/1/undrain", "", 200, "true"},
             {"GET", "/v1/cluster", "", 200, R"("healthy":true)"},
             {"GET", "/v1/cluster", "", 200, "\"active\""}});
    });
}

TEST(ClusterRoutes, NodesThatHaveMovedAreToldWhereTheOthersAre) {
    node::test::beside_a_node("open", [](World& world) -> Task<void> {
        constexpr const char* kMeet = "/v1/cluster/meet";
        co_await ask_all(
            world,
            {{"POST", kMeet,
              R"({"cluster":"9","secret":"","seats":[{"node":2,"endpoint":"b:1","said":"5"}]})",
              400, "another cluster"},
             {"POST", kMeet, R"({"cluster":"7","secret":"x","seats":[]})", 400, "wrong secret"},
             {"POST", kMeet, R"({"cluster":"7","secret":"open","seats":[{"node":2}]})", 400,
              "endpoint: is required"},
             {"POST", kMeet, R"({"cluster":"7","secret":"open"})", 400, "seats: is required"},
             {"POST", kMeet,
              R"({"cluster":"7","secret":"open","seats":[{"node":2,"endpoint":"b:1","said":"5"}]})",
              200, R"("endpoint":"node-1:7400")"},
             {"POST", kMeet,
              R"({"cluster":"7","secret":"open","seats":[{"node":2,"endpoint":"c:1","said":"4"}]})",
              200, R"("endpoint":"b:1")"},
             {"POST", kMeet,
              R"({"cluster":"7","secret":"open","seats":[{"node":2,"endpoint":"c:1","said":"6"}]})",
              200, R"("endpoint":"c:1")"}});
    });
}

TEST(ClusterRoutes, ARespPortIsRecognised) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        const auto said =
            co_await http_call(world, {.endpoint = node::test::kResp, .target = "/health"},
                               time::Budget::starting(world.mono_now(), 10s));
        EXPECT_FALSE(said.has_value());
        EXPECT_TRUE(!said && said.error().detail.contains("this is a port for Redis clients"))
            << said.error().detail;
    });
}

}  // namespace
}  // namespace distkv::admin
