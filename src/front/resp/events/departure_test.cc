#include "resp/events/departure.h"

#include <gtest/gtest.h>

#include "resp/conversation_test.h"
#include "world/deadline.h"

namespace distkv::resp {
namespace {

Task<Client> listening(Stage& stage, std::string type = "internal-ip") {
    Client client = co_await stage.connect();
    static_cast<void>(co_await client.ask("HELLO 3"));
    EXPECT_EQ(co_await client.ask("CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type " + type),
              "OK");
    co_return client;
}

Task<bool> have_moved(Stage& stage) {
    const auto moved =
        co_await world::with_deadline(stage.world.scheduler(), stage.world.mono_now() + 1s,
                                      stage.service.departure().all_moved());
    co_return moved.has_value();
}

TEST(Departure, SpreadsClientsOverSuccessors) {
    play([](Stage& stage) -> Task<void> {
        Client idle = co_await listening(stage);
        Client busy = co_await listening(stage);
        Client balanced = co_await listening(stage, "none");
        stage.cluster.round = 3s;
        co_await busy.send("SET a 1\r\n");
        co_await stage.world.sleep_for(1s);
        stage.service.departure().announce({"a:1", "b:2"}, 15s);
        Client late = co_await listening(stage);
        EXPECT_EQ(co_await late.ask("PING"), "PONG") << "its handshake comes first";
        EXPECT_TRUE((co_await late.reply()).contains("MOVING"));
        co_await stage.server.stop();
        const std::string head = ">4\r\n+MOVING\r\n:1\r\n:15\r\n";
        EXPECT_EQ(co_await idle.rest(), head + "$3\r\nb:2\r\n");
        EXPECT_EQ(co_await busy.rest(), head + "$3\r\na:1\r\n+OK\r\n");
        EXPECT_EQ(co_await balanced.rest(), head + "_\r\n");
    });
}

TEST(Departure, WaitsForAReplyThatIsBeingSent) {
    play([](Stage& stage) -> Task<void> {
        Client slow = co_await listening(stage);
        static_cast<void>(co_await slow.ask("SET a " + std::string(60'000, 'x')));
        constexpr int kReads = 200;  // More than a connection holds.
        for (int i = 0; i < kReads; ++i) {
            co_await slow.send("GET a\r\n");
        }
        co_await stage.world.sleep_for(1s);
        stage.service.departure().announce({"a:1"}, 15s);
        int pushes = 0;
        for (int i = 0; i <= kReads; ++i) {
            pushes += (co_await slow.reply()).contains("MOVING") ? 1 : 0;
        }
        EXPECT_EQ(pushes, 1);
        EXPECT_EQ(co_await slow.ask("PING"), "PONG");
    });
}

TEST(Departure, ConcernsOnlyClientsThatStillWantIt) {
    for (const char* words : {"CLIENT MAINT_NOTIFICATIONS OFF", "HELLO 2", "RESET"}) {
        play([words](Stage& stage) -> Task<void> {
            Client stays = co_await listening(stage);
            Client moves = co_await listening(stage);
            static_cast<void>(co_await stays.ask(words));
            co_await stage.world.sleep_for(2s);
            stage.service.departure().announce({}, 2s);
            EXPECT_TRUE(co_await have_moved(stage)) << "they have no node to go to";
            EXPECT_EQ(co_await moves.ask("PING"), "PONG");
            stage.service.departure().announce({"a:1"}, 2s);
            EXPECT_FALSE(co_await have_moved(stage));
            moves.hang_up();
            EXPECT_TRUE(co_await have_moved(stage)) << words;
            EXPECT_EQ(co_await stays.ask("PING"), "PONG") << words;
        });
    }
}

TEST(Departure, RefusesWhatItCannotDo) {
    play(
        [](Stage& stage) -> Task<void> {
            Client client = co_await stage.connect();
            const std::string command = "CLIENT MAINT_NOTIFICATIONS ";
            EXPECT_TRUE((co_await client.ask(command + "ON")).contains("HELLO 3"));
            static_cast<void>(co_await client.ask("HELLO 3"));
            for (const char* words :
                 {"YES", "ON none", "ON type none", "ON moving-endpoint-type x"}) {
                EXPECT_TRUE((co_await client.ask(command + words)).contains("syntax error"))
                    << words;
            }
            EXPECT_TRUE((co_await client.ask(command + "ON")).contains("MOVED"));
        },
        {}, Clients::kClusterAware);
}

}  // namespace
}  // namespace distkv::resp
