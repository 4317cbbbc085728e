#include "wire/http/http_target.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::wire {
namespace {

TEST(HttpTarget, WhatItSays) {
    struct Row {
        ByteView target;
        HttpTarget says;
    };
    const Row rows[] = {
        {"/", {}},
        {"*", {}},
        {"/a", {{"a"}, {}}},
        {"/a/", {{"a", ""}, {}}},
        {"//a//b", {{"", "a", "", "b"}, {}}},
        {"/a%2Fb%2fc/+%2B%20", {{"a/b/c", "++ "}, {}}},
        {"/%00%ff", {{Bytes("\0\xff", 2)}, {}}},
        {"/./..", {{".", ".."}, {}}},
        {"/a?", {{"a"}, {}}},
        {"/a?b", {{"a"}, {{"b", ""}}}},
        {"/?b=1&c=&=d&&e=%26=+x%2B", {{}, {{"b", "1"}, {"c", ""}, {"", "d"}, {"e", "&= x+"}}}},
        {"/a?b=/c?d", {{"a"}, {{"b", "/c?d"}}}},
        {"http://h:80/a?b=c", {{"a"}, {{"b", "c"}}}},
        {"https://h", {}},
        {"http://h?b", {{}, {{"b", ""}}}},
    };
    for (const Row& row : rows) {
        const auto parsed = parse_http_target(row.target);
        ASSERT_TRUE(parsed) << row.target << parsed.error().detail;
        EXPECT_EQ(parsed->segments, row.says.segments) << row.target;
        EXPECT_EQ(parsed->query, row.says.query) << row.target;
    }
}

TEST(HttpTarget, WhatItMayNotSay) {
    const Bytes many(300, '/');
    for (const ByteView target :
         {ByteView("a"), ByteView(""), ByteView("/%"), ByteView("/%1"), ByteView("/%1g"),
          ByteView("/%g1"), ByteView("/?a=%"), ByteView("/?%=a"), ByteView("/a#b"),
          ByteView("ftp://h/"), ByteView(many)}) {
        const auto parsed = parse_http_target(target);
        ASSERT_FALSE(parsed) << target;
        EXPECT_EQ(parsed.error().code, Errc::kInvalid);
    }
}

TEST(HttpTarget, TheFirstParameterOfANameCounts) {
    const HttpTarget target = parse_http_target("/?a=1&a=2&b").value();
    EXPECT_EQ(target.find("a"), "1");
    EXPECT_EQ(target.find("b"), "");
    EXPECT_EQ(target.find("c"), std::nullopt);
}

TEST(HttpTarget, WhatIsWrittenIsRead) {
    base::Rng rng(1);
    for (int round = 0; round < 2000; ++round) {
        const auto random_bytes = [&rng] {
            Bytes bytes(1 + rng.below(6), '\0');
            for (char& byte : bytes) {
                byte = rng.chance(200'000) ? '.' : static_cast<char>(rng.next());
            }
            return bytes;
        };
        HttpTarget sent;
        Bytes text;
        for (std::size_t i = 1 + rng.below(3); i > 0; --i) {
            sent.segments.push_back(random_bytes());
            append_path_segment(text, sent.segments.back());
        }
        for (std::size_t i = rng.below(3); i > 0; --i) {
            sent.query.push_back({random_bytes(), random_bytes()});
            append_query_parameter(text, sent.query.back().name, sent.query.back().value);
        }
        ASSERT_EQ(parse_http_target(text).value(), sent) << text;
    }
    Bytes text;
    append_path_segment(text, "..");
    EXPECT_EQ(text, "/%2E%2E");
}

}  // namespace
}  // namespace distkv::wire
