// Tests /v1/txn on a simulated node. scenario/failover/lost_writes_test.cc has its failovers.
#include "gateway/http_transactions.h"

#include "node/clients/http_client_test.h"

namespace distkv::gateway {
namespace {

using node::test::HttpClient;

constexpr const char* kPlainCommands = "POST /v1/commands/default";
constexpr const char* kGetA = R"({"command":["GET","a"]})";
constexpr const char* kSetA = R"({"command":["SET","a","mine"]})";
constexpr const char* kEnded = R"(404 {"type":"/v1/problems/no-such-transaction")";

// Returns the line of its requests.
Task<std::string> begun(HttpClient& client, std::string query = "") {
    co_await client.expect({{"POST /v1/txn/default/begin" + query, "", R"(201 {"id":"1-0-)"}});
    co_return "POST /v1/txn/default/" + client.member("id");
}

Task<void> add_user(HttpClient& admin, std::string name, std::string rule) {
    const std::string body =
        R"({"command":["ACL","SETUSER",")" + name + R"(","on",">pw","+@all",)" + rule + "]}";
    co_await admin.expect({{kPlainCommands, body, "200 "}});
}

TEST(HttpTransactions, AWholeOneIsOneRequest) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string whole = "POST /v1/txn/default";
        co_await client.expect({
            {whole, R"({"commands":[["INCR","a"],["DECR","b"]]})",
             R"(200 {"results":[{"result":1},{"result":-1}]})"},
            {whole, R"({"commands":[["INCR","a"],["DECR"]]})", "wrong number of arguments"},
            {whole, kSetA, "needs commands instead of command"},
        });
        HttpClient guarded{.world = world, .fields = {{"Idempotency-Key", "k"}}};
        const std::string txn = co_await begun(client);
        co_await guarded.expect({{whole, R"({"commands":[["INCR","a"]]})", R"([{"result":2}])"},
                                 {whole, R"({"commands":[["INCR","a"]]})", R"([{"result":2}])"},
                                 {whole, R"({"commands":[["DECR","a"]]})", "/mismatch"},
                                 {txn + "/commit", "", "does not support Idempotency-Key"}});
        HttpClient fenced{.world = world, .fields = {{"X-DistKV-Fence", "lock 1"}}};
        co_await fenced.expect({{whole, R"({"commands":[["INCR","a"]]})", "/fenced"}});
        co_await client.expect({{kPlainCommands, kGetA, R"("2")"}});
    });
}

TEST(HttpTransactions, WritesShowOnlyAfterTheCommit) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string dropped = co_await begun(client);
        const std::string txn = co_await begun(client);
        const std::string reader = co_await begun(client, "?read_only=true");
        co_await client.expect({
            {dropped, kSetA, "200 "},
            {dropped + "/rollback", "", "204 "},
            {dropped + "/commit", "", kEnded},
            {txn, R"({"commands":[["INCR","a"],["INCR","b"]]})", R"([{"result":1},{"result":1}])"},
            {txn, kGetA, R"(200 {"result":"1"})"},
            {kPlainCommands, kGetA, "null"},
            {txn + "/commit", "", "204 "},
            {txn + "/commit", "", kEnded},
            {kPlainCommands, R"({"command":["MGET","a","b"]})", R"(["1","1"])"},
            {reader, kGetA, "null"},
            {reader, kSetA, "READONLY"},
            {"POST /v1/txn/default/begin?isolation=none", "", "serializable or snapshot"},
            {"POST /v1/txn/none/begin", "", "no-such-keyspace"},
        });
    });
}

