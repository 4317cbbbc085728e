#include "crdt/elements_test.h"

#include <gtest/gtest.h>

#include "crdt/replica_test.h"
#include "crdt/types/flag.h"
#include "crdt/types/string.h"

namespace distkv::crdt {
namespace {

constexpr Tag kField = Tag::kMapField;
constexpr Tag kStrict = Tag::kStrictMember;

// Returns "element=value ...", or only the elements where they have no value.
std::string shown(const Replica& replica, Tag tag) {
    std::string text;
    for (const auto& [element, value] : elements_of(replica.state, tag, replica.now())) {
        text += (text.empty() ? "" : " ") + element + (value.empty() ? "" : "=" + value);
    }
    return text;
}

void exchange(Replica& a, Replica& b) {
    a.pull(b);
    b.pull(a);
    EXPECT_EQ(a.digest_bytes(), b.digest_bytes());
    EXPECT_EQ(a.state.summary.live, b.state.summary.live);
}

class Sets : public testing::TestWithParam<Tag> {
protected:
    Sets() {
        EXPECT_TRUE(a.run(putting(GetParam(), "x")));
        EXPECT_TRUE(a.run(putting(GetParam(), "y")));
        exchange(a, b);
    }

    Replica a{1};
    Replica b{2};
};

TEST_P(Sets, ARemovalAffectsWhatWasSeen) {
    ASSERT_TRUE(a.run(removing(GetParam(), "x")));
    ASSERT_TRUE(b.run(putting(GetParam(), "x")));
    exchange(a, b);
    EXPECT_EQ(shown(a, GetParam()), GetParam() == kStrict ? "y" : "x y");
    ASSERT_TRUE(b.run(putting(GetParam(), "x")));  // Has seen the removal.
    exchange(a, b);
    EXPECT_EQ(shown(a, GetParam()), "x y");
}

TEST_P(Sets, DeletingTheKeyKeepsWhatItDidNotSee) {
    EXPECT_EQ(a.run(key_remove)->effects.size(), 1U) << "one header cell, whatever the size";
    ASSERT_TRUE(b.run(putting(GetParam(), "z")));
    exchange(a, b);
    EXPECT_EQ(shown(a, GetParam()), "z");
}

INSTANTIATE_TEST_SUITE_P(Both, Sets, testing::Values(Tag::kMember, kStrict));

TEST(RemoveWinsSet, WhatARemovalHidIsReported) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(a.run(putting(kStrict, "x")));
    exchange(a, b);
    const auto removal = a.run(removing(kStrict, "x"));
    const auto added = b.run(putting(kStrict, "x"));
    for (const Merged& merged :
         {merge(a.state, added->effects[0]), merge(b.state, removal->effects[0])}) {
        ASSERT_EQ(merged.dropped.size(), 1U);
        EXPECT_EQ(merged.dropped[0].rule, Rule::kRemoveWins);
        EXPECT_EQ(merged.dropped[0].loser.dot, added->effects[0].cell.dot);
        EXPECT_EQ(merged.dropped[0].winner, removal->effects[0].cell.dot);
    }
}

TEST(RemoveWinsSet, ADeletedKeyDoesNotBringARemovedMemberBack) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(a.run(putting(kStrict, "x")));
    ASSERT_TRUE(a.run(putting(kStrict, "y")));
    exchange(a, b);
    ASSERT_TRUE(b.run(removing(kStrict, "x")));
    Replica c(3);
    c.pull(a);
    ASSERT_TRUE(c.run(putting(kStrict, "x")));
    a.pull(b);
    ASSERT_TRUE(a.run(key_remove));
    exchange(a, b);
    a.pull(c);
    b.pull(c);
    EXPECT_EQ(shown(a, kStrict), "");
    EXPECT_EQ(a.digest_bytes(), b.digest_bytes());
}

TEST(Hash, TheLastWriterWinsAndALoserIsReported) {
    Replica a(1);
    Replica b(2);
    const auto first = a.run(putting(kField, "f", "a"));
    b.wait_ms(1);
    const auto second = b.run(putting(kField, "f", "b"));
    for (const Merged& merged :
         {merge(a.state, second->effects[0]), merge(b.state, first->effects[0])}) {
        ASSERT_EQ(merged.dropped.size(), 1U);
        EXPECT_EQ(merged.dropped[0].rule, Rule::kLastWriter);
        EXPECT_EQ(merged.dropped[0].loser.value, "a");
    }
    EXPECT_EQ(shown(a, kField), "f=b");
}

TEST(Hash, APutBeatsAConcurrentRemoval) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(a.run(putting(kField, "f", "a")));
    exchange(a, b);
    ASSERT_TRUE(a.run(putting(kField, "f", "b")));
    b.wait_ms(1);
    ASSERT_TRUE(b.run(removing(kField, "f")));
    exchange(a, b);
    EXPECT_EQ(shown(b, kField), "f=b");
}

TEST(Hash, APutTakesAwayWhatItSawOfTheIncrements) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(a.run(adding_to_field("f", 3)));
    exchange(a, b);
    ASSERT_TRUE(a.run(putting(kField, "f", "100")));
    ASSERT_TRUE(b.run(adding_to_field("f", 7)));
    exchange(a, b);
    EXPECT_EQ(shown(a, kField), "f=107");
    EXPECT_EQ(a.state.summary.of(Type::kMap), 1U) << "what was set and added are one field";
}

TEST(Hash, DeletingTheKeyKeepsTheIncrementsThatItDidNotSee) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(b.run(putting(kField, "f", "10")));
    ASSERT_TRUE(b.run(putting(kField, "g", "x")));
    ASSERT_TRUE(b.run(adding_to_field("f", 5)));
    exchange(a, b);
    ASSERT_TRUE(a.run(key_remove));
    ASSERT_TRUE(b.run(adding_to_field("f", 2)));
    exchange(a, b);
    EXPECT_EQ(shown(a, kField), "f=2");
}

TEST(SortedSet, ARemovalLeavesWhatItDidNotSeeAdded) {
    Replica a(1);
    Replica b(2);
    ASSERT_TRUE(a.run(putting(Tag::kScore, "x", encode_score(4.5))));
    exchange(a, b);
    ASSERT_TRUE(a.run(removing(Tag::kScore, "x")));
    ASSERT_TRUE(b.run(adding_to_score("x", 2)));
    exchange(a, b);
    EXPECT_EQ(shown(a, Tag::kScore), "x=2.000000");
}

TEST(Flag, EnableWins) {
    Replica a(1);
    Replica b(2);
    EXPECT_FALSE(a.run(flag_disable)->reply);
    EXPECT_TRUE(a.run(flag_enable)->reply);
    EXPECT_FALSE(a.run(flag_enable)->reply);
    exchange(a, b);
    EXPECT_TRUE(a.run(flag_disable)->reply);
    ASSERT_TRUE(b.run(flag_enable));
    exchange(a, b);
    EXPECT_TRUE(*flag_is_enabled(a.state, a.now()));
    EXPECT_TRUE(a.run(flag_disable)->reply);
    exchange(a, b);
    EXPECT_FALSE(*flag_is_enabled(b.state, b.now()));
    EXPECT_EQ(type_at(b.state, b.now()), Type::kNone);
}

}  // namespace
}  // namespace distkv::crdt
