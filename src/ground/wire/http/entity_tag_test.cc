#include <gtest/gtest.h>

#include "wire/http.h"

namespace distkv::wire {
namespace {

TEST(EntityTag, Lists) {
    struct Row {
        ByteView list;
        EntityTags tags;
    };
    const Row rows[] = {
        {"*", {.any = true}},
        {" * ", {.any = true}},
        {"\"v1\"", {.tags = {{"v1"}}}},
        {"\"\"", {.tags = {{""}}}},
        {"W/\"v1\"", {.tags = {{"v1", true}}}},
        {"\"a,b\" , W/\"c\",,\"d\"", {.tags = {{"a,b"}, {"c", true}, {"d"}}}},
        {"\"12@3.4\"", {.tags = {{"12@3.4"}}}},
    };
    for (const Row& row : rows) {
        const auto parsed = parse_entity_tags(row.list);
        ASSERT_TRUE(parsed) << row.list;
        EXPECT_EQ(*parsed, row.tags) << row.list;
    }
    for (const ByteView list :
         {"", " ", ",", "v1", "\"", "\"v1", "v1\"", "w/\"v1\"", "W/v1", "\"a\" \"b\"", "\"a\"b",
          "*, \"a\"", "\"a\", *", "\"a b\"", "\"a\x01\""}) {
        EXPECT_FALSE(parse_entity_tags(list)) << list;
    }
    Bytes many;
    for (int i = 0; i < 65; ++i) {
        many += "\"a\",";
    }
    EXPECT_FALSE(parse_entity_tags(many));
    EXPECT_TRUE(parse_entity_tags(ByteView(many).substr(4)));
}

TEST(EntityTag, Comparisons) {
    const EntityTags tags = parse_entity_tags(R"("a", W/"b")").value();
    EXPECT_TRUE(tags.match_strongly({"a"}));
    EXPECT_FALSE(tags.match_strongly({"a", true}));
    EXPECT_FALSE(tags.match_strongly({"b"}));
    EXPECT_FALSE(tags.match_strongly({"b", true}));
    EXPECT_FALSE(tags.match_strongly({"c"}));
    EXPECT_TRUE(tags.match_weakly({"a", true}));
    EXPECT_TRUE(tags.match_weakly({"b"}));
    EXPECT_FALSE(tags.match_weakly({"c"}));
    const EntityTags any{.any = true};
    EXPECT_TRUE(any.match_strongly({"c"}));
    EXPECT_TRUE(any.match_weakly({"c"}));
}

TEST(EntityTag, AreWrittenAsTheyAreRead) {
    EXPECT_EQ(to_text({"v1"}), "\"v1\"");
    EXPECT_EQ(to_text({"v1", true}), "W/\"v1\"");
}

TEST(EntityTag, FieldsOfOneNameAreOneList) {
    const HttpField fields[] = {{"If-Match", "\"a\""}, {"X", "\"b\""}, {"if-match", "\"c\""}};
    EXPECT_EQ(find_entity_tags(fields, "If-Match").value(), (EntityTags{.tags = {{"a"}, {"c"}}}));
    EXPECT_EQ(find_entity_tags(fields, "If-None-Match").value(), std::nullopt);
    const HttpField contradiction[] = {{"If-Match", "\"a\""}, {"If-Match", "*"}};
    EXPECT_FALSE(find_entity_tags(contradiction, "If-Match"));
    EXPECT_FALSE(find_entity_tags(fields, "X").value()->any);
}

}  // namespace
}  // namespace distkv::wire
