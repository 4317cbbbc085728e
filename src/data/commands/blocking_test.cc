#include "commands/blocking.h"

#include <gtest/gtest.h>

namespace distkv::commands {
namespace {

TEST(Blocked, GoldenBytes) {
    const ByteView golden = "\5\1\1wreply";
    EXPECT_EQ(encode(Blocked{{5, {"w"}}, "reply"}), golden);
    EXPECT_EQ(encode(decode_blocked(golden).value()), golden);
}

}  // namespace
}  // namespace distkv::commands
