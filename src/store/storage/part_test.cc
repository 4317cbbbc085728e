#include <gtest/gtest.h>

#include "storage/version_key.h"

namespace distkv::storage {
namespace {

using crdt::Tag;

const model::KeyName kName{{1}, {0}, Bytes("k\0", 2)};
const Bytes kKey = key_prefix(kName);
const Bytes kElement = element_prefix(kName, Tag::kMember, Bytes("\0\0e\0", 4));

// Files store filters over parts, so these expectations must never change.
TEST(Part, IsTheCoreOfAKeyOrOneOfItsElements) {
    EXPECT_EQ(part_of(kKey), kKey);
    EXPECT_EQ(part_of(summary_key(kName)), kKey);
    EXPECT_EQ(part_of(version_key(kName, {.tag = Tag::kRegister}, {})), kKey);
    EXPECT_EQ(part_of(kElement), kElement);
    EXPECT_EQ(part_of(kElement + Bytes(7, '\0')), kElement);
    EXPECT_EQ(part_of(kElement.substr(0, kElement.size() - 1)), "");
    EXPECT_EQ(part_of(tag_prefix(kName, Tag::kMember)), "");
    EXPECT_EQ(part_of(partition_key({1})), "");
}

TEST(Part, ARangeMayStayWithinOne) {
    const Bytes core_end = behind(tag_prefix(kName, Tag::kRegister));
    EXPECT_TRUE(is_of_one_part(kKey, core_end));
    EXPECT_FALSE(is_of_one_part(kKey, core_end + '\0'));
    EXPECT_FALSE(is_of_one_part(kKey, behind(kKey)));
    EXPECT_FALSE(is_of_one_part(kKey, ""));
    EXPECT_TRUE(is_of_one_part(kElement, behind(kElement)));
    EXPECT_FALSE(is_of_one_part(kElement, behind(kElement) + '\0'));
    EXPECT_FALSE(is_of_one_part(kElement, ""));
}

}  // namespace
}  // namespace distkv::storage