TEST(HttpTransactions, OnlySnapshotIsolationCommitsAfterItsReadHasChanged) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string conflict = R"(409 {"type":"/v1/problems/conflict")";
        for (const auto& [query, outcome] :
             {std::pair("", conflict), {"?isolation=snapshot", "204 "}}) {
            const std::string txn = co_await begun(client, query);
            co_await client.expect({{txn, R"({"commands":[["GET","a"],["INCR","b"]]})", "200 "},
                                    {kPlainCommands, kSetA, "200 "},
                                    {txn + "/commit", "", outcome}});
        }
        co_await client.expect({{kPlainCommands, R"({"command":["GET","b"]})", R"("1")"}});
    });
}

TEST(HttpTransactions, AnErrorEndsIt) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::pair<std::string, std::string> errors[] = {
            {R"({"commands":[["GET","a"],["LPOP","a"]]})", "wrong-type"},
            {R"({"commands":[["GET","a"]],"atomic":true})", "leave that member out"},
            {R"({"command":["COMMIT"]})", "needs a connection"},
            {R"({"command":["FLUSHDB"]})", "not allowed between BEGIN and COMMIT"},
            {"{", "400 "}};
        for (const auto& [body, error] : errors) {
            const std::string txn = co_await begun(client);
            co_await client.expect(
                {{txn, kSetA, "200 "}, {txn, body, error}, {txn + "/commit", "", kEnded}});
        }
        co_await client.expect({{kPlainCommands, kGetA, "null"}});
    });
}

TEST(HttpTransactions, BelongsToItsUserAndKeyspaceAndEndsWithItsRights) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient admin{world};
        HttpClient ann{world, "ann:pw"};
        co_await add_user(admin, "ann", R"("~a")");
        std::string txn = co_await begun(ann);
        const std::string id = ann.member("id");
        co_await admin.expect({{txn, kGetA, kEnded}, {txn + "/rollback", "", kEnded}});
        co_await ann.expect({{"POST /v1/txn/db1/" + id, kGetA, kEnded},
                             {txn + "0", kGetA, kEnded},
                             {"POST /v1/txn/default/7" + id, kGetA, kEnded},
                             {txn, kSetA, "200 "},
                             {txn, R"({"command":["GET","b"]})", "403 "}});
        txn = co_await begun(ann);
        co_await ann.expect({{txn, kSetA, "200 "}});
        co_await add_user(admin, "ann", R"("resetkeys")");
        co_await ann.expect({{txn + "/commit", "", "403 "}});
        co_await admin.expect({{kPlainCommands, kGetA, "null"}});
    });
}

TEST(HttpTransactions, LapsesWhenItIsIdle) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient client{world};
        const std::string idle = co_await begun(client);
        const std::string used = co_await begun(client);
        for (int round = 0; round < 2; ++round) {
            co_await world.sleep_for(HttpTransactions::kIdleMax - 1s);
            co_await client.expect({{used, kSetA, "200 "}});
        }
        co_await client.expect({{"GET /metrics", "", "\ndistkv_txn_http_open 1\n"},
                                {"GET /metrics", "", "\ndistkv_txn_http_lapsed_total 1\n"},
                                {idle, kGetA, kEnded},
                                {used + "/commit", "", "204 "}});
    });
}

TEST(HttpTransactions, AreLimitedInNumberAndBytes) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        HttpClient admin{world};
        HttpClient ann{world, "ann:pw"};
        co_await add_user(admin, "ann", R"("~*","maxinflight=1500000")");
        const std::string large = R"({"command":["SETRANGE","a",999999,"x"]})";
        const std::string first = co_await begun(ann);
        const std::string second = co_await begun(ann);
        co_await ann.expect({{first, large, "200 "},
                             {second, large, "maxinflight"},
                             {second, kGetA, kEnded},
                             {first + "/rollback", "", "204 "}});
        std::string last;
        for (std::size_t i = 0; i < HttpTransactions::kOpenOfUserMax; ++i) {
            last = co_await begun(ann);
        }
        co_await ann.expect(
            {{"POST /v1/txn/default/begin", "", "of one user"}, {last, large, "200 "}});
        co_await begun(admin);
    });
}

}  // namespace
}  // namespace distkv::gateway
