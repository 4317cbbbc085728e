#include "crdt/types/string.h"

#include <gtest/gtest.h>

#include "crdt/elements.h"
#include "crdt/elements_test.h"
#include "crdt/replica_test.h"
#include "crdt/writer.h"

namespace distkv::crdt {
namespace {

std::string string_in(const Replica& replica) {
    return string_get(replica.state, replica.now())->value_or("nil");
}

using StringTest = TwoRegions;

TEST(String, WhatRedisCallsAnInteger) {
    for (const auto* text : {"0", "7", "-1", "9223372036854775807", "-9223372036854775808"}) {
        EXPECT_TRUE(parse_integer(text)) << text;
    }
    for (const auto* text :
         {"", "-", "+1", "01", "-0", "-01", " 1", "1 ", "1.0", "9223372036854775808", "0x1", "a"}) {
        EXPECT_FALSE(parse_integer(text)) << text;
    }
}

TEST_F(StringTest, APlainSetOverAPlainRegisterIsOneCell) {
    ASSERT_TRUE(a.run(setting("x")));
    const auto outcome = a.run(setting("y"));
    ASSERT_EQ(outcome->effects.size(), 1U);
    EXPECT_EQ(outcome->effects[0].field, (Field{.tag = Tag::kRegister}));
    EXPECT_LE(encode_cell(outcome->effects[0].cell).size(), 3U);
    EXPECT_EQ(string_in(a), "y");
}

TEST_F(StringTest, AnIncrementIsTheOwnersAmountAlone) {
    ASSERT_TRUE(a.run(setting("40")));
    const auto outcome = a.run(string_increment, 2);
    ASSERT_EQ(outcome->effects.size(), 1U);
    EXPECT_EQ(outcome->effects[0].field, (Field{.tag = Tag::kCount, .owner = a.origin}));
    EXPECT_EQ(outcome->reply, 42);
}

TEST_F(StringTest, IncrementsAddToWhateverWins) {
    ASSERT_TRUE(a.run(setting("10")));
    exchange();
    ASSERT_TRUE(a.run(string_increment, 1));
    ASSERT_TRUE(b.run(string_increment, 5));
    exchange();
    EXPECT_EQ(string_in(a), "16");
    ASSERT_TRUE(a.run(setting("100")));       // Takes away what it saw,
    ASSERT_TRUE(b.run(string_increment, 7));  // and not what it did not see.
    exchange();
    EXPECT_EQ(string_in(a), "107");
}

TEST_F(StringTest, ADeletedCounterKeepsWhatTheDeletionDidNotSee) {
    ASSERT_TRUE(b.run(string_increment, 30));
    exchange();
    ASSERT_TRUE(a.run(key_remove)->reply);
    ASSERT_TRUE(b.run(string_increment, 4));
    exchange();
    EXPECT_EQ(string_in(a), "4");
}

TEST_F(StringTest, BesideATextThatIsNoIntegerAmountsDoNotShow) {
    ASSERT_TRUE(a.run(setting("red")));
    ASSERT_TRUE(b.run(string_increment, 4));
    exchange();
    EXPECT_EQ(string_in(a), "red");
    EXPECT_EQ(a.run(string_increment, 1).error().detail, "value is not an integer or out of range");
    ASSERT_TRUE(a.run(setting("1")));
    EXPECT_EQ(string_in(a), "1");
}

TEST_F(StringTest, SumsThatWouldOverflowAreRefused) {
    ASSERT_TRUE(a.run(setting("9223372036854775800")));
    EXPECT_EQ(a.run(string_increment, 7)->reply, INT64_MAX);
    EXPECT_EQ(a.run(string_increment, 1).error().detail, "increment or decrement would overflow");
    EXPECT_EQ(a.run(string_increment, -1)->reply, INT64_MAX - 1);
}

TEST_F(StringTest, AShareThatWouldOverflowBecomesAValue) {
    ASSERT_TRUE(a.run(setting("-9223372036854775808")));
    EXPECT_EQ(a.run(string_increment, INT64_MAX)->reply, -1);
    const auto outcome = a.run(string_increment, INT64_MAX);
    EXPECT_EQ(outcome->reply, INT64_MAX - 1);
    EXPECT_EQ(string_in(a), std::to_string(INT64_MAX - 1));
}

TEST_F(StringTest, TheLastWriterWins) {
    ASSERT_TRUE(a.run(setting("a")));
    b.wait_ms(1);
    ASSERT_TRUE(b.run(setting("b")));
    exchange();
    EXPECT_EQ(string_in(a), "b");
}

TEST_F(StringTest, ASetOverAnotherTypeDeletesIt) {
    ASSERT_TRUE(a.run(putting(Tag::kMember, "m")));
    EXPECT_TRUE(string_get(a.state, a.now()).error().detail.starts_with("WRONGTYPE"));
    EXPECT_TRUE(a.run(string_increment, 1).error().detail.starts_with("WRONGTYPE"));
    ASSERT_TRUE(a.run(setting("x")));
    EXPECT_EQ(string_in(a), "x");
    exchange();
    EXPECT_EQ(string_in(b), "x");
}

TEST_F(StringTest, OfConcurrentTypesTheGreaterShows) {
    ASSERT_TRUE(a.run(setting("x")));
    ASSERT_TRUE(b.run(putting(Tag::kMember, "m")));
    exchange();
    EXPECT_EQ(type_at(a.state, a.now()), Type::kAddWinsSet);
    EXPECT_EQ(type_at(b.state, b.now()), Type::kAddWinsSet);
}

TEST_F(StringTest, OverDeadCellsAnotherTypeJustBegins) {
    ASSERT_TRUE(a.run(putting(Tag::kMember, "m")));
    ASSERT_TRUE(a.run(key_remove)->reply);
    EXPECT_EQ(type_at(a.state, a.now()), Type::kNone);
    EXPECT_FALSE(a.run(key_remove)->reply);
    EXPECT_EQ(a.run(string_increment, 3)->reply, 3);
    EXPECT_EQ(string_in(a), "3");
}

TEST_F(StringTest, ASetMayBringAnExpiryInOneStep) {
    const std::uint64_t start = a.now().micros() / 1000;
    const auto expiry = [&] { return expiry_of(a.state, a.now()).at_ms; };
    const auto outcome = a.run(setting("x", {.expires_ms = start + 10}));
    EXPECT_EQ(outcome->effects.size(), 2U);
    EXPECT_EQ(string_in(a), "x");
    EXPECT_EQ(expiry(), start + 10);
    ASSERT_TRUE(a.run(setting("y", {.expires_ms = start + 5})));  // Shorter: it has seen the other.
    EXPECT_EQ(expiry(), start + 5);
    a.wait_ms(5);
    EXPECT_EQ(string_in(a), "nil");
    ASSERT_TRUE(a.run(setting("z", {.expires_ms = start + 20})));
    EXPECT_EQ(expiry(), start + 20);
    ASSERT_TRUE(a.run(putting(Tag::kMember, "m")).error().detail.starts_with("WRONGTYPE"));
    ASSERT_TRUE(a.run(setting("w")));
    EXPECT_EQ(expiry(), std::nullopt);
}

TEST_F(StringTest, ASetWithAnExpiryThatHasComeDeletes) {
    const std::uint64_t start = a.now().micros() / 1000;
    EXPECT_TRUE(a.run(setting("x", {.expires_ms = start}))->effects.empty());
    ASSERT_TRUE(a.run(setting("x")));
    EXPECT_FALSE(a.run(setting("y", {.expires_ms = 0}))->effects.empty());
    EXPECT_EQ(type_at(a.state, a.now()), Type::kNone);
}

TEST(String, OverAnotherTypeAnExpiryIsBroughtOrKept) {
    for (const bool brings : {true, false}) {
        Replica a(1);
        const std::uint64_t then = (a.now().micros() / 1000) + 10;
        ASSERT_TRUE(a.run(putting(Tag::kMember, "m")));
        ASSERT_TRUE(a.run(expire_at, then));
        const StringSet options =
            brings ? StringSet{.expires_ms = then + 1} : StringSet{.keeps_ttl = true};
        ASSERT_TRUE(a.run(setting("x", options)));
        EXPECT_EQ(string_in(a), "x");
        EXPECT_EQ(expiry_of(a.state, a.now()).at_ms, brings ? then + 1 : then);
        a.wait_ms(11);
        EXPECT_EQ(string_in(a), "nil");
    }
}

TEST_F(StringTest, TooLongAValueIsRefused) {
    const auto refused = a.run(setting(Bytes(base::limits::kValueBytesMax + 1, 'x')));
    EXPECT_EQ(refused.error(),
              (Error{Errc::kInvalid, "a value of 16777217 bytes, at most 16777216"}));
}

TEST(String, AMillionIncrementsStaySmall) {
    std::vector<Replica> regions;
    for (std::uint64_t i = 1; i <= 3; ++i) {
        regions.emplace_back(i);
    }
    for (int i = 0; i < 1'000'000; ++i) {
        Replica& region = regions[static_cast<std::size_t>(i % 3)];
        const Effect effect = region.run(string_increment, 1)->effects[0];
        region.log.clear();
        for (Replica& other : regions) {
            if (i % 1000 < 3) {
                other.take(effect);
            }
        }
    }
    for (Replica& to : regions) {
        for (const Replica& from : regions) {
            to.take(
                {{Tag::kCount, {}, from.origin}, *from.state.find(Tag::kCount, {}, from.origin)});
        }
        EXPECT_EQ(string_in(to), "1000000");
        EXPECT_EQ(to.state.all().size(), 3U);
        std::size_t bytes = 0;
        for (const Effect& cell : to.state.all()) {
            bytes += encode_cell(cell.cell).size();
        }
        EXPECT_LE(bytes, 3 * 16U);
    }
}

}  // namespace
}  // namespace distkv::crdt
