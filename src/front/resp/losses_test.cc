// Sessions across a failover that has lost writes.
#include "model/losses.h"

#include <gtest/gtest.h>

#include "gateway/conversation_test.h"
#include "gateway/http_conversation_test.h"

namespace distkv::gateway {
namespace {

using model::Losses;
using model::SessionToken;
using world::Task;

Losses loss_of_default(std::size_t keyspaces = 1) {
    return {.all = {{9, "default", {100}}}, .latest = 9, .keyspaces = keyspaces};
}

TEST(Losses, OnlyASessionBeyondTheCutoffIsToldAndCutBack) {
    for (const std::uint64_t seen : {100, 101}) {
        SessionToken session{{seen}, 0};
        EXPECT_EQ(loss_of_default().check(session, "default").has_value(), seen == 101);
        EXPECT_EQ(session, (SessionToken{{100}, 9}));
    }
}

TEST(Losses, OtherKeyspacesKeepTheirPromise) {
    SessionToken session{{200}, 0};
    EXPECT_FALSE(loss_of_default(2).check(session, "bank"));
    EXPECT_TRUE(loss_of_default(2).check(session, "default"));
    EXPECT_EQ(session, (SessionToken{{200}, 9}));
}

TEST(Losses, JoiningTokensNeitherHidesNorInventsALoss) {
    EXPECT_EQ(loss_of_default().join({{50}, 0}, {{300}, 9}), (SessionToken{{300}, 9}));
    EXPECT_EQ(loss_of_default().join({{150}, 0}, {{300}, 9}), (SessionToken{{300}, 0}));
    // This node has not heard of the failover yet.
    EXPECT_EQ(Losses().join({}, {{300}, 9}), (SessionToken{{300}, 9}));
}

TEST(Losses, AStandbyThatTakesOverConcernsOnlyWritesAtTheLevelQuorum) {
    const Losses losses{.all = {{9, "default", {100}, true}}, .latest = 9, .keyspaces = 1};
    for (const std::uint64_t unprotected : {0, 100, 101}) {
        SessionToken session = losses.join({{200}, 0}, {{150}, 0, {unprotected}});
        EXPECT_EQ(losses.check(session, "default").has_value(), unprotected == 101);
        EXPECT_EQ(session, (SessionToken{{200}, 9, {unprotected}})) << "protected writes stay seen";
    }
}

TEST(Losses, AConnectionHearsItOnce) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        co_await speak(client, {{"SET a 1", "OK"}});
        const std::string token = co_await client.ask("SESSION");
        co_await speak(client, {{"MULTI", "OK"}, {"INCR a", "QUEUED"}});
        stage.cluster.lost = loss_of_default();
        EXPECT_TRUE((co_await client.ask("EXEC")).starts_with("(error) LOST "));
        co_await speak(client, {{"INCR a", "2"}, {"INCR a", "3"}});

        Client later = co_await stage.connect();
        co_await speak(later, {{"INCR a", "4"}, {"INCR a", "5"}});
        EXPECT_EQ(co_await later.ask("SESSION " + token.substr(1, token.size() - 2)), "OK");
        EXPECT_TRUE((co_await later.ask("GET a")).contains("lost in failover"));
        co_await speak(later, {{"INCR a", "6"}});
    });
}

TEST(Losses, ARequestGetsATokenToGoOnWith) {
    play_http([](HttpStage& stage) -> Task<void> {
        const auto token_in = [](const std::string& answer) {
            const std::string rest = answer.substr(answer.find("X-DistKV-Session"));
            return rest.substr(0, rest.find('\n')) + "\r\n";
        };
        HttpClient client = co_await stage.connect();
        const std::string before = co_await client.ask("PUT /v1/kv/default/a", "", "1");
        stage.cluster.lost = loss_of_default();
        const std::string told = co_await client.ask("GET /read/a", token_in(before));
        EXPECT_TRUE(told.contains("lost-in-failover")) << told;
        const std::string later = co_await client.ask("PUT /v1/kv/default/a", "", "2");
        for (const std::string& answer : {told, later}) {
            const std::string read = co_await client.ask("GET /read/a", token_in(answer));
            EXPECT_TRUE(read.contains(R"("value":"2")")) << read;
        }
    });
}

}  // namespace
}  // namespace distkv::gateway
