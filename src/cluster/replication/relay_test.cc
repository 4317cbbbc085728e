#include "replication/relay.h"

#include <gtest/gtest.h>

namespace distkv::replication {
namespace {

std::vector<CatchUpRequest> lacking() {
    return {{.group = {8}, .source = {7}, .after = 20, .reign = 3}, {.group = {10}, .source = {9}}};
}

Relayed relayed() {
    return {.ages = {300ns},
            .batch = {
                .echo = {},
                .parts = {
                    {.group = {8}, .what = {{7}, 20, 21, {"a"}}, .is_all = true, .closed = {9}}}}};
}

// Nodes of one cluster may run different programs: never change these expectations.
TEST(Relay, GoldenBytes) {
    EXPECT_EQ(encode(lacking()), Bytes("\x01\x02\x08\x07\x14\x03\x0a\x09\0\0", 10));
    EXPECT_EQ(encode(relayed()), Bytes("\x01\x01\xac\x02", 4) + encode(relayed().batch));
    EXPECT_EQ(decode_catch_up_requests(encode(lacking())).value(), lacking());
    EXPECT_EQ(decode_relayed(encode(relayed())).value(), relayed());
}

TEST(Relay, WhatIsCutOrLongerIsRefused) {
    const auto expect_refused = [](const Bytes& whole, const auto& read) {
        for (std::size_t size = 0; size < whole.size(); ++size) {
            EXPECT_FALSE(read(ByteView(whole).substr(0, size)).has_value()) << size;
        }
        EXPECT_FALSE(read(whole + "x").has_value());
    };
    expect_refused(encode(lacking()), decode_catch_up_requests);
    expect_refused(encode(relayed()), decode_relayed);
    Relayed without_ages = relayed();
    without_ages.ages.clear();
    EXPECT_FALSE(decode_relayed(encode(without_ages)).has_value());
}

}  // namespace
}  // namespace distkv::replication
