#include "model/past.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"

namespace distkv::model {
namespace {

const PastQuery kQuery{
    .keyspace = {1}, .policy_version = 2, .key = "k", .until = Hlc{16}, .versions_max = 3};

PastPage page() {
    PastPage page{.kept_from = Hlc{5}, .goes_on = true};
    page.versions.push_back({.at = Hlc{9}, .info = {.type = 1, .expires_ms = 2}, .value = "v"});
    page.versions.push_back({.at = Hlc{7}});
    return page;
}

TEST(Past, GoldenBytes) {
    const Bytes query("\x01\x01\x02\x01k\x10\0\0\0\0\0\0\0\x03", 14);
    EXPECT_EQ(encode(kQuery), query);
    EXPECT_EQ(decode_past_query(query).value(), kQuery);
    const Bytes answer(
        "\x01\x05\0\0\0\0\0\0\0\x01\x02"
        "\x09\0\0\0\0\0\0\0\x01\x01\x04\x01\x01v"
        "\x07\0\0\0\0\0\0\0\0\0\0",
        11 + 14 + 11);
    EXPECT_EQ(encode(page()), answer);
    EXPECT_EQ(decode_past_page(answer).value(), page());
}

TEST(Past, APageHasBeenSeenUpToItsNewestVersion) {
    EXPECT_EQ(page().newest(), Hlc{9});
    EXPECT_EQ(PastPage{.kept_from = Hlc{5}}.newest(), Hlc{5});
}

TEST(Past, TruncationsAreRefused) {
    const Bytes whole = encode(page());
    base::expect_truncations_corrupt(whole, decode_past_page);
    EXPECT_FALSE(decode_past_page(whole + "x").has_value());
    EXPECT_FALSE(decode_past_query(encode(kQuery) + "x").has_value());
}

}  // namespace
}  // namespace distkv::model
