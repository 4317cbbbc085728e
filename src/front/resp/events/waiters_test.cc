// Blocking commands, as clients see them.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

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
        const MonoTime served = stage.world.mono_now();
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

// Otherwise CLIENT UNBLOCK and a revocation of its rights could miss it.
TEST(Waiters, StayBlockedWhileTheyLookAgain) {
    play([](Stage& stage) -> Task<void> {
        Client one = co_await blocked_in(stage, "BLPOP q 0");
        Client writer = co_await stage.connect();
        stage.cluster.round = 1s;
        const std::uint64_t before = stage.cluster.requests;
        co_await writer.send("MULTI\r\nRPUSH q x\r\nDEL q\r\nEXEC\r\n");
        for (int i = 0; i < 10; ++i) {
            co_await stage.world.sleep_for(500ms);
            EXPECT_NE(stage.service.waiters().find(1), nullptr) << i;
        }
        EXPECT_GE(stage.cluster.requests, before + 2) << "it has looked again";
    });
}

TEST(Waiters, AllReadersOfAStreamGetWhatCameAfterTheyBegan) {
    talk([](Stage& stage, Client& writer) -> Task<void> {
        co_await speak(writer, {{"XADD s 1-1 f old", R"("1-1")"}});
        Client one = co_await blocked_in(stage, "XREAD BLOCK 0 STREAMS s $");
        Client two = co_await blocked_in(stage, "XREAD BLOCK 0 STREAMS s $");
        co_await speak(writer, {{"XADD s 2-1 f new", R"("2-1")"}});
        for (Client* each : {&one, &two}) {
            EXPECT_EQ(co_await each->reply(), R"([["s", [["2-1", ["f", "new"]]]]])");
        }
    });
}

TEST(Waiters, ComeBeforeTheRestOfAPipeline) {
    for (const std::string rest : {"BLPOP q 0.1", "LPOP q", "SET q text GET"}) {
        play([&](Stage& stage) -> Task<void> {
            Client waiter = co_await blocked_in(stage, "BLPOP q 5");
            Client writer = co_await blocked_in(stage, "SET a 1\r\nLPUSH q x\r\n" + rest);
            EXPECT_EQ(co_await waiter.reply(), R"(["q", "x"])") << rest;
            for (const char* const reply : {"OK", "1", "(nil)"}) {
                EXPECT_EQ(co_await writer.reply(), reply) << rest;
            }
        });
    }
}

TEST(Waiters, HaveMovedWhenThePushIsAnswered) {
    const std::vector<Dialogue> pushes = {
        {{"RPUSH {q}a x y", "2"}},
        {{"WITH strong RPUSH {q}a x y", "2"}},
        {{"MULTI", "OK"}, {"RPUSH {q}a x y", "QUEUED"}, {"EXEC", "[2]"}},
        {{"RPUSH {q}new x y", "2"}, {"RENAME {q}new {q}a", "OK"}},
        {{R"lua(EVAL "return redis.call('rpush', KEYS[2], 'x', 'y')" 2 {q} {q}a)lua", "2"}}};
    for (const Dialogue& push : pushes) {
        play([&](Stage& stage) -> Task<void> {
            Client first = co_await blocked_in(stage, "BLMOVE {q}a {q}b LEFT RIGHT 0");
            Client second = co_await blocked_in(stage, "BLMOVE {q}a {q}c LEFT RIGHT 0");
            Client linked = co_await blocked_in(stage, "BLMOVE {q}b {q}c LEFT LEFT 0");
            Client writer = co_await stage.connect();
            stage.cluster.round = 20ms;
            co_await speak(writer, push);
            co_await speak(writer, {{"LRANGE {q}c 0 -1", R"(["x", "y"])"}});
        });
    }
}

TEST(Waiters, MovesInACircleDoNotWaitForEachOther) {
    play([](Stage& stage) -> Task<void> {
        Client there = co_await blocked_in(stage, "BRPOPLPUSH {q}a {q}b 0");
        Client round = co_await blocked_in(stage, "BRPOPLPUSH {q}b {q}b 0");
        Client back = co_await blocked_in(stage, "BRPOPLPUSH {q}b {q}a 0");
        Client writer = co_await stage.connect();
        const MonoTime began = stage.world.mono_now();
        co_await speak(writer, {{"RPUSH {q}a x", "1"}, {"LLEN {q}a", "1"}, {"LLEN {q}b", "0"}});
        EXPECT_LT(stage.world.mono_now() - began, 50ms);
        EXPECT_EQ(co_await back.reply(), R"("x")");
    });
}

