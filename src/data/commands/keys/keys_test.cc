#include "commands/key_test.h"

namespace distkv::commands {
namespace {

using namespace model;

TEST(Keys, LookSaysWhatThereIs) {
    expect_story({{Look{}, "type 0"}, {Set{.value = "a"}, "nil"}, {Look{}, "type 1"}});
    expect_story({{Look{}, "type 7"},
                  {Expire{.lifetime = lasting(10)}, ":1"},
                  {Look{}, "type 7 until " + std::to_string(kStartMs + 10)}},
                 set_key());
}

TEST(Keys, RemoveTakesAKeyOfAnyType) {
    expect_story({{Remove{}, ":0"},
                  {Set{.value = "a", .lifetime = lasting(10)}, "nil"},
                  {Remove{}, ":1"},
                  {Look{}, "type 0"},
                  {Set{.value = "b", .lifetime = kKept}, "nil"},
                  {Look{}, "type 1"},
                  {Increment{.by = 1}, "ERR value is not an integer or out of range"},
                  {Remove{}, ":1"},
                  {Increment{.by = 1}, ":1"},
                  {Remove{}, ":1"},
                  {Remove{}, ":0"},
                  {Increment{.by = 2}, ":2"}});
    expect_story({{Remove{}, ":1"}, {Look{}, "type 0"}, {Increment{.by = 1}, ":1"}}, set_key());
    Key hash;
    hash.make_hash();
    expect_story({{Remove{}, ":1"}, {Look{}, "type 0"}}, hash);
}

TEST(Keys, ReapTakesWhatNobodySees) {
    Key key;
    EXPECT_TRUE(key.run(Reap{}).effects.empty());
    key.run(Set{.value = "a", .lifetime = lasting(10)});
    EXPECT_TRUE(key.run(Reap{}).effects.empty());
    key.wait_ms(20);
    EXPECT_FALSE(key.run(Reap{}).effects.empty());
    EXPECT_TRUE(key.run(Reap{}).effects.empty());
    EXPECT_EQ(key(Look{}), "type 0");
}

TEST(Keys, GetAndRemoveTakesStringsOnly) {
    expect_story({{GetAndRemove{}, "nil"},
                  {Set{.value = "a"}, "nil"},
                  {GetAndRemove{}, "'a'"},
                  {Look{}, "type 0"}});
    expect_story({{GetAndRemove{}, kWrongTypeText}, {Look{}, "type 7"}}, set_key());
}

TEST(Keys, AnErrorAndAReadLeaveTheVersionAsItWas) {
    Key key;
    EXPECT_EQ(key.run(Get{}).reply.version, Version{});
    const Version set = key.run(Set{.value = "a"}).reply.version;
    EXPECT_NE(set, Version{});
    const std::vector<Action> idle{Get{},
                                   GetLength{},
                                   GetRange{},
                                   Look{},
                                   Increment{.by = 1},
                                   Append{},
                                   SetRange{.offset = 9},
                                   Set{.value = "b", .when = Set::When::kAbsent},
                                   GetAndExpire{.lifetime = kKept},
                                   Expire{.lifetime = kForEver}};
    for (const Action& action : idle) {
        const Evaluated done = key.run(action);
        EXPECT_EQ(done.reply.version, set) << name_of(action);
        EXPECT_TRUE(done.effects.empty()) << name_of(action);
    }
    EXPECT_EQ(answer(Get{}, key.state, key.now()),
              (OpReply{.answer = MaybeBytes("a"), .version = set}));
    EXPECT_EQ(key.run(Remove{}).reply.version, Version{});
}

// The elements of a collection are not loaded, but its summary knows the newest one.
TEST(Keys, TheVersionOfACollectionIsKnownFromItsCore) {
    Key key;
    key.make_hash();
    const Version first = key.run(Look{}).reply.version;
    EXPECT_NE(first, Version{});
    key.make_hash();
    EXPECT_GT(key.run(Look{}).reply.version, first);
}

TEST(Keys, ASetIsOneCellAndAnExpiryBesideItAnother) {
    Key key;
    EXPECT_EQ(key.run(Set{.value = "a"}).effects.size(), 1U);
    EXPECT_EQ(key.run(Set{.value = "b"}).effects.size(), 1U);
    EXPECT_EQ(key.run(Increment{.by = 1}).effects.size(), 0U);
    EXPECT_EQ(key.run(Set{.value = "1", .lifetime = lasting(10)}).effects.size(), 2U);
    EXPECT_EQ(key.run(Increment{.by = 1}).effects.size(), 1U);
    EXPECT_EQ(key.run(Expire{.lifetime = lasting(20)}).effects.size(), 1U);
}

}  // namespace
}  // namespace distkv::commands
