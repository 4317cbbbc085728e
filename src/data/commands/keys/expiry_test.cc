#include "commands/key_test.h"

namespace distkv::commands {
namespace {

using namespace model;
using ExpireWhen = Expire::When;

std::string string_until(std::uint64_t after_ms) {
    return "type 1 until " + std::to_string(kStartMs + after_ms);
}

TEST(Expiry, AKeyGoesWhenItsTimeHasCome) {
    Key key;
    EXPECT_EQ(key(Expire{.lifetime = lasting(10)}), ":0 (nothing done)");
    key(Set{.value = "a"});
    EXPECT_EQ(key(Expire{.lifetime = lasting(10)}), ":1");
    key.wait_ms(9);
    EXPECT_EQ(key(Get{}), "'a'");
    EXPECT_EQ(key(Look{}), string_until(10));
    key.wait_ms(1);
    EXPECT_EQ(key(Get{}), "nil");
    EXPECT_EQ(key(Look{}), "type 0");
    EXPECT_EQ(key(Expire{.lifetime = kForEver}), ":0 (nothing done)");
}

TEST(Expiry, ATimeThatHasComeDeletes) {
    for (const Lifetime& passed : {lasting(0), lasting(-1), until(0), until(kStartMs), until(-9)}) {
        expect_story(
            {{Set{.value = "a"}, "nil"}, {Expire{.lifetime = passed}, ":1"}, {Look{}, "type 0"}});
        expect_story({{Set{.value = "a"}, "nil"},
                      {GetAndExpire{.lifetime = passed}, "'a'"},
                      {Look{}, "type 0"}});
        expect_story({{Expire{.lifetime = passed}, ":1"}, {Look{}, "type 0"}}, set_key());
    }
}

// The conditions are, in order: none, NX, XX, GT, LT, and XX with LT.
TEST(Expiry, OnACondition) {
    constexpr ExpireWhen kAll[] = {ExpireWhen::kAlways, ExpireWhen::kHasNone,
                                   ExpireWhen::kHasOne, ExpireWhen::kGreater,
                                   ExpireWhen::kLess,   ExpireWhen::kHasOneAndLess};
    struct Row {
        std::int64_t had;  // 0: no expiry.
        std::int64_t wanted;
        std::string done;  // A digit for each condition; 1: the expiry is set.
    };
    const std::vector<Row> table{
        {0, 100, "110010"}, {50, 100, "101100"}, {50, 50, "101000"}, {50, 20, "101011"}};
    for (const Row& row : table) {
        for (std::size_t i = 0; i < std::size(kAll); ++i) {
            Key key;
            key(Set{.value = "a", .lifetime = row.had > 0 ? lasting(row.had) : kForEver});
            const bool done = row.done[i] == '1';
            const std::string where = std::to_string(row.had) + " to " +
                                      std::to_string(row.wanted) + ", condition " +
                                      std::to_string(i);
            EXPECT_EQ(key(Expire{.lifetime = lasting(row.wanted), .when = kAll[i]}),
                      done ? ":1" : ":0 (nothing done)")
                << where;
            const std::int64_t has = done ? row.wanted : row.had;
            EXPECT_EQ(key(Look{}),
                      has > 0 ? string_until(static_cast<std::uint64_t>(has)) : "type 1")
                << where;
        }
    }
}

TEST(Expiry, ToDeleteIsAskedOnTheSameConditions) {
    expect_story(
        {{Set{.value = "a"}, "nil"},
         {Expire{.lifetime = lasting(-1), .when = ExpireWhen::kGreater}, ":0 (nothing done)"},
         {Expire{.lifetime = lasting(-1), .when = ExpireWhen::kHasOne}, ":0 (nothing done)"},
         {Get{}, "'a'"},
         {Expire{.lifetime = lasting(-1), .when = ExpireWhen::kLess}, ":1"},
         {Get{}, "nil"}});
}

TEST(Expiry, Persist) {
    expect_story({
        {Expire{.lifetime = kForEver}, ":0 (nothing done)"},
        {Set{.value = "a"}, "nil"},
        {Expire{.lifetime = kForEver}, ":0 (nothing done)"},
        {Expire{.lifetime = lasting(10)}, ":1"},
        {Expire{.lifetime = kForEver, .when = ExpireWhen::kHasNone}, ":1"},
        {Look{}, "type 1"},
        {Expire{.lifetime = lasting(10), .when = ExpireWhen::kHasNone}, ":1"},
        {Look{}, string_until(10)},
        {Expire{.lifetime = kKept}, ":0 (nothing done)"},
        {Look{}, string_until(10)},
    });
}

TEST(Expiry, GetAndExpire) {
    expect_story({
        {GetAndExpire{.lifetime = lasting(10)}, "nil"},
        {Set{.value = "a"}, "nil"},
        {GetAndExpire{.lifetime = kKept}, "'a'"},
        {Look{}, "type 1"},
        {GetAndExpire{.lifetime = lasting(10)}, "'a'"},
        {Look{}, string_until(10)},
        {GetAndExpire{.lifetime = kKept}, "'a'"},
        {Look{}, string_until(10)},
        {GetAndExpire{.lifetime = until(kStartMs + 7)}, "'a'"},
        {Look{}, string_until(7)},
        {GetAndExpire{.lifetime = kForEver}, "'a'"},
        {Look{}, "type 1"},
    });
    expect_story({{GetAndExpire{.lifetime = lasting(10)}, kWrongTypeText}}, set_key());
}

TEST(Expiry, ALifetimeBeyondWhatCanBeSaidIsRefused) {
    expect_story({
        {Set{.value = "a"}, "nil"},
        {Expire{.lifetime = lasting(INT64_MAX)}, "ERR invalid expire time in 'expire' command"},
        {GetAndExpire{.lifetime = lasting(INT64_MAX)},
         "ERR invalid expire time in 'getex' command"},
        {Look{}, "type 1"},
        {Expire{.lifetime = until(INT64_MAX)}, ":1"},
        {Look{}, "type 1 until 9223372036854775807"},
    });
}

}  // namespace
}  // namespace distkv::commands
