// Tests the commands about the connection, the node and the cluster.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

TEST(Connections, Greetings) {
    expect_dialogue({
        {"PING", "PONG"},
        {"ping hello", "\"hello\""},
        {"PING a b", "(error) ERR wrong number of arguments for 'ping' command"},
        {"ECHO hello", "\"hello\""},
        {"HELLO",
         "[\"server\", \"distkv\", \"version\", \"7.2.0\", \"proto\", 2, \"id\", 1, "
         "\"mode\", \"standalone\", \"role\", \"master\", \"availability_zone\", \"eu-west\", "
         "\"modules\", []]"},
        {"HELLO 4", "(error) NOPROTO unsupported protocol version"},
        {"HELLO x", "(error) ERR Protocol version is not an integer or out of range"},
        {"HELLO 3 NAME", "(error) ERR Syntax error in HELLO option 'NAME'"},
        {"GET none", "(nil)"},
        {"HELLO 3 SETNAME me",
         "{\"server\": \"distkv\", \"version\": \"7.2.0\", \"proto\": 3, "
         "\"id\": 1, \"mode\": \"standalone\", \"role\": \"master\", "
         "\"availability_zone\": \"eu-west\", \"modules\": []}"},
        {"CLIENT GETNAME", "\"me\""},
        {"CONFIG GET save", "{\"save\": \"\"}"},
        {"HELLO 2",
         "[\"server\", \"distkv\", \"version\", \"7.2.0\", \"proto\", 2, \"id\", 1, "
         "\"mode\", \"standalone\", \"role\", \"master\", \"availability_zone\", \"eu-west\", "
         "\"modules\", []]"},
        {"CONFIG GET save", "[\"save\", \"\"]"},
        {"HELLO 3",
         "{\"server\": \"distkv\", \"version\": \"7.2.0\", \"proto\": 3, \"id\": 1, "
         "\"mode\": \"standalone\", \"role\": \"master\", \"availability_zone\": \"eu-west\", "
         "\"modules\": []}"},
        {"RESET", "RESET"},
        {"CLIENT GETNAME", "(nil)"},
        {"CONFIG GET save", "[\"save\", \"\"]"},
        {"READONLY", "OK"},
        {"READWRITE", "OK"},
    });
}

TEST(Connections, ThereAreNoUsers) {
    const std::string wrong =
        "(error) WRONGPASS invalid username-password pair or user is disabled.";
    expect_dialogue({
        {"AUTH secret",
         "(error) ERR AUTH <password> called without any password configured for the default "
         "user. Are you sure your configuration is correct?"},
        {"AUTH default secret", "OK"},
        {"AUTH me secret", wrong},
        {"AUTH default secret more", "(error) ERR syntax error"},
        {"HELLO 3 AUTH me secret", wrong},
        {"CONFIG GET save", "(error) NOAUTH Authentication required, since a login has failed."},
        {"HELLO 3 AUTH default secret SETNAME me",
         "{\"server\": \"distkv\", \"version\": \"7.2.0\", \"proto\": 3, \"id\": 1, "
         "\"mode\": \"standalone\", \"role\": \"master\", \"availability_zone\": \"eu-west\", "
         "\"modules\": []}"},
        {"CLIENT GETNAME", "\"me\""},
    });
}

TEST(Connections, Client) {
    expect_dialogue({
        {"CLIENT ID", "1"},
        {"CLIENT GETNAME", "(nil)"},
        {"CLIENT SETNAME worker-7", "OK"},
        {"CLIENT GETNAME", "\"worker-7\""},
        {"CLIENT SETNAME \"two words\"",
         "(error) ERR Client names cannot contain spaces, newlines or special characters."},
        {"CLIENT SETINFO LIB-NAME redis-py", "OK"},
        {"CLIENT SETINFO lib-ver 5.0", "OK"},
        {"CLIENT SETINFO LIB-COLOUR red", "(error) ERR Unrecognized option 'LIB-COLOUR'"},
        {"CLIENT SETINFO LIB-VER \"a b\"",
         "(error) ERR lib-ver cannot contain spaces, newlines or special characters."},
        {"CLIENT NO-EVICT on", "OK"},
        {"CLIENT NO-TOUCH maybe", "(error) ERR syntax error"},
        {"CLIENT DANCE", "(error) ERR unknown subcommand 'DANCE'. Try CLIENT HELP."},
        {"CLIENT", "(error) ERR wrong number of arguments for 'client' command"},
        {"CLIENT ID 7", "(error) ERR wrong number of arguments for 'client|id' command"},
        {"CLIENT|ID", "(error) ERR unknown command 'CLIENT|ID', with args beginning with: "},
    });
    talk([](Stage&, Client& client) -> Task<void> {
        co_await speak(client, {{"CLIENT SETNAME me", "OK"}, {"SELECT other", "OK"}});
        const std::string info = co_await client.ask("CLIENT INFO");
        EXPECT_TRUE(info.starts_with("\"id=1 addr=node-1")) << info;
        EXPECT_TRUE(info.contains(" name=me age=0 idle=0 flags=N db=other sub=0 ")) << info;
    });
}

