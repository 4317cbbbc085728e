// Blocking commands, as clients see them.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "gateway/conversation_test.h"

namespace distkv::gateway {
namespace {

using world::Task;
using namespace std::chrono_literals;

Task<Client> blocked_in(Stage& stage, std::string line) {
    Client client = co_await stage.connect();
    co_await client.send(line + "\r\n");
    co_await stage.world.sleep_for(50ms);
    co_return client;
}

TEST(Waiters, AreServedInTheOrderInWhichTheyCame) {
    play([](Stage& stage) -> Task<void> {
        Client first = co_await blocked_in(stage, "BLPOP q 0");
        Client second = co_await blocked_in(stage, "BLPOP q q 0");
        Client third = co_await blocked_in(stage, "BLPOP q 2");
        Client writer = co_await stage.connect();
        co_await speak(writer, {{"RPUSH q a b", "2"}});
        EXPECT_EQ(co_await first.reply(), R"(["q", "a"])");
        EXPECT_EQ(co_await second.reply(), R"(["q", "b"])");
        const time::MonoTime served = stage.world.mono_now();
        EXPECT_EQ(co_await third.reply(), "(nil)");
        EXPECT_GT(stage.world.mono_now() - served, 1800ms);
    });
}

TEST(Waiters, AMoveDoesNotWaitForItsDestination) {
    play([](Stage& stage) -> Task<void> {
        Client mover = co_await blocked_in(stage, "BLMOVE {q}a {q}b LEFT LEFT 0");
        Client popper = co_await blocked_in(stage, "BLPOP {q}b 1");
        Client writer = co_await stage.connect();
        co_await speak(writer, {{"RPUSH {q}b x", "1"}});
        EXPECT_EQ(co_await popper.reply(), R"(["{q}b", "x"])");
    });
}

TEST(Waiters, AskNothingWhileNothingChanges) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await blocked_in(stage, "BLPOP q 0");
        const std::uint64_t requests = stage.cluster.requests;
        co_await stage.world.sleep_for(30s);
        EXPECT_EQ(stage.cluster.requests, requests);
    });
}

TEST(Waiters, KeepTheOrderOfAPipeline) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await blocked_in(stage, "SET a 1\r\nBLPOP q 0\r\nGET a");
        EXPECT_EQ(co_await client.reply(), "OK");
        co_await client.send("ECHO later\r\n");
        Client writer = co_await stage.connect();
        co_await speak(writer, {{"SET a 2", "OK"}, {"RPUSH q x", "1"}});
        EXPECT_EQ(co_await client.reply(), R"(["q", "x"])");
        EXPECT_EQ(co_await client.reply(), R"("2")");
        EXPECT_EQ(co_await client.reply(), R"("later")");
    });
}

TEST(Waiters, AClientThatHasGoneTakesNothing) {
    play([](Stage& stage) -> Task<void> {
        (co_await blocked_in(stage, "BLPOP q 0")).hang_up();
        Client writer = co_await blocked_in(stage, "PING");
        EXPECT_EQ(co_await writer.reply(), "PONG");
        co_await speak(writer, {{"RPUSH q x", "1"}});
        co_await stage.world.sleep_for(1s);
        co_await speak(writer, {{"LLEN q", "1"}});
    });
}

TEST(Waiters, CanBeUnblocked) {
    play([](Stage& stage) -> Task<void> {
        Client one = co_await blocked_in(stage, "BLPOP q 0");
        Client two = co_await blocked_in(stage, "BLPOP q 0");
        Client other = co_await stage.connect();
        co_await speak(other, {{"CLIENT UNBLOCK 1", "1"},
                               {"CLIENT UNBLOCK 2 ERROR", "1"},
                               {"CLIENT UNBLOCK 3", "0"}});
        EXPECT_EQ(co_await one.reply(), "(nil)");
        EXPECT_EQ(co_await two.reply(), "(error) UNBLOCKED client unblocked via CLIENT UNBLOCK");
    });
}

TEST(Waiters, AllReadersOfAStreamGetWhatCameAfterTheyBegan) {
    play([](Stage& stage) -> Task<void> {
        Client writer = co_await stage.connect();
        co_await speak(writer, {{"XADD s 1-1 f old", R"("1-1")"}});
        Client one = co_await blocked_in(stage, "XREAD BLOCK 0 STREAMS s $");
        Client two = co_await blocked_in(stage, "XREAD BLOCK 0 STREAMS s $");
        co_await speak(writer, {{"XADD s 2-1 f new", R"("2-1")"}});
        for (Client* each : {&one, &two}) {
            EXPECT_EQ(co_await each->reply(), R"([["s", [["2-1", ["f", "new"]]]]])");
        }
    });
}

// The first waiter is woken, and fails. Returns what the second one gets.
std::string what_the_next_waiter_gets() {
    std::string reply;
    play([&](Stage& stage) -> Task<void> {
        Client writer = co_await stage.connect();
        co_await speak(writer, {{"SET {q}text 1", "OK"}});
        Client first = co_await blocked_in(stage, "BLMOVE {q} {q}text LEFT LEFT 0");
        Client second = co_await blocked_in(stage, "BLPOP {q} 5");
        co_await speak(writer, {{"RPUSH {q} x", "1"}});
        EXPECT_TRUE((co_await first.reply()).contains("WRONGTYPE"));
        reply = co_await second.reply();
    });
    return reply;
}

TEST(Waiters, OneThatFailsPassesItsTurnOn) {
    EXPECT_EQ(what_the_next_waiter_gets(), R"(["{q}", "x"])");
}

#if DISTKV_MUTANTS
TEST(WaitersMutants, OneThatFailsKeepsItsTurn) {
    const base::PlantedBug bug("gateway_keeps_the_turn");
    EXPECT_EQ(what_the_next_waiter_gets(), "(nil)");
}
#endif

}  // namespace
}  // namespace distkv::gateway
