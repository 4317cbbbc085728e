// Checks that GET /openapi.json describes every route of a node, and that each route takes only the
// parameters that it describes. tests/system/openapi.py checks the answers against the schemas.

#include "admin/http_call.h"
#include "commands/words.h"
#include "node/running_node_test.h"
#include "wire/json.h"

namespace distkv::admin {
namespace {

using wire::Json;

Task<HttpCallResult> ask_node(World& world, std::string method, std::string target) {
    const auto said = co_await http_call(
        world,
        {.endpoint = node::test::kHttp, .method = std::move(method), .target = std::move(target)},
        time::Budget::starting(world.mono_now(), std::chrono::seconds(10)));
    co_return said.value_or(HttpCallResult());
}

// Returns what the description of an operation lacks; empty if nothing.
std::string lacking_in(const Json& operation) {
    const std::string answers = operation.find("responses")->line();
    return operation.find("operationId")->text()->empty()                    ? "a name"
           : !answers.starts_with(R"({"2)")                                  ? "an answer"
           : answers.starts_with(R"({"200)") && !answers.contains("content") ? "a body"
           : operation.line().contains(R"("schema":null)")                   ? "a schema"
                                                                             : "";
}

TEST(OpenApi, ARouteWithoutSchemasIsFound) {
    const auto lacking = [](ByteView name, std::vector<http::Gives> gives, ByteView path = "/new") {
        const http::HttpRoute route(
            {.name = name, .method = "PUT", .path = path}, {}, std::move(gives),
            [](const http::HttpTurn&) -> Task<http::HttpReply> { co_return http::HttpReply(); });
        const Json told = http::HttpRoutes({route}).openapi();
        return lacking_in(*told.find("paths")->find(path)->find("put"));
    };
    EXPECT_EQ(lacking("put", {{204}}), "");
    EXPECT_EQ(lacking("", {{204}}), "a name");
    EXPECT_EQ(lacking("put", {}), "an answer");
    EXPECT_EQ(lacking("put", {{200}}), "a body");
    EXPECT_EQ(lacking("put", {{204, {}, "X-New"}}), "a schema");
    EXPECT_EQ(lacking("put", {{204}}, "/{new}"), "a schema");
}

Task<void> expect_only_its_parameters(World& world, std::string method, std::string path,
                                      const Json& operation) {
    std::erase_if(path, [](char each) { return each == '{' || each == '}'; });
    std::map<std::string, std::string> refusals{{"?zzz=1", "unknown parameter 'zzz'"}};
    for (const Json& each : *operation.find("parameters")->items()) {
        if (const std::string& name = *each.find("name")->text();
            *each.find("in")->text() == "query") {
            refusals["?" + name + "=1&" + name + "=1"] = "'" + name + "' is given twice";
            refusals["?" + name + "z=1"] = "did you mean '" + name + "'?";
        }
    }
    for (const auto& [query, refusal] : refusals) {
        const HttpCallResult said = co_await ask_node(world, method, path + query);
        EXPECT_TRUE(said.status == 400 && said.body.contains(refusal))
            << method << " " << path << query << ": " << said.body;
    }
}

TEST(OpenApi, DescribesEveryRoute) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        const Json told =
            wire::parse_json((co_await ask_node(world, "GET", "/openapi.json")).body).value();
        std::set<std::string> names;
        for (const auto& [path, methods] : *told.find("paths")->members()) {
            for (const auto& [method, operation] : *methods.members()) {
                EXPECT_EQ(lacking_in(operation), "") << method << " " << path;
                EXPECT_TRUE(names.insert(*operation.find("operationId")->text()).second) << path;
                co_await expect_only_its_parameters(world, commands::upper_case(method), path,
                                                    operation);
            }
        }
        const Json listed = wire::parse_json((co_await ask_node(world, "GET", "/v1")).body).value();
        EXPECT_EQ(names.size(), listed.find("routes")->items()->size());
        EXPECT_TRUE(names.contains("setKeyspaceMaxmemoryPolicy"));
        EXPECT_NE(told.find("components")->find("schemas")->find("NodeInfo"), nullptr);
    });
}

}  // namespace
}  // namespace distkv::admin
