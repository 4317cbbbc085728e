#include "model/journal.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

TEST(JournalQuery, HasGoldenBytes) {
    const JournalQuery query{.context = {.keyspace = {2}, .level = Level::kPrefix},
                             .policy_version = 3,
                             .epoch = 4,
                             .slot = {5},
                             .after = {6},
                             .bytes_max = 7,
                             .insists = true,
                             .key = "k"};
    EXPECT_EQ(base::hex(encode(query)), "01020304050600000000000000070101016b");
    EXPECT_EQ(decode_journal_query(encode(query)).value(), query);
}

TEST(JournalPage, HasGoldenBytes) {
    const Change change{.at = {1},
                        .slot = {2},
                        .key = "k",
                        .event = "e",
                        .client = "c",
                        .type = 't',
                        .is_whole = true,
                        .value = "v",
                        .elements = {{"n", "w"}},
                        .expires_ms = 3,
                        .flushed_until = {4},
                        .client_region = {5},
                        .home = {6},
                        .cause = {7}};
    const JournalPage page{.until = {5}, .has_more = true, .newest = {6}, .changes = {change}};
    EXPECT_EQ(base::hex(encode(page)),
              "010500000000000000010600000000000000"
              "01010000000000000002016b0165016374"
              "0101017601016e010177010304050607");
    EXPECT_EQ(decode_journal_page(encode(page)).value(), page);
}

}  // namespace
}  // namespace distkv::model
