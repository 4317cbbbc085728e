// The encoding of questions and replies: old bytes must stay readable, and damaged bytes must be
// refused.
#include "control/question.h"

#include <gtest/gtest.h>

namespace distkv::control {
namespace {

const Question kSubmit = Submit{directory::StartServing{NodeId{3}}};
const Question kProbe = Probe{.revision = 300, .leads = {{{1}, 300}, {{7}, 0}}};
const Question kWithCondition = Probe{.revision = 1, .leads = {}, .conditions = Conditions(1)};
const Reply kReply{.ask_instead = {2},
                   .answer = {.changed = true, .node = {3}, .replica = {9}, .number = 5},
                   .seats = {{.node = {2}, .replica = {4}, .endpoint = "a:1"}},
                   .clocks = ClockFacts{.incarnation = 1,
                                        .reading = {.mono = MonoTime(Duration(2)),
                                                    .wall = WallTime(Duration(3)),
                                                    .apart = Duration(4)}}};

TEST(ControlQuestion, GoldenBytes) {
    EXPECT_EQ(encode(kSubmit), Bytes("\x01\x01\x01\x05\x03", 5));
    EXPECT_EQ(encode(kProbe), Bytes("\x01\x02\xac\x02\x02\x01\xac\x02\x07\0\0", 11));
    EXPECT_EQ(encode(kWithCondition), Bytes("\x01\x02\x01\x00\x01", 5));
    EXPECT_EQ(encode(kReply), Bytes("\x01\x02\x01\x03\0\x09\x05\x01\x02\x04\x03", 11) + "a:1" +
                                  Bytes("\x01\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0"
                                        "\x03\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0",
                                        33));
}

// The node uses a time that differs from its wall clock.
TEST(ControlQuestion, GoldenBytesOfAnotherTime) {
    Reply reply = kReply;
    reply.clocks->goes_by = Duration(5);
    reply.clocks->standing = time::Standing::kAlone;
    const Bytes before = encode(kReply);
    Bytes told = before + Bytes("\x05\0\0\0\0\0\0\0\x01", 9);
    told[before.size() - 33] = 2;
    EXPECT_EQ(encode(reply), told);
    EXPECT_EQ(decode_reply(told).value(), reply);
    told.back() = 3;
    EXPECT_EQ(decode_reply(told).error().detail, "standing of the clock: 3 is above 2");
}

TEST(ControlQuestion, GoldenBytesOfStampsThatAreAhead) {
    const Question probe = Probe{.revision = 1, .leads = {}, .ahead = {{5}, {6}, {7}}};
    const Bytes bytes = encode(probe);
    EXPECT_EQ(bytes, Bytes("\x02\x02\x01\0\0\x05\0\0\0\0\0\0\0\x06\x07\0\0\0\0\0\0\0", 22));
    EXPECT_EQ(decode_question(bytes).value(), probe);
    EXPECT_FALSE(decode_question("\x02" + encode(kSubmit).substr(1)));
}

TEST(ControlQuestion, RoundTrip) {
    EXPECT_EQ(decode_question(encode(kSubmit)).value(), kSubmit);
    EXPECT_EQ(decode_question(encode(kProbe)).value(), kProbe);
    EXPECT_EQ(decode_question(encode(kWithCondition)).value(), kWithCondition);
    EXPECT_EQ(decode_reply(encode(kReply)).value(), kReply);
}

TEST(ControlQuestion, WhatIsWrongIsNamed) {
    const auto why = [](const Bytes& question) { return decode_question(question).error().detail; };
    EXPECT_EQ(why(Bytes("\x01\x03", 2)), "kind of question: 3 is above 2");
    EXPECT_EQ(why(Bytes("\x01\x02\x00\x02\x07\x00\x07\x00", 8)), "groups are out of order");
    EXPECT_EQ(why(Bytes("\x01\x02\x00\xff\xff\x7f", 6)), "group count: 2097151 is above 16384");
    Bytes reply = encode(kReply);
    reply[2] = 2;
    EXPECT_EQ(decode_reply(reply).error().detail, "a flag: 2 is above 1");
    for (const Bytes& whole : {encode(kSubmit), encode(kProbe), encode(kWithCondition)}) {
        for (std::size_t size = 0; size < whole.size(); ++size) {
            EXPECT_FALSE(decode_question(whole.substr(0, size))) << size;
        }
        EXPECT_FALSE(decode_question(whole + "x"));
    }
    const Bytes whole = encode(kReply);
    for (std::size_t size = 0; size < whole.size(); ++size) {
        EXPECT_FALSE(decode_reply(whole.substr(0, size))) << size;
    }
    EXPECT_FALSE(decode_reply(whole + "x"));
}

}  // namespace
}  // namespace distkv::control
