// Tests HyperLogLogs where a comparison with Redis cannot: large counts, time and our differences.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

using namespace std::chrono_literals;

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

TEST(HyperLogLogs, OneIsCalledAStringButCannotBeReadAsOne) {
    expect_dialogue({
        {"PFADD a x", "1"},
        {"TYPE a", "string"},
        {"GET a", "(error) WRONGTYPE Operation against a key holding the wrong kind of value"},
    });
}

}  // namespace
}  // namespace distkv::commands
