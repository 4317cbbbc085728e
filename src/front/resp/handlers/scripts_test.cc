// Tests scripts where a comparison with Redis cannot: bounds, caches and dumps. The comparison is
// in testdata/redis/scripts.txt.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"
#include "wire/crypto.h"

namespace distkv::resp {
namespace {

std::string load_of(const std::string& library, const std::string& function) {
    return "FUNCTION LOAD \"#!lua name=" + library + "\\nredis.register_function('" + function +
           "', function() return 7 end)\"";
}

TEST(Scripts, ThatPassABoundChangeNothing) {
    const std::string endless = "EVAL \"redis.call('set', 'a', 2) while true do end\" 1 a";
    const std::string ended =
        "(error) ERR the script does too much work; it was aborted, and its writes were rolled "
        "back";
    expect_dialogue({{"SET a 1", "OK"},
                     {endless, ended},
                     {"MULTI", "OK"},
                     {"INCR a", "QUEUED"},
                     {endless, "QUEUED"},
                     {"EXEC", ended},
                     {"GET a", "\"1\""}});
}

TEST(Scripts, SelectOnlyTheDatabaseThatTheyAreIn) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string select = "EVAL \"return redis.call('select', ARGV[1])\" 0 ";
        co_await speak(client, {{select + "0", "OK"}, {"SELECT 1", "OK"}, {select + "1", "OK"}});
        for (const char* other : {"0", "11", "''"}) {
            const std::string said = co_await client.ask(select + other);
            EXPECT_TRUE(said.contains("SELECT of another database")) << said;
        }
    });
}

TEST(Scripts, HearWhyTheyCannotCallWhatRedisAllows) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string call = "EVAL \"return redis.call(unpack(ARGV))\" 0 ";
        const std::pair<const char*, const char*> kCases[] = {
            {"FLUSHDB", "'flushdb' empties partitions"},
            {"FLUSHALL ASYNC", "'flushall' empties partitions"},
            {"LASTSAVE", "'lastsave' needs what only"},
            {"COMMAND COUNT", "'command' needs what only"},
            {"SLOWLOG LEN", "'slowlog' needs what only"},
            {"PUBSUB NUMPAT", "'pubsub|numpat' needs what only"},
            {"CLUSTER INFO", "'cluster|info' needs what only"}};
        for (const auto& [words, why] : kCases) {
            const std::string said = co_await client.ask(call + words);
            EXPECT_TRUE(said.contains(why)) << said;
        }
        co_await speak(client, {{call + "WAIT 1 0", "0"}});
    });
}

TEST(Scripts, AreKnownToTheRestOfTheirPipeline) {
    talk([](Stage&, Client& client) -> Task<void> {
        co_await speak(client, {{"SELECT 1", "OK"}});
        const std::string code = "return redis.call('incr', 'n')";
        const std::string by_sha = "EVALSHA " + wire::sha1_hex(code) + " 0\r\n";
        co_await client.send("EVAL \"" + code + "\" 0\r\n" + by_sha + "GET n\r\nSCRIPT FLUSH\r\n" +
                             by_sha);
        for (const char* reply :
             {"1", "2", "\"2\"", "OK", "(error) NOSCRIPT No matching script. Please use EVAL."}) {
            EXPECT_EQ(co_await client.reply(), reply);
        }
    });
}

TEST(Scripts, WithoutKeysAreNotSentElsewhere) {
    play(
        [](Stage& stage) -> Task<void> {
            std::swap(stage.cluster.served[0].members[0], stage.cluster.served[0].members[1]);
            Client client = co_await stage.connect();
            co_await speak(client, {{"EVAL 'return 1' 0", "1"},
                                    {"EVAL 'return 1' 1 bar", "(error) MOVED 5061 10.0.0.2:7001"}});
        },
        {}, Clients::kClusterAware);
}

TEST(ScriptCache, ForgetsWhatIsNotUsed) {
    lua::Interpreter interpreter;
    ScriptCache cache;
    const Bytes used = (*cache.load("return 1", interpreter))->sha;
    const Bytes unused = (*cache.load("return 2", interpreter))->sha;
    for (std::size_t i = 0; i < 40; ++i) {
        EXPECT_TRUE(cache.load(std::string(kScriptBytesMax - i, ' '), interpreter).has_value());
        EXPECT_NE(cache.find(used), nullptr);
    }
    EXPECT_EQ(cache.find(unused), nullptr);
    EXPECT_FALSE(cache.load(std::string(kScriptBytesMax + 1, ' '), interpreter).has_value());
}

TEST(Functions, ComeFromTheSettingsOfTheCluster) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{load_of("one", "f"), "\"one\""}, {"FCALL f 0", "7"}});
        std::vector<model::SettingChange> elsewhere = {
            {"library:one",
             "#!lua name=one\nredis.register_function('f', function() return 8 end)"},
            {"other", "stays"}};
        EXPECT_TRUE(co_await stage.cluster.change_settings(elsewhere, stage.service.budget()));
        co_await speak(client, {{"FCALL f 0", "8"}, {"FUNCTION FLUSH", "OK"}});
        EXPECT_EQ(stage.cluster.settings().texts.size(), 1U);
    });
}

TEST(Functions, AreRestoredFromADump) {
    const std::string dump =
        "\"\\x01\\x44#!lua name=one\\nredis.register_function('f', function() return 7 end)"
        "\\x8d\\x1a\\xc9\\x13\"";
    talk([&](Stage&, Client& client) -> Task<void> {
        co_await speak(client, {{"FUNCTION RESTORE " + dump, "OK"}, {"FCALL f 0", "7"}});
        EXPECT_TRUE((co_await client.ask("FUNCTION DUMP")).ends_with("end)\x8d\x1a\xc9\x13\""));
        co_await speak(
            client,
            {{"FUNCTION RESTORE " + dump, "(error) ERR Library one already exists"},
             {"FUNCTION RESTORE " + dump + " REPLACE", "OK"},
             {"FUNCTION DELETE one", "OK"},
             {load_of("two", "f"), "\"two\""},
             {"FUNCTION RESTORE " + dump + " REPLACE", "(error) ERR Function f already exists"},
             {"FUNCTION RESTORE " + dump + " FLUSH", "OK"},
             {"FUNCTION DELETE two", "(error) ERR Library not found"}});
    });
}

}  // namespace
}  // namespace distkv::resp
