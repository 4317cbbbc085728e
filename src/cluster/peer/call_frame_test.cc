// The encoding of calls: old bytes must stay readable, and damaged bytes must be refused.
#include "peer/call_frame.h"

#include <gtest/gtest.h>

namespace distkv::peer {
namespace {

const Question kQuestion{
    .number = 300, .service = Service::kDirectory, .timeout = 1500ms, .body = "who leads?"};

TEST(CallFrame, GoldenBytes) {
    EXPECT_EQ(encode(kQuestion), Bytes("\x02\x01\x01\xac\x02\x02\xe0\xc6\x5b", 9) + "who leads?");
    EXPECT_EQ(encode(Answer{300, Bytes("node 3")}), Bytes("\x02\x01\x02\xac\x02\0", 6) + "node 3");
    EXPECT_EQ(encode(Answer{300, fail(Errc::kUnknown, "gone")}),
              Bytes("\x02\x01\x02\xac\x02\x05", 6) + "gone");
}

const RelayedCall kRelayed{
    .other = {{300}, {2}}, .service = Service::kDirectory, .body = "who leads?"};

TEST(CallFrame, GoldenBytesOfRelayedCalls) {
    EXPECT_EQ(encode(kRelayed), Bytes("\xac\x02\x02\x02", 4) + "who leads?");
    EXPECT_EQ(decode_relayed_call(encode(kRelayed)).value(), kRelayed);
    EXPECT_EQ(decode_relayed_call(Bytes("\x01\0\x05", 3)).error().detail,
              "a call is relayed at most once");
}

TEST(CallFrame, RoundTrip) {
    EXPECT_EQ(std::get<Question>(decode_call(encode(kQuestion)).value()), kQuestion);
    for (const Errc code :
         {Errc::kInvalid, Errc::kNotFound, Errc::kRedirect, Errc::kRetry, Errc::kUnknown,
          Errc::kCorrupt, Errc::kFull, Errc::kOrphaned, Errc::kSessionLost}) {
        const Answer answer{7, fail(code, "why")};
        const Answer back = std::get<Answer>(decode_call(encode(answer)).value());
        EXPECT_EQ(back.number, 7U);
        EXPECT_EQ(back.outcome.error(), answer.outcome.error());
    }
}

TEST(CallFrame, WhatIsWrongIsNamed) {
    const auto why = [](Bytes frame) { return decode_call(frame).error().detail; };
    Bytes frame = encode(kQuestion);
    frame[0] = 1;
    EXPECT_EQ(why(frame), "a frame of format 1 is not a call");
    frame = encode(kQuestion);
    frame[2] = 3;
    EXPECT_EQ(why(frame), "unknown kind of call frame: 3");
    frame = encode(kQuestion);
    frame[5] = 99;
    EXPECT_EQ(why(frame), "service: 99 is above 22");
    frame = encode(Answer{7, fail(Errc::kRetry, "")});
    frame[4] = 10;
    EXPECT_EQ(why(frame), "unknown error code 10");
    EXPECT_EQ(why(encode(Question{.timeout = 25h})), "timeout: 90000000000 is above 86400000000");
    for (std::size_t size = 0; size < 5; ++size) {
        EXPECT_FALSE(decode_call(encode(kQuestion).substr(0, size)).has_value()) << size;
    }
}

}  // namespace
}  // namespace distkv::peer