TEST(Connections, UnknownCommandsSayWhatTheyWere) {
    expect_dialogue({
        {"FOO", "(error) ERR unknown command 'FOO', with args beginning with: "},
        {"foo bar \"x y\"",
         "(error) ERR unknown command 'foo', with args beginning with: 'bar' 'x y' "},
        {"FOO a\\r\\n", "(error) ERR unknown command 'FOO', with args beginning with: 'a\\r\\n' "},
        {std::string(300, 'F'),
         "(error) ERR unknown command '" + std::string(128, 'F') + "', with args beginning with: "},
    });
}

TEST(Connections, TheCommandsOfModulesAreNotBuilt) {
    talk([](Stage&, Client& client) -> Task<void> {
        for (const char* const line :
             {"JSON.GET a", "ft.search i *", "FT._LIST", "BF.ADD a b", "CF.ADD a b", "CMS.INFO a",
              "TOPK.LIST a", "TDIGEST.MIN a", "TS.GET a", "EVAL \"redis.call('ts.get')\" 0"}) {
            EXPECT_TRUE((co_await client.ask(line)).contains("is not built")) << line;
        }
        for (const char* const line : {"JSON", "JSONS.GET a", ".", "GET.a"}) {
            EXPECT_TRUE((co_await client.ask(line)).contains("unknown command")) << line;
        }
    });
}

TEST(Connections, WhatRedisHasAndIsNotHereIsSaid) {
    const std::string is_not = " is not implemented yet; COMMAND LIST shows what is";
    expect_dialogue({
        {"LOLWUT", "(error) ERR 'LOLWUT'" + is_not},
        {"swapdb 0 1", "(error) ERR 'swapdb'" + is_not},
        {"MOVE a 1", "(error) ERR 'MOVE'" + is_not},
        {"CLIENT CAPA x", "(error) ERR 'client|capa'" + is_not},
        {"MULTI", "OK"},
        {"SWAPDB 1 2", "(error) ERR 'SWAPDB'" + is_not},
        {"EXEC", "(error) EXECABORT Transaction discarded because of previous errors."},
    });
}

TEST(Connections, Commands) {
    expect_dialogue({
        {"COMMAND INFO get none",
         "[[\"get\", 2, [readonly, fast], 1, 1, 1, [@read, @string, @fast], [], [], []], (nil)]"},
        {"COMMAND DOCS Get",
         "[\"get\", [\"summary\", \"Returns the string value of a key.\", \"since\", \"1.0.0\", "
         "\"group\", "
         "\"string\"]]"},
        {"COMMAND GETKEYS MSET a 1 b 2", "[\"a\", \"b\"]"},
        {"COMMAND GETKEYS DEL a b c", "[\"a\", \"b\", \"c\"]"},
        {"COMMAND GETKEYS GET a", "[\"a\"]"},
        {"COMMAND GETKEYS PING", "(error) ERR The command has no key arguments"},
        {"COMMAND GETKEYS FOO", "(error) ERR Invalid command specified"},
        {"COMMAND GETKEYS GET", "(error) ERR Invalid number of arguments specified for command"},
        {"COMMAND LIST FILTERBY PATTERN mset*", "[\"mset\", \"msetex\", \"msetnx\"]"},
        {"COMMAND LIST FILTERBY ACLCAT transaction",
         "[\"begin\", \"commit\", \"discard\", \"exec\", \"multi\", \"rollback\", \"unwatch\", "
         "\"watch\"]"},
        {"COMMAND LIST FILTERBY COLOUR red", "(error) ERR syntax error"},
    });
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string count = co_await client.ask("COMMAND COUNT");
        for (const std::string line : {"COMMAND", "COMMAND LIST", "COMMAND INFO"}) {
            co_await client.send(line + "\r\n");
            EXPECT_EQ(std::to_string((co_await client.value()).items.size()), count) << line;
        }
        co_await client.send("COMMAND DOCS\r\n");
        EXPECT_EQ(std::to_string((co_await client.value()).items.size() / 2), count);
    });
}

