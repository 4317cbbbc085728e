#include "multiraft/machine.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"

namespace distkv::multiraft {
namespace {

using namespace std::string_literals;

raft::Membership one_voter() {
    return {.voters = {{.id = {1}}}};
}

Bytes one_voter_bytes() {
    return "\x01\x01\x01\0\0\x01\0\0\0\x01"s;
}

// What is on disk must stay readable: never change these expectations.
TEST(Mark, GoldenBytes) {
    const struct {
        Mark mark;
        Bytes bytes;
    } cases[] = {
        {{}, "\x01\0\0\0"s},
        {{.at = {300, 3}, .membership = {}}, "\x01\xac\x02\x03\0"s},
        {{.at = {7, 3}, .membership = one_voter()}, "\x01\x07\x03\x0a"s + one_voter_bytes()},
    };
    for (const auto& [mark, bytes] : cases) {
        EXPECT_EQ(encode_mark(mark), bytes);
        EXPECT_EQ(decode_mark(bytes).value(), mark);
    }
}

TEST(Mark, MalformedOnesAreCorruptAndSayWhy) {
    const struct {
        Bytes bytes;
        std::string_view why;
    } cases[] = {
        {"", "the input ends early"},
        {"\x02\0\0\0"s, "version 2"},
        {"\x01\0\0\0\0"s, "1 bytes"},
        {"\x01\0\0\x81\x80\x04"s, "a byte string of 65537 bytes; at most 65536"},
        {"\x01\0\0\x01\x02"s, "version 2"},
        {"\x01\0\0\x06\x01\0\0\0\0\x01"s, "a membership has at least one voter"},
        {"\x01\x80\0\0\0"s, "a varint that is not in its shortest form"},
    };
    for (const auto& [bytes, why] : cases) {
        base::expect_corrupt(decode_mark(bytes), why);
    }
    const Bytes whole = encode_mark({.at = {7, 3}, .membership = one_voter()});
    base::expect_truncations_corrupt(whole, decode_mark);
}

TEST(Members, ThatAreNotKnownAreNoBytes) {
    EXPECT_EQ(encode_members({}), "");
    EXPECT_EQ(decode_members("").value(), raft::Membership());
    EXPECT_EQ(encode_members(one_voter()), one_voter_bytes());
    EXPECT_EQ(decode_members(one_voter_bytes()).value(), one_voter());
    EXPECT_EQ(decode_members("\x01"s).error().code, Errc::kCorrupt);
}

}  // namespace
}  // namespace distkv::multiraft