TEST(Waiters, LeaveAPipelineOfPushesInOneRequest) {
    play([](Stage& stage) -> Task<void> {
        Client waiter = co_await blocked_in(stage, "BLPOP q 0");
        const std::uint64_t requests = stage.cluster.requests;
        Client writer = co_await blocked_in(stage, "RPUSH q x\r\nSET a 1\r\nRPUSH q y");
        EXPECT_EQ(co_await waiter.reply(), R"(["q", "x"])");
        EXPECT_EQ(stage.cluster.requests, requests + 2);
    });
}

TEST(Waiters, HoldAWriterBackForASecondAtMost) {
    play([](Stage& stage) -> Task<void> {
        Client waiter = co_await blocked_in(stage, "BLPOP q 0");
        Client writer = co_await stage.connect();
        stage.cluster.round = 5s;
        const MonoTime began = stage.world.mono_now();
        co_await speak(writer, {{"RPUSH q x", "1"}});
        EXPECT_LT(stage.world.mono_now() - began, 6100ms);
        EXPECT_EQ(co_await waiter.reply(), R"(["q", "x"])");
    });
}

TEST(Waiters, WaitOnWhileTheKeyHasAnotherType) {
    play([](Stage& stage) -> Task<void> {
        Client ranks = co_await blocked_in(stage, "BZPOPMIN {q} 0");
        Client reader = co_await blocked_in(stage, "XREAD BLOCK 0 STREAMS {q} $");
        Client either = co_await blocked_in(stage, "BLPOP {q} {q}other 0");
        Client mover = co_await blocked_in(stage, "BLMOVE {q} {q}moved LEFT LEFT 0");
        Client writer = co_await blocked_in(stage, "SET {q} text");
        EXPECT_EQ(co_await writer.reply(), "OK");
        EXPECT_TRUE((co_await writer.ask("BLPOP {q} 0")).contains("WRONGTYPE"));
        co_await speak(writer, {{"RPUSH {q}other x", "1"},
                                {"DEL {q}", "1"},
                                {"RPUSH {q} y", "1"},
                                {"ZADD {q} 1 z", "1"},
                                {"XADD {q} 1-1 f v", R"("1-1")"}});
        EXPECT_EQ(co_await either.reply(), R"(["{q}other", "x"])");
        EXPECT_EQ(co_await mover.reply(), R"("y")");
        EXPECT_EQ(co_await ranks.reply(), R"(["{q}", "z", "1"])");
        EXPECT_EQ(co_await reader.reply(), R"([["{q}", [["1-1", ["f", "v"]]]]])");
    });
}

// The first waiter is woken, and fails. Returns what the second one gets.
std::string what_the_next_waiter_gets(const std::string& push) {
    std::string reply;
    talk([&](Stage& stage, Client& writer) -> Task<void> {
        co_await speak(writer, {{"SET {q}text 1", "OK"}});
        Client first = co_await blocked_in(stage, "BLMOVE {q} {q}text LEFT LEFT 0");
        Client second = co_await blocked_in(stage, "BLPOP {q} 5");
        co_await speak(writer, {{push, "1"}});
        EXPECT_TRUE((co_await first.reply()).contains("WRONGTYPE"));
        reply = co_await second.reply();
    });
    return reply;
}

// It names no key that has waiters, so it makes no offer, like a push through another node.
const std::string kQuietPush = R"lua(EVAL "return redis.call('rpush', '{q}', 'x')" 1 {q}text)lua";

// The keys a and b are in different halves of the slots. The script makes no offer.
TEST(Waiters, HearThePartitionOfEachKey) {
    talk([](Stage& stage, Client& writer) -> Task<void> {
        Client waiter = co_await blocked_in(stage, "BLPOP a b 5");
        co_await speak(writer, {{R"lua(EVAL "return redis.call('rpush', 'b', 'x')" 0)lua", "1"}});
        EXPECT_EQ(co_await waiter.reply(), R"(["b", "x"])");
    });
}

TEST(Waiters, OneThatFailsPassesItsTurnOn) {
    EXPECT_EQ(what_the_next_waiter_gets("RPUSH {q} x"), R"(["{q}", "x"])");
    EXPECT_EQ(what_the_next_waiter_gets(kQuietPush), R"(["{q}", "x"])");
}

#if DISTKV_MUTANTS
TEST(WaitersMutants, OneThatFailsKeepsItsTurn) {
    const base::PlantedBug bug("resp_keeps_the_turn");
    EXPECT_EQ(what_the_next_waiter_gets(kQuietPush), "(nil)");
}
#endif

}  // namespace
}  // namespace distkv::resp
