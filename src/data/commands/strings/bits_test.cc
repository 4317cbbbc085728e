// The limits of the commands on bits and of LCS, which are lower than those of Redis.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

TEST(Bits, AStringGrowsNoFurtherThanAnyValue) {
    const std::string too_long =
        "(error) ERR string exceeds maximum allowed size (proto-max-bulk-len)";
    expect_dialogue({
        {"SETBIT a 134217728 1", too_long},
        {"BITFIELD a SET u8 0 1 SET u2 134217727 1", too_long},
        {"EXISTS a", "0"},
        {"SETBIT a 134217727 1", "0"},
        {"BITPOS a 1", "134217727"},
        {"BITOP OR a a a a a a a a a a a a a a a a a a a a a",
         "(error) ERR the request reads more than 268435456 bytes of values; split it"},
    });
}

TEST(Bits, LcsIsBoundedByTheProductOfTheLengths) {
    expect_dialogue({
        {"SETRANGE a 4095 x", "4096"},
        {"LCS a a LEN", "4096"},
        {"APPEND a x", "4097"},
        {"LCS a a LEN",
         "(error) ERR the strings are too long for LCS; the product of their lengths must not "
         "exceed 16777216"},
    });
}

}  // namespace
}  // namespace distkv::commands
