// No reaper runs here, so expired fields are still stored.

#include <gtest/gtest.h>

#include "commands/dialogue_test.h"
#include "crdt/liveness.h"

namespace distkv::commands {
namespace {

// The hash `h` has b=2, which stays, and a=1, which has expired.
Client with_an_expired_field() {
    Client client;
    speak(client, {{"HSET h a 1 b 2", "2"}, {"HPEXPIRE h 50 FIELDS 2 a c", "[1, -2]"}});
    client.wait(std::chrono::milliseconds(50));
    return client;
}

TEST(FieldLifetimes, AFieldLivesUntilItsMillisecond) {
    expect_dialogue({{"HSETEX h PX 3 FIELDS 1 a 1", "1"},
                     {"HTTL h FIELDS 1 a", "[1]"},
                     {"HPTTL h FIELDS 1 a", "[1]"},
                     {"HPTTL h FIELDS 1 a", "[-2]"}});
}

TEST(FieldLifetimes, NoCommandSeesAnExpiredField) {
    const Dialogue kCases[] = {
        {{"HGET h a", "(nil)"}, {"HEXISTS h a", "0"}, {"HSTRLEN h a", "0"}, {"HLEN h", "1"}},
        {{"HGETALL h", R"(["b", "2"])"}, {"HKEYS h", R"(["b"])"}, {"HVALS h", R"(["2"])"}},
        {{"HSCAN h 0", R"(["0", ["b", "2"]])"}, {"HRANDFIELD h 5", R"(["b"])"}},
        {{"HDEL h a", "0"}, {"HLEN h", "1"}},
        {{"HSET h a 5", "1"}, {"HKEYS h", R"(["b", "a"])"}},
        {{"HSETEX h KEEPTTL FNX FIELDS 1 a 5", "1"}, {"HTTL h FIELDS 1 a", "[-1]"}},
        {{"HINCRBY h a 5", "5"}, {"HGET h a", R"("5")"}, {"HTTL h FIELDS 1 a", "[-1]"}},
        {{"HPERSIST h FIELDS 1 a", "[-2]"}, {"HEXPIRE h 9 FIELDS 1 a", "[-2]"}},
        {{"RENAME h g", "OK"}, {"HKEYS g", R"(["b"])"}},
        {{"HDEL h b a", "1"}, {"EXISTS h", "0"}, {"HSET h c 1", "1"}, {"HLEN h", "1"}}};
    for (const Dialogue& dialogue : kCases) {
        Client client = with_an_expired_field();
        speak(client, dialogue);
        EXPECT_EQ(client.stored("h").summary.expiring,
                  crdt::summarize(client.stored("h")).expiring);
    }
}

TEST(FieldLifetimes, TheKeyGoesWithItsLastField) {
    for (const bool key_expires : {false, true}) {
        for (const char* const write :
             {"SET h 1 NX", "INCR h", "APPEND h x", "SADD h m", "HSET h a 1", "PFADD h x"}) {
            SCOPED_TRACE(write);
            Client client = with_an_expired_field();
            client.ask(key_expires ? "EXPIRE h 1000" : "PERSIST h");
            speak(client,
                  {{"HPEXPIRE h 1 FIELDS 1 b", "[1]"}, {"TYPE h", "none"}, {"TTL h", "-2"}});
            EXPECT_EQ(client.ask(write), Client().ask(write));
            speak(client, {{"TTL h", "-1"}, {"DEL h", "1"}});
            EXPECT_TRUE(client.stored("h").empty());
        }
    }
}

TEST(FieldLifetimes, PicksAndScansOfALargeHashSkipThem) {
    Client client;
    std::set<std::string> living;
    for (int i = 0; i < 900; ++i) {
        const std::string name = std::to_string(i);
        client.ask_in_words(
            {"HSETEX", "h", "EX", i % 3 == 0 ? "90" : "5", "FIELDS", "1", name, "v"});
        if (i % 3 == 0) {
            living.insert(name);
        }
    }
    client.wait(std::chrono::seconds(5));
    EXPECT_EQ(client.ask("HLEN h"), "300");
    for (const wire::RespValue& reply :
         {client.value("HRANDFIELD h 900"), client.value("HKEYS h"),
          client.value("HSCAN h 0 COUNT 900 NOVALUES").items.at(1)}) {
        std::set<std::string> names;
        for (const wire::RespValue& item : reply.items) {
            names.insert(item.text);
        }
        EXPECT_EQ(names, living);
    }
}

TEST(FieldLifetimes, ADumpHasThem) {
    Client client = with_an_expired_field();
    speak(client,
          {{"HSETEX h PXAT 1900000000000 FIELDS 1 c 3", "1"}, {"HSETEX h PX 2 FIELDS 1 d 4", "1"}});
    EXPECT_EQ(client.ask_in_words({"RESTORE", "g", "0", client.value("DUMP h").text}), "OK");
    EXPECT_EQ(client.ask("HPEXPIRETIME g FIELDS 4 a b c d"), "[-2, -1, 1900000000000, -2]");
}

}  // namespace
}  // namespace distkv::commands
