#include "control/failover/succession.h"

#include <gtest/gtest.h>

namespace distkv::control {
namespace {

TEST(Survivors, GoldenBytes) {
    const partition::Survivor one{.epoch = 3,
                                  .tip = {4, {5}},
                                  .closed = {6},
                                  .silence = Duration(8),
                                  .permitted = Duration(9),
                                  .unheard = Duration(10),
                                  .firm = {7},
                                  .closed_by_home = true};
    const Survivors survivors{{{2}, one}};
    EXPECT_EQ(encode(survivors), "\1\1\2\3\4\5\6\7\x08\x09\x0a\1");
    EXPECT_EQ(decode_survivors(encode(survivors)).value(), survivors);
}

}  // namespace
}  // namespace distkv::control
