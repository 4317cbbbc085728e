#include "crdt/elements_test.h"

#include <gtest/gtest.h>

#include "crdt/replica_test.h"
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

class Sets : public TwoRegions, public testing::WithParamInterface<Tag> {
protected:
    Sets() {
        EXPECT_TRUE(a.run(putting(GetParam(), "x")));
        EXPECT_TRUE(a.run(putting(GetParam(), "y")));
        exchange();
    }
};

TEST_P(Sets, ARemovalAffectsWhatWasSeen) {
    ASSERT_TRUE(a.run(removing(GetParam(), "x")));
    ASSERT_TRUE(b.run(putting(GetParam(), "x")));
    exchange();
    EXPECT_EQ(shown(a, GetParam()), GetParam() == kStrict ? "y" : "x y");
    ASSERT_TRUE(b.run(putting(GetParam(), "x")));  // Has seen the removal.
    exchange();
    EXPECT_EQ(shown(a, GetParam()), "x y");
}

TEST_P(Sets, DeletingTheKeyKeepsWhatItDidNotSee) {
    EXPECT_EQ(a.run(key_remove)->effects.size(), 1U) << "one header cell, whatever the size";
    ASSERT_TRUE(b.run(putting(GetParam(), "z")));
    exchange();
    EXPECT_EQ(shown(a, GetParam()), "z");
}

INSTANTIATE_TEST_SUITE_P(Both, Sets, testing::Values(Tag::kMember, kStrict));

TEST_F(TwoRegions, ADeletedRemoveWinsSetDoesNotBringARemovedMemberBack) {
    ASSERT_TRUE(a.run(putting(kStrict, "x")));
    ASSERT_TRUE(a.run(putting(kStrict, "y")));
    exchange();
    ASSERT_TRUE(b.run(removing(kStrict, "x")));
    Replica c(3);
    c.pull(a);
    ASSERT_TRUE(c.run(putting(kStrict, "x")));
    a.pull(b);
    ASSERT_TRUE(a.run(key_remove));
    exchange();
    a.pull(c);
    b.pull(c);
    EXPECT_EQ(shown(a, kStrict), "");
    EXPECT_EQ(a.digest_bytes(), b.digest_bytes());
}

TEST_F(TwoRegions, TheLastWriterOfAFieldWins) {
    ASSERT_TRUE(a.run(putting(kField, "f", "a")));
    b.wait_ms(1);
    ASSERT_TRUE(b.run(putting(kField, "f", "b")));
    exchange();
    EXPECT_EQ(shown(a, kField), "f=b");
}

TEST_F(TwoRegions, APutOfAFieldBeatsAConcurrentRemoval) {
    ASSERT_TRUE(a.run(putting(kField, "f", "a")));
    exchange();
    ASSERT_TRUE(a.run(putting(kField, "f", "b")));
    b.wait_ms(1);
    ASSERT_TRUE(b.run(removing(kField, "f")));
    exchange();
    EXPECT_EQ(shown(b, kField), "f=b");
}

TEST_F(TwoRegions, APutOfAFieldTakesAwayWhatItSawOfTheIncrements) {
    ASSERT_TRUE(a.run(adding_to_field("f", 3)));
    exchange();
    ASSERT_TRUE(a.run(putting(kField, "f", "100")));
    ASSERT_TRUE(b.run(adding_to_field("f", 7)));
    exchange();
    EXPECT_EQ(shown(a, kField), "f=107");
    EXPECT_EQ(a.state.summary.of(Type::kMap), 1U) << "what was set and added are one field";
}

TEST_F(TwoRegions, DeletingAHashKeepsTheIncrementsThatItDidNotSee) {
    ASSERT_TRUE(b.run(putting(kField, "f", "10")));
    ASSERT_TRUE(b.run(putting(kField, "g", "x")));
    ASSERT_TRUE(b.run(adding_to_field("f", 5)));
    exchange();
    ASSERT_TRUE(a.run(key_remove));
    ASSERT_TRUE(b.run(adding_to_field("f", 2)));
    exchange();
    EXPECT_EQ(shown(a, kField), "f=2");
}

TEST_F(TwoRegions, ARemovalOfAScoreLeavesWhatItDidNotSeeAdded) {
    ASSERT_TRUE(a.run(putting(Tag::kScore, "x", encode_score(4.5))));
    exchange();
    ASSERT_TRUE(a.run(removing(Tag::kScore, "x")));
    ASSERT_TRUE(b.run(adding_to_score("x", 2)));
    exchange();
    EXPECT_EQ(shown(a, Tag::kScore), "x=2.000000");
}

TEST_F(TwoRegions, EnablingAFlagWins) {
    EXPECT_FALSE(a.run(flag_disable)->reply);
    EXPECT_TRUE(a.run(flag_enable)->reply);
    EXPECT_FALSE(a.run(flag_enable)->reply);
    exchange();
    EXPECT_TRUE(a.run(flag_disable)->reply);
    ASSERT_TRUE(b.run(flag_enable));
    exchange();
    EXPECT_TRUE(*flag_is_enabled(a.state, a.now()));
    EXPECT_TRUE(a.run(flag_disable)->reply);
    exchange();
    EXPECT_FALSE(*flag_is_enabled(b.state, b.now()));
    EXPECT_EQ(type_at(b.state, b.now()), Type::kNone);
}

}  // namespace
}  // namespace distkv::crdt
