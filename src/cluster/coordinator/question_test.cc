// The encoding of the calls between coordinators and shards.
#include "coordinator/question.h"

#include <gtest/gtest.h>

namespace distkv::coordinator {
namespace {

TEST(Question, GoldenBytes) {
    const model::Request request{.context = {.keyspace = {7}},
                                 .policy_version = 1,
                                 .ops = {{.key = "k", .action = model::Get{}}}};
    const Question question{{300}, request};
    EXPECT_EQ(encode(question.group, question.asked),
              Bytes("\x01\xac\x02\x01", 4) + model::encode(request));
    EXPECT_EQ(decode_question(encode(question.group, question.asked)).value(), question);

    const model::Scan scan{.context = {.keyspace = {7}}, .policy_version = 1, .keys_min = 10};
    const Question asks_for_keys{{300}, scan};
    EXPECT_EQ(encode(asks_for_keys.group, asks_for_keys.asked),
              Bytes("\x01\xac\x02\x02", 4) + model::encode(scan));
    EXPECT_EQ(decode_question(encode(asks_for_keys.group, asks_for_keys.asked)).value(),
              asks_for_keys);

    const Answer page = model::ScanPage{.keys_there = 3, .next = {}, .keys = {{"k", 1}}, .at = {}};
    EXPECT_EQ(encode(page), Bytes("\x01\x03", 2) + model::encode(std::get<model::ScanPage>(page)));
    EXPECT_EQ(decode_answer(encode(page)).value(), page);

    const Answer reply = model::Reply{.at = {9}};
    EXPECT_EQ(encode(reply), Bytes("\x01\x01", 2) + model::encode(std::get<model::Reply>(reply)));
    EXPECT_EQ(decode_answer(encode(reply)).value(), reply);

    const Answer elsewhere = Elsewhere{{3}, "replica 5 leads"};
    EXPECT_EQ(encode(elsewhere), Bytes("\x01\x02\x03\x0f", 4) + "replica 5 leads");
    EXPECT_EQ(decode_answer(encode(elsewhere)).value(), elsewhere);
}

TEST(Question, GoldenBytesOfThePastOfEventsAndOfExplanations) {
    const std::pair<Question, Bytes> questions[] = {
        {{{5}, model::PastQuery{}}, "\1\5\3" + model::encode(model::PastQuery{})},
        {{{5}, model::EventQuery{}}, "\1\5\4" + model::encode(model::EventQuery{})}};
    for (const auto& [question, bytes] : questions) {
        EXPECT_EQ(encode(question.group, question.asked), bytes);
        EXPECT_EQ(decode_question(bytes).value(), question);
    }
    const std::pair<Answer, Bytes> answers[] = {
        {model::PastPage{}, "\1\4" + model::encode(model::PastPage{})},
        {Explained{}, Bytes("\1\5\7\3\0\0\0\0\0\0", 10) + model::encode(model::Reply{})},
        {model::EventPage{}, "\1\6" + model::encode(model::EventPage{})}};
    for (const auto& [answer, bytes] : answers) {
        EXPECT_EQ(encode(answer), bytes);
        EXPECT_EQ(decode_answer(bytes).value(), answer);
    }
}

TEST(Question, WhatIsDamagedIsRefused) {
    const Bytes elsewhere = encode(Answer(Elsewhere{{3}, "why"}));
    for (std::size_t size = 0; size < elsewhere.size(); ++size) {
        EXPECT_FALSE(decode_answer(ByteView(elsewhere).substr(0, size))) << size;
    }
    EXPECT_FALSE(decode_answer(elsewhere + "x"));
    EXPECT_EQ(decode_answer(Bytes("\x01\x09", 2)).error().detail, "kind of answer: 9 is above 8");
    EXPECT_FALSE(decode_question(Bytes("\x01\x05\x03", 3)));
}

}  // namespace
}  // namespace distkv::coordinator
