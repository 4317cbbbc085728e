// A replica applies the changes of a leader that may run another release. So a workspace must log
// what that of release 1.0 did, byte for byte. If it failed to name a superseded version, for
// example, that version would show again once its tombstone is trimmed.

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "base/rng.h"
#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

struct RecordedWork {
    const char* name;
    std::vector<std::string> lines;  // K stands for a key, N for a number, and M for a member.
    std::uint32_t checksum;          // Of the changes that the sources of 1.0.0 have made.
};

Client::Words drawn_from(const std::string& line, base::Rng& rng) {
    Client::Words words;
    for (const auto piece : std::views::split(line, ' ')) {
        const std::string word(piece.begin(), piece.end());
        const std::uint64_t n = rng.below(400);
        words.push_back(word == "K"   ? "key" + std::to_string(n % 3)
                        : word == "N" ? std::to_string(n + 1)
                        : word == "M"
                            ? std::string(n % 5 * 30, n % 2 == 0 ? 'm' : '\0') + std::to_string(n)
                            : word);
    }
    return words;
}

class RecordedChanges : public testing::TestWithParam<RecordedWork> {};

TEST_P(RecordedChanges, AreMadeAgain) {
    const std::vector<std::string>& lines = GetParam().lines;
    base::Rng rng(1);
    Client client;
    for (int n = 1; n <= 500; ++n) {
        std::vector<Client::Words> request(1 + rng.below(4));
        std::ranges::generate(request,
                              [&] { return drawn_from(lines[rng.below(lines.size())], rng); });
        client.run(n == 400 ? std::vector<Client::Words>{{"DEL", "c"}} : request);
    }
    EXPECT_GT(client.logged().size(), 30'000U);
    EXPECT_EQ(base::crc32c(client.logged()), GetParam().checksum);
}

const RecordedWork kRecordedWork[] = {
    {"Strings",
     {"SET K N", "SET K M PX N", "INCRBY K N", "APPEND K N", "DEL K", "PEXPIRE K 3", "PERSIST K"},
     0xb7b3e31},
    {"Hashes",
     {"HSET c M N M M N N", "HINCRBY c M N", "HDEL c M", "HPEXPIRE c N FIELDS 1 M"},
     0x7ed197f0},
    {"Lists",
     {"LPUSH c M M", "RPUSH c M M M", "LPOP c", "RPOP c", "LSET c N M", "LINSERT c AFTER M N"},
     0x5e2bdb8c},
    {"SortedSets", {"ZADD c N M N M 7 M", "ZINCRBY c N M", "ZREM c M", "ZPOPMIN c"}, 0x467efea4},
    {"Streams", {"XADD c * M N", "XADD c MAXLEN 300 * M N"}, 0x7e84da70},
    {"ChangingTypes",
     {"SADD K M M M M M M M", "HSET K M N", "RPUSH K M", "LPOP K", "PFADD K N", "SET K N", "DEL K",
      "PEXPIRE K 2", "RENAME K K"},
     0xee82808e}};

INSTANTIATE_TEST_SUITE_P(OfRelease1, RecordedChanges, testing::ValuesIn(kRecordedWork),
                         [](const auto& each) { return each.param.name; });

}  // namespace
}  // namespace distkv::commands