TEST(Connections, TheNode) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::string info = co_await client.ask("INFO");
        for (const char* line :
             {"# Server\r\n", "redis_version:7.2.0\r\n", "distkv_version:test\r\n",
              "\r\n# Clients\r\nconnected_clients:1\r\n", "total_commands_processed:1\r\n",
              "cluster_enabled:0\r\n", "cluster_known_nodes:3\r\n", "role:master\r\n",
              "loading:0\r\n", "# Keyspace\r\n"}) {
            EXPECT_TRUE(info.contains(line)) << line << " in " << info;
        }
        const std::string part = co_await client.ask("INFO clients");
        EXPECT_TRUE(part.starts_with("\"# Clients\r\n")) << part;
        EXPECT_FALSE(part.contains("# Server")) << part;
        co_await speak(client,
                       {{"INFO weather", "\"\""},
                        {"INFO keyspace", "\"# Keyspace\r\n\""},
                        {"MSET a 1 b 2", "OK"},
                        {"INFO keyspace", "\"# Keyspace\r\ndb0:keys=2,expires=0,avg_ttl=0\r\n\""}});
        co_await client.send("TIME\r\n");
        const wire::RespValue time = co_await client.value();
        EXPECT_EQ(time.items.size(), 2U);
        const auto now = time::to_micros(stage.world.wall_now().time_since_epoch());
        EXPECT_LE(now / 1'000'000 - std::stoll(time.items.at(0).text), 1);
        EXPECT_LT(std::stoll(time.items.at(1).text), 1'000'000);
        co_await speak(client, {{"CONFIG GET maxmemory* appendonly",
                                 "[\"appendonly\", \"yes\", \"maxmemory\", \"0\", "
                                 "\"maxmemory-policy\", \"noeviction\"]"}});
    });
}

TEST(Connections, TheCluster) {
    const std::string one(39, '0');
    talk([&](Stage& stage, Client& client) -> Task<void> {
        std::swap(stage.cluster.served[1].members[0], stage.cluster.served[1].members[1]);
        co_await speak(
            client,
            {{"CLUSTER SLOTS", "[[0, 8191, [\"10.0.0.1\", 7001, \"" + one +
                                   "1\", []], [\"10.0.0.2\", 7001, \"" + one +
                                   "2\", []]], [8192, 16383, [\"10.0.0.2\", 7001, \"" + one +
                                   "2\", []], [\"10.0.0.1\", 7001, \"" + one + "1\", []]]]"},
             {"CLUSTER MYID", "\"" + one + "1\""},
             {"CLUSTER KEYSLOT foo", "12182"},
             {"CLUSTER KEYSLOT {foo}bar", "12182"},
             {"CLUSTER NODES", "\"" + one + "1 10.0.0.1:7001@0 myself,master - 0 0 0 connected " +
                                   "0-8191\n" + one +
                                   "2 10.0.0.2:7001@0 master - 0 0 0 connected 8192-16383\n\""},
             {"CLUSTER MEET x",
              "(error) ERR 'cluster|meet' is not implemented yet; COMMAND LIST shows what is"}});
        stage.cluster.served[1].led = false;
        const std::string info = co_await client.ask("CLUSTER INFO");
        EXPECT_TRUE(info.contains("cluster_state:fail\r\n")) << info;
        EXPECT_TRUE(info.contains("cluster_slots_ok:8192\r\n")) << info;
        co_await speak(client, {{"CLUSTER NODES",
                                 "\"" + one + "1 10.0.0.1:7001@0 myself,master - 0 0 0 connected " +
                                     "0-8191\n" + one + "2 10.0.0.2:7001@0 slave " + one +
                                     "1 0 0 0 connected\n\""}});
        const std::string shards = co_await client.ask("CLUSTER SHARDS");
        EXPECT_TRUE(shards.starts_with("[[\"slots\", [0, 8191], \"nodes\", [[\"id\", \"" + one +
                                       "1\", \"port\", 7001, \"ip\", \"10.0.0.1\""))
            << shards;
    });
}

}  // namespace
}  // namespace distkv::resp
