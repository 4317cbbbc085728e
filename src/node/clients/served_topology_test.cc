// Tests what one whole node says about regions. cli/dev/dev_test.cc tests three nodes.
#include "admin/http_call.h"
#include "node/clients/served_cluster.h"
#include "node/running_node_test.h"

namespace distkv::node {
namespace {

TEST(ServedRegions, ANodeAloneIsARegion) {
    test::beside_a_node("", [](World& world) -> Task<void> {
        const auto ask = [&world](std::string method, std::string target,
                                  std::string body) -> Task<std::string> {
            const auto said = co_await admin::http_call(
                world,
                {.endpoint = test::kHttp,
                 .method = std::move(method),
                 .target = std::move(target),
                 .body = std::move(body)},
                time::Budget::starting(world.mono_now(), std::chrono::seconds(10)));
            co_return said ? std::to_string(said->status) + " " + said->body : said.error().detail;
        };
        const std::string written = co_await ask("POST", "/write", R"({"key":"a","value":"x"})");
        EXPECT_TRUE(written.starts_with(
            R"(200 {"primary_region":"HERE","replicated_to":[],"replicating_to":[],)"))
            << written;
        const std::string first = co_await ask("GET", "/read/never-seen", "");
        EXPECT_TRUE(first.contains(R"("region":"HERE","source":"db","age_ms":0)")) << first;
        const std::string again = co_await ask("GET", "/read/a?level=strong", "");
        EXPECT_TRUE(again.contains(R"("source":"cache","age_ms":0,)")) << again;
        EXPECT_EQ(co_await ask("GET", "/stats", ""),
                  R"(200 {"regions":[{"region":"HERE","total_records":1,"healthy":true}],)"
                  R"("healthy_regions":1,"replication_enabled":false})"
                  "\n");
    });
}

}  // namespace
}  // namespace distkv::node
