// The deep test compares these commands with Redis 8 and Valkey 9. These cases need neither.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

TEST(Conditions, OnlyTheExpectedValueIsReplacedOrDeleted) {
    expect_dialogue({{"SET a 1 IFEQ 1", "(nil)"},
                     {"SET a 0", "OK"},
                     {"SET a 1 IFEQ 0", "OK"},
                     {"SET a 2 IFEQ 0 GET", R"("1")"},
                     {"SET a 2 IFEQ 1 NX", "(error) ERR syntax error"},
                     {"DELIFEQ a 2", "0"},
                     {"DELEX a IFNE 1", "0"},
                     {"DIGEST a", R"("65cd25028f98f158")"},
                     {"DELEX a IFDEQ 65CD25028F98F158", "1"},
                     {"DELEX a IFNE 1", "0"},
                     {"INCR a", "1"},
                     {"DELIFEQ a 1", "1"},
                     {"EXISTS a", "0"}});
}

TEST(Conditions, MsetexSetsAllOrNone) {
    Client client;
    speak(client, {{"MSETEX 2 a 1 b 2 NX EX 10", "1"},
                   {"MSETEX 2 c 3 b 3 NX", "0"},
                   {"MSETEX 2 a 3 c 3 XX", "0"},
                   {"MSETEX 2 a 3 b 3 EX 0", "(error) ERR invalid expire time in 'msetex' command"},
                   {"MSETEX 1 b 4 KEEPTTL", "1"},
                   {"MGET a b c", R"(["1", "4", (nil)])"}});
    client.wait(std::chrono::seconds(10));
    EXPECT_EQ(client.ask("EXISTS a b"), "0");
}

TEST(Conditions, DelexOnlyEmptiesAnEventStream) {
    Client client;
    speak(client, {{"EAPPEND e 0 first type data", "1"}, {"DELEX e", "1"}});
    EXPECT_TRUE(client.ask("EAPPEND e 0 second type data").contains("WRONGVERSION"));
}

}  // namespace
}  // namespace distkv::commands
