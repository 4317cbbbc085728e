#include "multiraft/notes.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"

namespace distkv::multiraft {
namespace {

using namespace std::string_literals;
using base::expect_corrupt;

Staged staged() {
    return {.path = "in-7",
            .size = 65'536,
            .crc = 0x01020304,
            .mark = {.at = {7, 3}, .membership = {.voters = {{.id = {1}}}}}};
}

Bytes install_bytes() {
    return "\x01\x01\x04in-7\x80\x80\x04\x04\x03\x02\x01"
           "\x0e\x01\x07\x03\x0a\x01\x01\x01\0\0\x01\0\0\0\x01"s;
}

// What is on disk must stay readable: never change these expectations.
TEST(Notes, GoldenBytes) {
    const Identity voter{.replica = {300}};
    EXPECT_EQ(encode_identity(voter), "\x01\xac\x02\0"s);
    EXPECT_EQ(decode_identity("\x01\xac\x02\0"s).value(), voter);
    EXPECT_FALSE(decode_identity("\x01\x01\x01"s).has_value());  // Flag 1 meant a witness.

    const Promises promises{.ceiling = {0x0123456789abcdef}, .repair = {128, 300}};
    const Bytes written = "\x01\xef\xcd\xab\x89\x67\x45\x23\x01\x80\x01\xac\x02"s;
    EXPECT_EQ(encode_promises(promises), written);
    EXPECT_EQ(decode_promises(written).value(), promises);

    EXPECT_EQ(encode_intent({.install = staged()}), install_bytes());
    EXPECT_EQ(decode_intent(install_bytes()).value(), Intent{.install = staged()});
    EXPECT_EQ(encode_intent({}), "\x01\x02"s);
    EXPECT_EQ(decode_intent("\x01\x02"s).value(), Intent{});
}

TEST(Notes, MalformedOnesAreCorruptAndSayWhy) {
    expect_corrupt(decode_identity(""), "the input ends early");
    expect_corrupt(decode_identity("\x02\x01\0"s), "version 2");
    expect_corrupt(decode_identity("\x01\0\0"s), "the identity of a replica is malformed");
    expect_corrupt(decode_identity("\x01\x01\x02"s), "the identity of a replica is malformed");
    expect_corrupt(decode_identity("\x01\x01\0\0"s), "1 bytes");
    expect_corrupt(decode_promises("\0"s), "version 0");
    expect_corrupt(decode_promises("\x01\0\0\0\0\0\0\0\0\0\0\0"s), "1 bytes");
    expect_corrupt(decode_intent("\x03\x02"s), "version 3");
    expect_corrupt(decode_intent("\x01\0"s), "kind of intent: 0 is below 1");
    expect_corrupt(decode_intent("\x01\x03"s), "kind of intent: 3 is above 2");
    expect_corrupt(decode_intent("\x01\x02\0"s), "1 bytes");
    expect_corrupt(decode_intent("\x01\x01\x81\x20"s), "a byte string of 4097 bytes; at most 4096");
    expect_corrupt(decode_intent("\x01\x01\0\0\0\0\0\0\x01\x02"s), "version 2");
}

TEST(Notes, EveryShortenedOneIsRefused) {
    base::expect_truncations_corrupt(encode_identity({{300}}), decode_identity);
    base::expect_truncations_corrupt(encode_promises({{1}, {128, 300}}), decode_promises);
    base::expect_truncations_corrupt(install_bytes(), decode_intent);
}

}  // namespace
}  // namespace distkv::multiraft
