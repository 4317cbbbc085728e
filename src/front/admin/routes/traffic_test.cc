#include "admin/http_call.h"
#include "node/running_node_test.h"

namespace distkv::admin {
namespace {

TEST(Traffic, IsWhatClientsAskAndNothingElse) {
    node::test::beside_a_node("", [](World& world) -> Task<void> {
        std::string said;
        for (const char* method : {"PUT", "GET", "GET", "traffic"}) {
            const bool asks = method == std::string_view("traffic");
            const auto answer =
                co_await http_call(world,
                                   {.endpoint = node::test::kHttp,
                                    .method = asks ? "GET" : method,
                                    .target = asks ? "/v1/traffic" : "/v1/kv/default/a",
                                    .body = method == std::string_view("PUT") ? "x" : ""},
                                   time::Budget::starting(world.mono_now(), 10s));
            said = answer ? answer->body : answer.error().detail;
        }
        EXPECT_EQ(said,
                  "{\"nodes\":[{\"node\":1,\"region\":\"here\",\"reads\":2,\"writes\":1}]}\n");
    });
}

}  // namespace
}  // namespace distkv::admin
