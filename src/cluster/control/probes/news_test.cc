// The encoding of news: old bytes must stay readable, and damaged bytes must be refused.
#include <gtest/gtest.h>

#include "control/probes/address_gossip.h"

namespace distkv::control {
namespace {

const News kNews{.disk = {.used_bytes = 300, .free_bytes = 5, .is_short = true},
                 .hears = {{2}, {7}},
                 .seats = {{.node = {1}, .replica = {4}, .endpoint = "a:1", .said = {3}}},
                 .lacks_clock_bound = true};

TEST(News, GoldenBytes) {
    EXPECT_EQ(encode(kNews), Bytes("\x01\xac\x02\x05\x03\x02\x02\x07\x01\x01\x04"
                                   "\x03\0\0\0\0\0\0\0\x03",
                                   20) +
                                 "a:1");
    EXPECT_EQ(decode_news(encode(kNews)).value(), kNews);
    News large = kNews;
    large.misses = {{9}};
    EXPECT_EQ(encode(large), "\x02" + encode(kNews).substr(1) + "\x01\x09");
    EXPECT_EQ(decode_news(encode(large)).value(), large);
}

TEST(News, WhatIsWrongIsNamed) {
    const Bytes whole = encode(kNews);
    for (std::size_t size = 0; size < whole.size(); ++size) {
        EXPECT_FALSE(decode_news(whole.substr(0, size))) << size;
    }
    EXPECT_FALSE(decode_news(whole + "x"));
    EXPECT_EQ(decode_news(Bytes("\x01\0\0\0\x02\x07\x07\0", 8)).error().detail,
              "nodes are out of order");
    EXPECT_EQ(decode_news(Bytes("\x01\0\0\0\xff\x7f", 6)).error().detail,
              "node count: 16383 is above 1024");
}

}  // namespace
}  // namespace distkv::control
