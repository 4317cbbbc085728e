#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "wire/frame.h"

namespace distkv::wire {
namespace {

Hello example() {
    return {.cluster = {0x1122},
            .from = {.node = {7}, .reactor = {1}},
            .incarnation = 0x0102030405060708,
            .to = {.node = {9}, .reactor = {0}}};
}

TEST(Hello, GoldenBytes) {
    const Bytes bytes = encode_hello(example());
    EXPECT_EQ(bytes, Bytes("DKVP\x11"
                           "\x22\x11\x00\x00\x00\x00\x00\x00"
                           "\x07\x00\x00\x00\x00\x00\x00\x00"
                           "\x01\x00\x00\x00\x00\x00\x00\x00"
                           "\x08\x07\x06\x05\x04\x03\x02\x01"
                           "\x09\x00\x00\x00\x00\x00\x00\x00"
                           "\x00\x00\x00\x00\x00\x00\x00\x00",
                           kHelloBytes));
    const auto back = decode_hello(bytes);
    ASSERT_TRUE(back);
    EXPECT_EQ(*back, example());
}

TEST(Hello, SaysWhetherItIsTheConnectionForLargeFrames) {
    Hello aside = example();
    aside.is_aside = true;
    const Bytes bytes = encode_hello(aside);
    EXPECT_EQ(bytes[25], '\x01');
    EXPECT_EQ(decode_hello(bytes).value(), aside);
}

TEST(Hello, EveryOtherLengthIsRefused) {
    const Bytes bytes = encode_hello(example());
    base::expect_truncations_corrupt(bytes, decode_hello);
    EXPECT_EQ(decode_hello(bytes + "x").error().code, Errc::kCorrupt);
}

TEST(Hello, NamesWhatIsWrong) {
    Bytes other_version = encode_hello(example());
    other_version[4] = 18;
    EXPECT_EQ(to_string(decode_hello(other_version).error()),
              "invalid: the peer speaks version 18, we speak 17");
    EXPECT_EQ(to_string(decode_hello("GET / HTTP/1.1").error()),
              "corrupt: the connection does not begin with a hello");
    const Party me{.node = {9}, .reactor = {0}};
    EXPECT_TRUE(check_hello(example(), {0x1122}, me));
    EXPECT_EQ(to_string(check_hello(example(), {5}, me).error()),
              "invalid: 7.1 belongs to cluster 4386, we to 5");
    EXPECT_EQ(to_string(check_hello(example(), {0x1122}, {.node = {9}, .reactor = {1}}).error()),
              "invalid: 7.1 wants 9.0, this is 9.1");
}

}  // namespace
}  // namespace distkv::wire
