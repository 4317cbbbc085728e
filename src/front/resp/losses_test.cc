// Sessions across a failover that has lost writes.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

TEST(Losses, AConnectionHearsItOnce) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"SET a 1", "OK"}});
        const std::string token = co_await client.ask("SESSION");
        co_await speak(client, {{"MULTI", "OK"}, {"INCR a", "QUEUED"}});
        stage.cluster.lost = {.all = {{9, "default", {100}}}, .latest = 9, .keyspaces = 1};
        EXPECT_TRUE((co_await client.ask("EXEC")).starts_with("(error) LOST "));
        co_await speak(client, {{"INCR a", "2"}, {"INCR a", "3"}});

        Client later = co_await stage.connect();
        co_await speak(later, {{"INCR a", "4"}, {"INCR a", "5"}});
        EXPECT_EQ(co_await later.ask("SESSION " + token.substr(1, token.size() - 2)), "OK");
        EXPECT_TRUE((co_await later.ask("GET a")).contains("lost in failover"));
        co_await speak(later, {{"INCR a", "6"}});
    });
}

}  // namespace
}  // namespace distkv::resp
