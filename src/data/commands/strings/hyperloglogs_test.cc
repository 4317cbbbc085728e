// Tests HyperLogLogs where a comparison with Redis cannot: large counts, time and our differences.
#include <gtest/gtest.h>

#include "commands/copies/pieces.h"
#include "commands/dialogue_test.h"
#include "commands/keys/dump.h"
#include "commands/workspace.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {
namespace {

TEST(HyperLogLogs, OverlappingCountsMergeWithinTheirError) {
    Client client;
    for (int thousand = 0; thousand < 60; ++thousand) {
        std::string elements;
        for (int i = 0; i < 1000; ++i) {
            elements += " " + std::to_string((thousand * 1000) + i);
        }
        client.ask((thousand < 40 ? "PFADD {t}a" : "PFADD {t}b") + elements);
        client.ask((thousand < 20 ? "PFADD {t}a" : "PFADD {t}b") + elements);
    }
    EXPECT_NEAR(std::stoi(client.ask("PFCOUNT {t}a")), 40'000, 1000);
    const std::string both = client.ask("PFCOUNT {t}a {t}b");
    EXPECT_NEAR(std::stoi(both), 60'000, 1500);
    speak(client, {{"PFMERGE {t}a {t}b", "OK"}, {"PFCOUNT {t}a", both}});
}

TEST(HyperLogLogs, AnExpiredOneBeginsAnew) {
    Client client;
    speak(client, {{"PFADD a x y", "1"}, {"EXPIRE a 1", "1"}});
    client.wait(2s);
    speak(client, {{"PFADD a x", "1"}, {"PFCOUNT a", "1"}, {"TTL a", "-1"}});
}

TEST(HyperLogLogs, ItsStringIsInDumpsAndFeedsAndCanBeSetAgain) {
    Client client;
    crdt::Sketch sketch;
    for (int thousand = 0; thousand < 4; thousand += 2) {  // It is sparse at first, and then dense.
        Client::Words words{"PFADD", "a"};
        for (int i = 0; i < 1000 * (1 + thousand); ++i) {
            sketch.add(words.emplace_back(std::to_string((thousand * 1000) + i)));
        }
        client.ask_in_words(words);
        const Bytes string = client.value("GET a").text;
        EXPECT_EQ(string.at(4), thousand == 0 ? 1 : 0);
        EXPECT_EQ(decode_dump(client.value("DUMP a").text)->bytes, string);
        EXPECT_EQ(shown_text({.type = std::to_underlying(crdt::Type::kHyperLogLog),
                              .value = sketch.encode()}),
                  string);
        client.ask_in_words({"SET", "b", string});
        EXPECT_EQ(client.ask("PFCOUNT b"), client.ask("PFCOUNT a"));
    }
}

// Otherwise an MGET of thousands of them would hold the reactor.
TEST(HyperLogLogs, MakingItsStringCountsAsWork) {
    struct CountingSource : WholeKeys {
        using WholeKeys::WholeKeys;
        Result<void> spend(std::uint64_t work) override { return allowance.spend(work); }
        Allowance allowance;
    };
    Client client;
    speak(client, {{"PFADD sketch x", "1"}, {"SET string x", "OK"}});
    const auto work_of_get = [&client](const Bytes& key) {
        CountingSource source([&](ByteView) { return &client.stored(key); });
        Workspace keys(source);
        keys.begin({UINT64_MAX / 2}, {});
        EXPECT_TRUE(keys.run({key, model::Get{}}));
        return source.allowance.spent;
    };
    EXPECT_GE(work_of_get("sketch"), work_of_get("string") + 20);
}

TEST(HyperLogLogs, ADumpKeepsItsTypeWhileNodesOfReleaseOneMayRestoreIt) {
    Client client;
    client.feature_level = 1;
    client.ask("PFADD a x");
    EXPECT_EQ(decode_dump(client.value("DUMP a").text)->type, crdt::Type::kHyperLogLog);
}

TEST(HyperLogLogs, ADumpOfReleaseOneIsRestored) {
    Client client;
    crdt::Sketch sketch;
    sketch.add("x");
    const Bytes dump = encode_dump({.type = crdt::Type::kHyperLogLog, .bytes = sketch.encode()});
    EXPECT_EQ(client.ask_in_words({"RESTORE", "a", "0", dump}), "OK");
    speak(client, {{"PFADD a x", "0"}, {"PFCOUNT a", "1"}});
}

}  // namespace
}  // namespace distkv::commands
