#include "commands/key_test.h"

namespace distkv::commands {
namespace {

using namespace model;
using When = Set::When;

constexpr const char* kTooLongText = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

TEST(Strings, WhatIsSetCanBeRead) {
    expect_story({
        {Get{}, "nil"},
        {GetLength{}, ":0"},
        {Set{.value = "one"}, "nil"},
        {Get{}, "'one'"},
        {GetLength{}, ":3"},
        {Set{.value = ""}, "nil"},
        {Get{}, "''"},
        {Look{}, "type 1"},
    });
}

TEST(Strings, SetOnACondition) {
    expect_story({
        {Set{.value = "a", .when = When::kPresent}, "nil (nothing done)"},
        {Set{.value = "a", .when = When::kEquals, .equals = ""}, "nil (nothing done)"},
        {Set{.value = "a", .when = When::kAbsent}, "nil"},
        {Set{.value = "b", .when = When::kAbsent}, "nil (nothing done)"},
        {Get{}, "'a'"},
        {Set{.value = "b", .when = When::kPresent}, "nil"},
        {Set{.value = "c", .when = When::kEquals, .equals = "a"}, "nil (nothing done)"},
        {Set{.value = "c", .when = When::kEquals, .equals = "b"}, "nil"},
        {Get{}, "'c'"},
    });
}

TEST(Strings, SetWithGetAnswersWhatItWas) {
    expect_story({
        {Set{.value = "a", .wants_old = true}, "nil"},
        {Set{.value = "b", .wants_old = true}, "'a'"},
        {Set{.value = "c", .when = When::kAbsent, .wants_old = true}, "'b' (nothing done)"},
        {Set{.value = "c", .when = When::kPresent, .wants_old = true}, "'b'"},
        {Set{.value = "d", .when = When::kEquals, .equals = "x", .wants_old = true},
         "'c' (nothing done)"},
        {Set{.value = "d", .when = When::kEquals, .equals = "c", .wants_old = true}, "'c'"},
        {GetAndRemove{}, "'d'"},
        {Set{.value = "e", .when = When::kPresent, .wants_old = true}, "nil (nothing done)"},
    });
}

TEST(Strings, SetOverAnotherType) {
    expect_story({{Set{.value = "a", .wants_old = true}, kWrongTypeText},
                  {Set{.value = "a", .when = When::kEquals, .equals = "a"}, kWrongTypeText},
                  {Set{.value = "a", .when = When::kAbsent}, "nil (nothing done)"},
                  {Look{}, "type 7"},
                  {Set{.value = "a", .when = When::kPresent}, "nil"},
                  {Get{}, "'a'"}},
                 set_key());
    Key hash;
    hash.make_hash();
    expect_story({{Expire{.lifetime = until(kStartMs + 9)}, ":1"},
                  {Set{.value = "a", .lifetime = kKept}, "nil"},
                  {Look{}, "type 1 until " + std::to_string(kStartMs + 9)}},
                 hash);
}

TEST(Strings, ASetTakesTheExpiryAwayUnlessItIsToKeepIt) {
    const std::string until_ten = "type 1 until " + std::to_string(kStartMs + 10);
    expect_story({
        {Set{.value = "a", .lifetime = lasting(10)}, "nil"},
        {Look{}, until_ten},
        {Set{.value = "b", .lifetime = kKept}, "nil"},
        {Look{}, until_ten},
        {Set{.value = "c", .lifetime = until(kStartMs + 5)}, "nil"},
        {Look{}, "type 1 until " + std::to_string(kStartMs + 5)},
        {Set{.value = "d"}, "nil"},
        {Look{}, "type 1"},
        {Set{.value = "d", .lifetime = kKept}, "nil"},
        {Look{}, "type 1"},
    });
}

TEST(Strings, ASetWithALifetimeThatHasPassedDeletes) {
    for (const Lifetime& passed : {lasting(0), lasting(-5), until(0), until(-1), until(INT64_MIN),
                                   until(kStartMs), lasting(INT64_MIN)}) {
        expect_story({{Set{.value = "a", .lifetime = passed}, "nil"},
                      {Look{}, "type 0"},
                      {Set{.value = "a"}, "nil"},
                      {Set{.value = "b", .lifetime = passed, .wants_old = true}, "'a'"},
                      {Look{}, "type 0"}});
    }
}

TEST(Strings, ALifetimeBeyondWhatCanBeSaidIsRefused) {
    expect_story({
        {Set{.value = "a", .lifetime = lasting(INT64_MAX)},
         "ERR invalid expire time in 'set' command"},
        {Get{}, "nil"},
        {Set{.value = "a", .lifetime = until(INT64_MAX)}, "nil"},
        {Look{}, "type 1 until 9223372036854775807"},
    });
}

TEST(Strings, OverAnExpiredKeyEverythingBeginsAnew) {
    const auto expired = [] {
        Key key;
        key(Set{.value = "41", .lifetime = lasting(10)});
        key.wait_ms(10);
        return key;
    };
    const std::vector<std::pair<Story, std::string>> table{
        {{{Get{}, "nil"}, {GetLength{}, ":0"}, {GetRange{}, "''"}}, "type 0"},
        {{{Set{.value = "x", .when = When::kPresent}, "nil (nothing done)"}}, "type 0"},
        {{{Set{.value = "x", .when = When::kAbsent}, "nil"}, {Get{}, "'x'"}}, "type 1"},
        {{{Set{.value = "x", .lifetime = kKept, .wants_old = true}, "nil"}}, "type 1"},
        {{{Append{.tail = "x"}, ":1"}, {Get{}, "'x'"}}, "type 1"},
        {{{SetRange{.offset = 1, .part = "x"}, ":2"}}, "type 1"},
        {{{Increment{.by = 1}, ":1"}}, "type 1"},
        {{{IncrementReal{.by = "1"}, "'1'"}}, "type 1"},
        {{{GetAndRemove{}, "nil"}, {Remove{}, ":0"}}, "type 0"},
        {{{GetAndExpire{.lifetime = kForEver}, "nil"}}, "type 0"},
        {{{Expire{.lifetime = lasting(10)}, ":0 (nothing done)"}}, "type 0"},
    };
    for (const auto& [story, then] : table) {
        Story whole = story;
        whole.emplace_back(Look{}, then);
        expect_story(whole, expired());
    }
}

TEST(Strings, Append) {
    expect_story({
        {Append{.tail = ""}, ":0"},
        {Look{}, "type 1"},
        {Append{.tail = "ab"}, ":2"},
        {Append{.tail = "c"}, ":3"},
        {Append{.tail = ""}, ":3"},
        {Get{}, "'abc'"},
        {Expire{.lifetime = lasting(10)}, ":1"},
        {Append{.tail = "d"}, ":4"},
        {Look{}, "type 1 until " + std::to_string(kStartMs + 10)},
    });
    expect_story({{Append{.tail = "a"}, kWrongTypeText}}, set_key());
    expect_story(
        {{Increment{.by = 10}, ":10"}, {Append{.tail = "0"}, ":3"}, {Increment{.by = 1}, ":101"}});
}

TEST(Strings, SetRange) {
    const std::string zeros(2, '\0');
    expect_story({
        {SetRange{.offset = 7, .part = ""}, ":0"},
        {Look{}, "type 0"},
        {SetRange{.offset = 2, .part = "ab"}, ":4"},
        {Get{}, "'" + zeros + "ab'"},
        {SetRange{.offset = 0, .part = "xy"}, ":4"},
        {SetRange{.offset = 3, .part = "zz"}, ":5"},
        {Get{}, "'xyazz'"},
        {SetRange{.offset = UINT64_MAX, .part = ""}, ":5"},
        {Expire{.lifetime = lasting(10)}, ":1"},
        {SetRange{.offset = 1, .part = "."}, ":5"},
        {Get{}, "'x.azz'"},
        {Look{}, "type 1 until " + std::to_string(kStartMs + 10)},
    });
    expect_story({{SetRange{.offset = 0, .part = "a"}, kWrongTypeText}}, set_key());
}

TEST(Strings, NothingGrowsBeyondTheLimit) {
    const Bytes longest(base::limits::kValueBytesMax, 'v');
    expect_story({
        {Set{.value = longest + "v"}, kTooLongText},
        {SetRange{.offset = UINT64_MAX, .part = "x"}, kTooLongText},
        {SetRange{.offset = longest.size(), .part = "x"}, kTooLongText},
        {Look{}, "type 0"},
        {SetRange{.offset = longest.size() - 1, .part = "x"}, ":16777216"},
        {Append{.tail = "x"}, kTooLongText},
        {Append{.tail = ""}, ":16777216"},
        {GetLength{}, ":16777216"},
    });
}

TEST(Strings, GetRangeClampsAsRedisDoes) {
    Key key;
    EXPECT_EQ(key(GetRange{.from = 0, .to = -1}), "''") << "of no key";
    key(Set{.value = "Hello"});
    const std::vector<std::tuple<std::int64_t, std::int64_t, std::string>> table{
        {0, -1, "'Hello'"},    {0, 0, "'H'"},    {1, 3, "'ell'"},
        {-3, -1, "'llo'"},     {-3, 4, "'llo'"}, {4, 100, "'o'"},
        {5, 100, "''"},        {3, 1, "''"},     {-1, -3, "''"},
        {-100, 1, "'He'"},     {0, -100, "'H'"}, {-100, -100, "'H'"},
        {-100, -200, "''"},    {1, -100, "''"},  {INT64_MIN, INT64_MAX, "'Hello'"},
        {INT64_MAX, -1, "''"}, {-5, -5, "'H'"},  {-6, -6, "'H'"},
    };
    for (const auto& [from, to, text] : table) {
        EXPECT_EQ(key(GetRange{.from = from, .to = to}), text) << from << " to " << to;
    }
    EXPECT_EQ(set_key()(GetRange{}), kWrongTypeText);
    EXPECT_EQ(set_key()(GetLength{}), kWrongTypeText);
    EXPECT_EQ(set_key()(Get{}), kWrongTypeText);
    key(Set{.value = ""});
    EXPECT_EQ(key(GetRange{.from = 0, .to = -1}), "''");
}

TEST(Strings, ACounterIsReadAsItsText) {
    expect_story({
        {Increment{.by = -120}, ":-120"},
        {Get{}, "'-120'"},
        {GetLength{}, ":4"},
        {GetRange{.from = 1, .to = 2}, "'12'"},
        {SetRange{.offset = 0, .part = "9"}, ":4"},
        {Get{}, "'9120'"},
        {Increment{.by = 1}, ":9121"},
        {Set{.value = "5", .when = When::kEquals, .equals = "9121"}, "nil"},
        {Increment{.by = 1}, ":6"},
    });
}

}  // namespace
}  // namespace distkv::commands
