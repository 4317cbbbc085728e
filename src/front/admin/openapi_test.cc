// Checks GET /openapi.json against the server that publishes it.
#include "admin/http_call.h"
#include "node/running_node_test.h"
#include "wire/json.h"

namespace distkv::admin {
namespace {

using wire::Json;
using world::Task;
using world::World;

// Fills in a path with names that exist, or with missing ones so that the request changes nothing.
std::string filled(std::string path, bool is_there) {
    const std::vector<std::pair<std::string, std::string>> values{
        {"{keyspace}", "default"}, {"{name}", "default"}, {"{key}", "a"},
        {"{region}", "here"},      {"{node}", "1"},       {"{kind}", "no-such-key"},
        {"{file}", "page.css"},    {"{uid}", "1"}};
    for (const auto& [name, value] : values) {
        if (const std::size_t at = path.find(name); at != std::string::npos) {
            path.replace(at, name.size(), is_there ? value : "none");
        }
    }
    EXPECT_FALSE(path.contains('{')) << path << ": give the test a value for it";
    return path;
}

TEST(OpenApi, SaysWhatTheServerAnswers) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        const auto ask = [&world](std::string method, std::string target) -> Task<HttpCallResult> {
            const auto said = co_await http_call(
                world,
                {.endpoint = node::test::kHttp,
                 .method = std::move(method),
                 .target = std::move(target)},
                time::Budget::starting(world.mono_now(), std::chrono::seconds(10)));
            co_return said.value_or(HttpCallResult());
        };
        static_cast<void>(co_await ask("PUT", "/v1/kv/default/a"));
        co_await world.sleep_for(std::chrono::seconds(2));  // So that there is a past.
        const Json told = wire::parse_json((co_await ask("GET", "/openapi.json")).body).value();
        std::size_t operations = 0;
        for (const auto& [path, methods] : *told.find("paths")->members()) {
            for (const auto& [method, operation] : *methods.members()) {
                ++operations;
                const bool reads = method == "get";
                std::string name = method;
                std::ranges::transform(name, name.begin(), [](char c) { return c - 'a' + 'A'; });
                const std::string target = filled(path, reads);
                const HttpCallResult plain = co_await ask(name, target);
                const std::string where = name + " " + target + ": " + plain.body;
                EXPECT_TRUE(reads ? plain.status == 200 : plain.status >= 200) << where;
                EXPECT_FALSE(plain.body.contains("no-such-path")) << where;
                EXPECT_FALSE(plain.body.contains("wrong-method")) << where;
                const bool is_binary = path.ends_with("/recovery");
                if (operation.find("x-permission") != nullptr && !is_binary) {
                    EXPECT_TRUE(operation.find("responses")->find("2XX")->line().contains("schema"))
                        << where;
                }
                const Json* const parameters = operation.find("parameters");
                for (const Json& each :
                     parameters == nullptr ? Json::Array() : *parameters->items()) {
                    if (!reads || *each.find("in")->text() != "query") {
                        continue;
                    }
                    // The `limit` on versions needs history=true.
                    const std::string query =
                        *each.find("name")->text() + "=" + *each.find("example")->text();
                    const bool is_limit = query.starts_with("limit") && path.contains("{key}");
                    const HttpCallResult said = co_await ask(
                        name, target + "?" + query + (is_limit ? "&history=true" : ""));
                    EXPECT_EQ(said.status, 200) << target << "?" << query << ": " << said.body;
                }
            }
        }
        const Json listed = wire::parse_json((co_await ask("GET", "/v1")).body).value();
        EXPECT_EQ(operations, listed.find("routes")->items()->size());
        EXPECT_GT(operations, 20U);
    });
}

}  // namespace
}  // namespace distkv::admin
