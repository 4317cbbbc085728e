// The encoding of reports, which nodes of different versions exchange.
#include "admin/status/region_report.h"

#include <gtest/gtest.h>

namespace distkv::admin {
namespace {

const RegionReport kReport{
    .round_trips_us = {{{2}, 300}, {{7}, 5}},
    .branches = {{{4}, {.is_whole = true, .age_us = 0}}, {{5}, {.is_whole = false, .age_us = {}}}},
    .behind = {{{9}, 6}}};

TEST(RegionReport, GoldenBytes) {
    EXPECT_EQ(encode(kReport), Bytes("\x01\x02\x02\xac\x02\x07\x05"
                                     "\x02\x04\x01\x01\x05\0\0"
                                     "\x01\x09\x06\0\0",
                                     19));
    EXPECT_EQ(decode_region_report(encode(kReport)).value(), kReport);
    const RegionReport exposed{.exposed = {{{4}, {7, 2}}, {{5}, {8, std::nullopt}}},
                               .closed = {{{4}, 9}}};
    EXPECT_EQ(encode(exposed), Bytes("\x01\0\0\0\x02\x04\x07\x03\x05\x08\0\x01\x04\x09", 14));
    EXPECT_EQ(decode_region_report(encode(exposed)).value(), exposed);
}

TEST(RegionReport, WhatIsWrongIsNamed) {
    const Bytes whole = encode(kReport);
    for (std::size_t size = 0; size < whole.size(); ++size) {
        EXPECT_FALSE(decode_region_report(whole.substr(0, size))) << size;
    }
    EXPECT_FALSE(decode_region_report(whole + "x"));
    EXPECT_EQ(decode_region_report(Bytes("\x01\x02\x07\x01\x07\x01\0\0", 8)).error().detail,
              "round trip 1: it is out of order");
    EXPECT_EQ(decode_region_report(Bytes("\x01\0\x01\x04\x02\x01\0", 7)).error().detail,
              "branch 0: a flag: 2 is above 1");
    EXPECT_TRUE(decode_region_report("\x01\xff\xff\x7f").error().detail.contains("is above"));
}

}  // namespace
}  // namespace distkv::admin
