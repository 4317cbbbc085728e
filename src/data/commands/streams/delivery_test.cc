// Tests streams in simulated time, which the comparison with Redis cannot do.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"
#include "commands/streams/fields.h"

namespace distkv::commands {
namespace {

// Group g of stream s has delivered 1-0, 2-0 and so on to ann.
Client with_pending(int entries) {
    Client client;
    EXPECT_EQ(client.ask("XGROUP CREATE s g 0 MKSTREAM"), "OK");
    for (int n = 1; n <= entries; ++n) {
        client.ask("XADD s " + std::to_string(n) + " f v");
    }
    client.ask("XREADGROUP GROUP g ann STREAMS s >");
    return client;
}

// Rounds to whole seconds, because each command takes a moment.
std::int64_t idle_seconds_of_first(Client& client) {
    const wire::RespValue pending = client.value("XPENDING s g - + 1");
    return pending.items.at(0).items.at(2).integer / 1000;
}

TEST(Streams, EntriesAreIdleSinceTheirLastDelivery) {
    Client client = with_pending(2);
    client.wait(10s);
    EXPECT_EQ(idle_seconds_of_first(client), 10);
    speak(client, {{"XPENDING s g IDLE 11000 - + 9", "[]"},
                   {"XCLAIM s g bob 11000 1 2 JUSTID", "[]"},
                   {"XCLAIM s g bob 10000 1 JUSTID", R"(["1-0"])"},
                   {"XCLAIM s g eve 10000 1 JUSTID", "[]"}});
    client.wait(3s);
    EXPECT_EQ(idle_seconds_of_first(client), 3);
    const wire::RespValue consumers = client.value("XINFO CONSUMERS s g");
    EXPECT_EQ(consumers.items.size(), 2U);
    EXPECT_EQ(consumers.items.at(0).items.at(5).integer / 1000, 13);
    EXPECT_EQ(consumers.items.at(1).items.at(5).integer / 1000, 3);
    client.ask("XREADGROUP GROUP g bob STREAMS s 0");
    EXPECT_EQ(idle_seconds_of_first(client), 0);
}

// Otherwise each poll would be a replicated write.
TEST(Streams, APollThatFindsNothingLeavesItsConsumerIdle) {
    Client client = with_pending(1);
    client.wait(10s);
    client.ask("XREADGROUP GROUP g ann STREAMS s >");
    EXPECT_EQ(client.value("XINFO CONSUMERS s g").items.at(0).items.at(5).integer / 1000, 10);
}

TEST(Streams, AConsumerIsInactiveSinceItLastTookAnEntry) {
    for (const std::uint64_t level : {1, 2}) {
        Client client = with_pending(1);
        client.feature_level = level;
        client.wait(10s);
        client.ask("XREADGROUP GROUP g ann STREAMS s 0");
        client.ask("XGROUP CREATECONSUMER s g bob");
        const auto inactive_ms = [&client](std::size_t consumer) {
            return client.value("XINFO CONSUMERS s g").items.at(consumer).items.at(7).integer;
        };
        // Release 1.0 could not read a second time, so at its level both are the same.
        EXPECT_EQ(inactive_ms(0) / 1000, level == 1 ? 0 : 10);
        EXPECT_EQ(inactive_ms(1) == -1, level == 2);
        client.ask("XCLAIM s g bob 0 1");
        client.wait(3s);
        EXPECT_EQ(inactive_ms(1) / 1000, 3);
    }
}

TEST(Streams, TheTimesOfAConsumerKeepTheirBytes) {
    EXPECT_EQ(to_stream_value(ConsumerTimes{.seen_ms = 7, .served_ms = 5}), "\1\7\5");
    EXPECT_EQ(to_stream_value(ConsumerTimes{.seen_ms = 7, .served_ms = 7}), "\1\7");
    EXPECT_EQ(from_stream_value<ConsumerTimes>("\1\7")->served_ms, 7U);
}

TEST(Streams, TrimmingCanSpareWhatAGroupNeeds) {
    Client client = with_pending(6);
    speak(client, {{"XADD s 7 f v", R"("7-0")"},
                   {"XACK s g 2 4 5 6", "4"},
                   {"XTRIM s MINID 3 ACKED", "1"},
                   {"XTRIM s MAXLEN 4 ACKED", "2"},
                   {"XTRIM s MAXLEN 0 ACKED", "1"},
                   {"XTRIM s MAXLEN 2 DELREF", "1"},
                   {"XPENDING s g", R"([1, "3-0", "3-0", [["ann", "1"]]])"}});
}

TEST(Streams, AnEntryStaysUntilEveryGroupHasAcknowledgedIt) {
    Client client = with_pending(3);
    client.ask("XGROUP CREATE s late 0");
    client.ask("XREADGROUP GROUP late bob COUNT 1 STREAMS s >");
    speak(client, {{"XACKDEL s g ACKED IDS 3 1 2 9", "[2, 2, -1]"},
                   {"XLEN s", "3"},
                   {"XACKDEL s late ACKED IDS 2 1 2", "[1, -1]"},
                   {"XDELEX s ACKED IDS 2 1 2", "[-1, 2]"},
                   {"XDELEX s DELREF IDS 1 3", "[1]"},
                   {"XPENDING s g - + 9", "[]"},
                   {"XREAD STREAMS s +", R"([["s", [["2-0", ["f", "v"]]]]])"},
                   {"XADD s 3-* f v", R"("3-1")"}});
}

TEST(Streams, AutoclaimGoesOnFromItsCursor) {
    Client client = with_pending(25);
    speak(client, {{"XAUTOCLAIM s g bob 5000 - COUNT 1", R"(["11-0", [], []])"},
                   {"XAUTOCLAIM s g bob 5000 11 COUNT 1", R"(["21-0", [], []])"},
                   {"XAUTOCLAIM s g bob 5000 21 COUNT 1", R"(["0-0", [], []])"}});
    client.wait(5s);
    speak(client, {{"XAUTOCLAIM s g bob 5000 - COUNT 2 JUSTID", R"(["3-0", ["1-0", "2-0"], []])"},
                   {"XAUTOCLAIM s g eve 5000 - COUNT 1", R"(["4-0", [["3-0", ["f", "v"]]], []])"},
                   {"XAUTOCLAIM s g eve 5000 (24 JUSTID", R"(["0-0", ["25-0"], []])"},
                   {"XPENDING s g",
                    R"([25, "1-0", "25-0", [["ann", "21"], ["bob", "2"], ["eve", "2"]]])"}});
}

TEST(Streams, DeletedEntriesArePendingUntilSomebodyClaimsThem) {
    Client client = with_pending(4);
    speak(client, {{"XDEL s 1 3", "2"}, {"XTRIM s MAXLEN 1", "1"}});
    client.wait(5s);
    speak(client, {{"XREADGROUP GROUP g ann COUNT 1 STREAMS s 0", R"([["s", [["1-0", (nil)]]]])"},
                   {"XCLAIM s g bob 60000 2", "[]"},
                   {"XAUTOCLAIM s g bob 60000 -", R"(["0-0", [], ["1-0", "3-0"]])"},
                   {"XPENDING s g", R"([1, "4-0", "4-0", [["ann", "1"]]])"}});
}

TEST(Streams, RoughTrimmingComesCloseToItsGoal) {
    expect_dialogue(
        {{"EVAL sha 1 s \"for i = 1, 5005 do redis.call('xadd', 's', i, 'f', 'v') end\"", "(nil)"},
         {"XTRIM s MAXLEN ~ 100 LIMIT 200", "200"},
         {"XTRIM s MAXLEN ~ 100", "4700"},
         {"XLEN s", "105"}});
}

// `XADD *` mostly does not load the entry that it writes. If it overlooked a hidden one, that row
// would never be trimmed. The ids are ahead of the clock, so `*` counts on from the last one.
TEST(Streams, AnIdThatIsUsedAgainLeavesNothingOfItsFormerEntry) {
    const std::string ms = "9000000000000";
    const std::string first = "XADD s " + ms + "-0 f old";
    const std::string back = "XSETID s " + ms + "-0";
    const Client::Words endings[] = {{"DEL s", first},
                                     {"PEXPIRE s 1", first},
                                     {"XDEL s " + ms + "-0", "XTRIM s MAXLEN 0", back},
                                     {"XTRIM s MAXLEN 0", back}};
    for (const std::size_t entries : {1U, 1000U}) {  // One request sweeps only some 250.
        for (const Client::Words& ending : endings) {
            SCOPED_TRACE(ending[0] + " after " + std::to_string(entries));
            Client client;
            client.ask(first);
            client.run(std::vector(entries, Client::Words{"XADD", "s", "*", "f", "old"}));
            for (const std::string& line : ending) {
                EXPECT_FALSE(client.ask(line).starts_with("(error)")) << line;
                client.wait(1s);
            }
            const std::string id = ms + "-1";
            speak(client, {{"XADD s * f new", '"' + id + '"'},
                           {"XRANGE s " + id + " +", R"([[")" + id + R"(", ["f", "new"]]])"},
                           {"XDEL s " + id, "1"},
                           {"XDEL s " + id, "0"}});
            EXPECT_EQ(client.rows(), client.stored("s").all().size());
        }
    }
}

TEST(StreamLag, IsNeverNegative) {
    Client client;
    client.ask("XADD s 1 f v");
    client.ask("XADD s 2 f v");
    client.ask("XGROUP CREATE s g 0 ENTRIESREAD 9");
    EXPECT_TRUE(client.ask("XINFO GROUPS s").contains(R"("lag", 2)"));
    client.ask("XREADGROUP GROUP g c STREAMS s >");
    EXPECT_TRUE(client.ask("XINFO GROUPS s").contains(R"("lag", 0)"));
}

}  // namespace
}  // namespace distkv::commands
