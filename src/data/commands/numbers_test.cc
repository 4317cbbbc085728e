#include <limits>

#include "commands/key_test.h"
#include "commands/words.h"

namespace distkv::commands {
namespace {

using namespace model;

constexpr const char* kNoInteger = "ERR value is not an integer or out of range";
constexpr const char* kOverflow = "ERR increment or decrement would overflow";
constexpr const char* kNoFloat = "ERR value is not a valid float";
constexpr const char* kInfinite = "ERR increment would produce NaN or Infinity";

TEST(Numbers, Increment) {
    expect_story({
        {Increment{.by = 0}, ":0"},
        {Get{}, "'0'"},
        {Increment{.by = 5}, ":5"},
        {Increment{.by = -7}, ":-2"},
        {Set{.value = "10", .lifetime = lasting(10)}, "nil"},
        {Increment{.by = 1}, ":11"},
        {Look{}, "type 1 until " + std::to_string(kStartMs + 10)},
    });
    expect_story({{Increment{.by = 1}, kWrongTypeText}}, set_key());
}

TEST(Numbers, WhatIsNoIntegerIsNotAddedTo) {
    for (const auto* text : {"", " 1", "1 ", "+1", "01", "1.0", "a", "9223372036854775808", "-0"}) {
        expect_story({{Set{.value = text}, "nil"},
                      {Increment{.by = 1}, kNoInteger},
                      {Get{}, "'" + std::string(text) + "'"}});
    }
}

TEST(Numbers, SumsThatDoNotFitAreRefused) {
    expect_story({
        {Set{.value = "9223372036854775806"}, "nil"},
        {Increment{.by = 1}, ":9223372036854775807"},
        {Increment{.by = 1}, kOverflow},
        {Increment{.by = INT64_MIN}, ":-1"},
        {Increment{.by = INT64_MIN}, kOverflow},
        {Get{}, "'-1'"},
    });
    expect_story({{Increment{.by = INT64_MIN}, ":-9223372036854775808"},
                  {Increment{.by = -1}, kOverflow},
                  {Increment{.by = INT64_MAX}, ":-1"}});
}

// The answers are those of redis-server 7.0.15.
TEST(Numbers, IncrementReal) {
    expect_story({
        {IncrementReal{.by = "10.5"}, "'10.5'"},
        {IncrementReal{.by = "0.1"}, "'10.6'"},
        {IncrementReal{.by = "-5"}, "'5.6'"},
        {Set{.value = "5.0e3"}, "nil"},
        {IncrementReal{.by = "2.0e2"}, "'5200'"},
        {Increment{.by = 1}, ":5201"},
        {IncrementReal{.by = "-5201"}, "'0'"},
        {Expire{.lifetime = lasting(10)}, ":1"},
        {IncrementReal{.by = "3e18"}, "'3000000000000000000'"},
        {Look{}, "type 1 until " + std::to_string(kStartMs + 10)},
        {IncrementReal{.by = "1e-20"}, "'3000000000000000000'"},
    });
    expect_story({{IncrementReal{.by = "1"}, kWrongTypeText}}, set_key());
    expect_story({{Set{.value = "a"}, "nil"}, {IncrementReal{.by = "1"}, kNoFloat}});
    expect_story({{Set{.value = "inf"}, "nil"}, {IncrementReal{.by = "1"}, kInfinite}});
}

TEST(Numbers, WhatRedisReadsAsAReal) {
    const std::vector<std::pair<std::string, std::string>> table{
        {"+1", "1"},    {"0x10", "16"},  {"1e2", "100"},  {"-.5", "-0.5"},  {"5.", "5"},
        {"0x1p3", "8"}, {"+0x1", "1"},   {"0X1", "1"},    {"1e-4931", "0"}, {"4.9e-324", "0"},
        {"-0", "0"},    {"00012", "12"}, {"1E+2", "100"}, {"-1e-30", "0"},  {"1e-4950", "0"},
    };
    for (const auto& [text, printed] : table) {
        const auto number = parse_real(text);
        ASSERT_TRUE(number.has_value()) << text;
        EXPECT_EQ(print_real(*number), printed) << text;
    }
    for (const auto* text : {"inf", "-inf", "INFINITY", "+Inf"}) {
        EXPECT_TRUE(parse_real(text) && std::isinf(*parse_real(text))) << text;
    }
    const std::string zero(1, '\0');
    for (const std::string& text : {std::string(),
                                    std::string(" 1"),
                                    std::string("1 "),
                                    std::string("nan"),
                                    std::string("1e5000"),
                                    std::string("1e"),
                                    std::string("+-1"),
                                    std::string("-+1"),
                                    std::string("--1"),
                                    std::string("1_0"),
                                    std::string("infx"),
                                    std::string("0x"),
                                    std::string("0xinf"),
                                    std::string("0x-1"),
                                    std::string("1,5"),
                                    "1" + zero,
                                    zero,
                                    std::string("."),
                                    std::string(5120, '1'),
                                    std::string("1e-5000")}) {
        EXPECT_FALSE(parse_real(text).has_value()) << text;
    }
    EXPECT_TRUE(parse_real("0." + std::string(5117, '1')).has_value());
}

TEST(Numbers, ARealIsPrintedInFull) {
    EXPECT_EQ(print_real(0.1L + 0.2L), "0.3");
    EXPECT_EQ(print_real(1.0L / 3), "0.33333333333333333");
    EXPECT_EQ(print_real(-1e-18L), "0");
    EXPECT_EQ(print_real(1e-17L), "0.00000000000000001");
    EXPECT_EQ(print_real(1e15L), "1000000000000000");
    EXPECT_EQ(print_real(std::numeric_limits<long double>::max()).size(), 4933U);
}

}  // namespace
}  // namespace distkv::commands
