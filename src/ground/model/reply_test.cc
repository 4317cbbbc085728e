#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "model/golden_test.h"
#include "model/request.h"

namespace distkv::model {
namespace {

namespace limits = base::limits;

Bytes no_dot() {
    return Bytes(10, '\0');
}

Reply full() {
    return {.watched_changed = false,
            .answers = {{.answer = MaybeBytes(), .version = {}, .did_nothing = true},
                        {.answer = MaybeBytes("v"), .version = kDot},
                        {.answer = std::int64_t{-1}, .version = kDot},
                        {.answer = KeyInfo{.type = 1, .expires_ms = {}}, .version = kDot},
                        {.answer = KeyInfo{.type = 8, .expires_ms = 64}, .version = kDot},
                        {.answer = Error{Errc::kInvalid, "ERR x"}, .version = kDot}},
            .at = {3}};
}

Bytes golden_of_full() {
    const Bytes no = text("\x00", 1);
    Bytes golden = text("\x01\x00\x03\x00\x00\x00\x00\x00\x00\x00\x06", 11);
    golden += text("\x00", 1) + no_dot() + text("\x01", 1);
    golden += text("\x01\x01v", 3) + dot_bytes() + no;
    golden += text("\x02\x01", 2) + dot_bytes() + no;
    golden += text("\x03\x01\x00", 3) + dot_bytes() + no;
    golden += text("\x03\x08\x01\x80\x01", 5) + dot_bytes() + no;
    golden += text("\x04\x00\x05\x45RR x", 8) + dot_bytes() + no;
    return golden;
}

TEST(Reply, GoldenBytes) {
    EXPECT_EQ(encode(full()), golden_of_full());
    EXPECT_EQ(decode_reply(golden_of_full()).value(), full());
    const Reply changed{.watched_changed = true, .answers = {}, .at = {3}};
    EXPECT_EQ(encode(changed), text("\x01\x01\x03\x00\x00\x00\x00\x00\x00\x00\x00", 11));
    EXPECT_EQ(decode_reply(encode(changed)).value(), changed);
    for (const auto& [reply, front] : {std::pair(Reply{.age_us = 5}, "\1\2\5"),
                                       std::pair(Reply{.replicated_to = 6}, "\1\4\6")}) {
        EXPECT_EQ(encode(reply), front + Bytes(9, '\0'));
        EXPECT_EQ(decode_reply(encode(reply)).value(), reply);
    }
    const Reply published{.has_published = true};
    EXPECT_EQ(encode(published), "\1\x40" + Bytes(9, '\0'));
    EXPECT_EQ(decode_reply(encode(published)).value(), published);
    const Reply transacted{.transacted = {7}};
    EXPECT_EQ(encode(transacted), "\1\10\7" + Bytes(16, '\0'));
    EXPECT_EQ(decode_reply(encode(transacted)).value(), transacted);
}

TEST(Reply, EveryTruncationIsRefused) {
    base::expect_truncations_corrupt(golden_of_full(), decode_reply);
}

TEST(Reply, AnErrorNamesWhatIsWrong) {
    const Bytes at(8, '\0');
    const std::vector<std::pair<Bytes, std::string_view>> table{
        {text("\x00", 1), "a reply: version 0 of an encoding"},
        {text("\x01\x80", 2), "a reply: flags: 128 is above 127"},
        {text("\x01\x00", 2) + at + "\x81\x80\x02", "a reply: answer count: 32769 is above 32768"},
        {text("\x01\x01", 2) + at + text("\x01\x00", 2) + dot_bytes() + text("\x00", 1),
         "a reply: answers although a watched key changed"},
        {text("\x01\x00", 2) + at + "\x01\x05", "a reply: answer 0: kind: 5 is above 4"},
        {text("\x01\x00", 2) + at + "\x01\x01\x81\x80\x80\x08",
         "a reply: answer 0: bytes: a byte string of 16777217 bytes"},
        {text("\x01\x00", 2) + at + "\x01\x03\x01\x02", "a reply: answer 0: expires: 2 is above 1"},
        {text("\x01\x00", 2) + at + "\x01\x04\x07", "a reply: answer 0: code: 7 is above 6"},
        {text("\x01\x00", 2) + at + text("\x01\x04\x00\x81\x08", 5),
         "a reply: answer 0: text: a byte string of 1025 bytes"},
        {text("\x01\x00", 2) + at + text("\x01\x00", 2), "a reply: answer 0: version: the input"},
        {text("\x01\x00", 2) + at + text("\x01\x00", 2) + dot_bytes() + "\x02",
         "a reply: answer 0: did nothing: 2 is above 1"},
        {golden_of_full() + "x", "a reply: 1 bytes after the end of an encoding"},
    };
    for (const auto& [bytes, error] : table) {
        const auto decoded = decode_reply(bytes);
        ASSERT_FALSE(decoded) << error;
        EXPECT_EQ(decoded.error().code, Errc::kCorrupt);
        EXPECT_TRUE(decoded.error().detail.starts_with(error)) << decoded.error().detail;
    }
}

TEST(Reply, ALongTextOfAnErrorIsCut) {
    const Bytes longer(limits::kErrorTextBytesMax + 1, 'e');
    const Reply reply{.answers = {{.answer = Error{Errc::kInvalid, longer}}}, .at = {}};
    const auto decoded = decode_reply(encode(reply));
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(std::get<Error>(decoded->answers[0].answer).detail,
              longer.substr(0, limits::kErrorTextBytesMax));
}

TEST(Reply, NoAnswerTakesMoreThanItSays) {
    const Bytes head = encode(Reply{});
    for (const OpReply& answer : full().answers) {
        const Bytes alone = encode(Reply{.answers = {answer}, .at = {}});
        EXPECT_LE(alone.size() - head.size(), bytes_max_of(answer));
    }
    const OpReply largest{.answer = MaybeBytes(Bytes(limits::kValueBytesMax, 'v')),
                          .version = {{UINT64_MAX}, {RegionId{kRegionIdMax}, kIncarnationMax}}};
    EXPECT_LE(encode(Reply{.answers = {largest}, .at = {}}).size() - head.size(),
              bytes_max_of(largest));
    EXPECT_LE(bytes_max_of(largest) + 64, limits::kRequestBytesMax);
}

}  // namespace
}  // namespace distkv::model
