// Large requests that find no room within limits.in_flight.

#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

std::string set_of_bytes(std::size_t bytes) {
    return "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$" + std::to_string(bytes) + "\r\n" +
           std::string(bytes, 'v') + "\r\n";
}

// Returns clients that have each sent the first 100,000 bytes of the request. There is room for
// two such parts, so the third client has the turn, and the others wait.
Task<std::vector<Client>> begin_requests(Stage& stage, std::string request, int count) {
    stage.service.users().limits.bytes_in_flight = 8 * 250'000;
    std::vector<Client> clients;
    for (int i = 0; i < count; ++i) {
        clients.push_back(co_await stage.connect());
        co_await clients.back().send(request.substr(0, 100'000));
        co_await stage.world.sleep_for(20ms);
    }
    EXPECT_EQ(stage.service.users().bytes_in_flight.value(), 300'000U);
    co_return clients;
}

TEST(InFlight, RequestsThatHaveHalfArrivedAreAllServed) {
    talk([](Stage& stage, Client& other) -> Task<void> {
        const std::string request = set_of_bytes(140'000);
        std::vector<Client> clients = co_await begin_requests(stage, request, 5);
        const MonoTime began = stage.world.mono_now();
        EXPECT_EQ(co_await other.ask("PING"), "PONG");
        for (Client& client : clients) {
            co_await client.send(request.substr(100'000));
        }
        for (Client& client : clients) {
            EXPECT_EQ(co_await client.reply(), "OK");
        }
        EXPECT_LT(stage.world.mono_now() - began, 500ms);
        EXPECT_EQ(stage.service.users().overloads.value(), 0U);
    });
}

TEST(InFlight, AClientThatLeavesEndsItsTurn) {
    play([](Stage& stage) -> Task<void> {
        const std::string request = set_of_bytes(140'000);
        std::vector<Client> clients = co_await begin_requests(stage, request, 4);
        co_await clients[3].send(request.substr(100'000));
        const MonoTime began = stage.world.mono_now();
        clients[2].hang_up();
        EXPECT_EQ(co_await clients[3].reply(), "OK");
        EXPECT_LT(stage.world.mono_now() - began, 500ms);
    });
}

// If each had a turn of its own, the last would wait for as many turns.
TEST(InFlight, ManySilentClientsHoldUpAnotherOnlyOnce) {
    talk([](Stage& stage, Client& other) -> Task<void> {
        const std::string request = set_of_bytes(140'000);
        std::vector<Client> clients = co_await begin_requests(stage, request, 5);
        const MonoTime began = stage.world.mono_now();
        for (int i = 0; i < 3; ++i) {
            co_await other.send(request);
            EXPECT_EQ(co_await other.reply(), "OK");
        }
        EXPECT_GT(stage.world.mono_now() - began, 500ms);
        EXPECT_LT(stage.world.mono_now() - began, 2s);
        for (Client& client : clients) {
            co_await client.send(request.substr(100'000));
            EXPECT_EQ(co_await client.reply(), "OK");
        }
    });
}

TEST(InFlight, IfSilentClientsFillTheRoomOneGetsTheTurnAndTheOthersAreRefused) {
    play([](Stage& stage) -> Task<void> {
        const std::string request = set_of_bytes(140'000);
        std::vector<Client> clients = co_await begin_requests(stage, request, 5);
        stage.service.users().limits.bytes_in_flight = 500'000;
        co_await stage.world.sleep_for(31s);
        EXPECT_EQ(stage.service.users().overloads.value(), 1U);
        std::multiset<bool> served;
        for (Client& client : std::span(clients).subspan(3)) {
            co_await client.send(request.substr(100'000));
            const std::string said = co_await client.reply();
            EXPECT_TRUE(said == "OK" || said.contains("limits.in_flight")) << said;
            served.insert(said == "OK");
        }
        EXPECT_EQ(served.count(true), 1U);
    });
}

TEST(InFlight, ARequestThatCanNeverFitIsRefused) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.service.users().limits.bytes_in_flight = 130'000;
        co_await client.send(set_of_bytes(140'000));
        EXPECT_TRUE((co_await client.reply()).contains("limits.in_flight"));
    });
}

}  // namespace
}  // namespace distkv::resp
