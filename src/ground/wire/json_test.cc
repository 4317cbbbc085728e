#include "wire/json.h"

#include <gtest/gtest.h>

namespace distkv::wire {
namespace {

TEST(Json, ComesBackAsItWasWritten) {
    const Json value(Json::Object{{"text", "a\"b\n"},
                                  {"whole", std::uint64_t{18446744073709551615U}},
                                  {"less", std::int64_t{-1}},
                                  {"part", 1.5},
                                  {"yes", true},
                                  {"nothing", Json()},
                                  {"items", Json::Array{std::uint64_t{1}, "two"}}});
    const std::string line = value.line();
    EXPECT_EQ(line,
              R"({"text":"a\"b\n","whole":18446744073709551615,"less":-1,"part":1.5,"yes":true,)"
              R"("nothing":null,"items":[1,"two"]})");
    const auto again = parse_json(line);
    ASSERT_TRUE(again.has_value()) << again.error().detail;
    EXPECT_EQ(again->line(), line);
    EXPECT_EQ(*again->find("text")->text(), "a\"b\n");
    EXPECT_EQ(again->find("whole")->number(), 18446744073709551615U);
    EXPECT_EQ(again->find("less")->number(), std::nullopt);
    EXPECT_EQ(again->find("yes")->yes(), true);
    EXPECT_EQ(again->find("items")->items()->size(), 2U);
    EXPECT_EQ(again->find("none"), nullptr);
}

TEST(Json, WhatIsNoneIsRefused) {
    for (const std::string& text : {std::string(), std::string("{"), std::string("{} x"),
                                    std::string(100'000, '['), std::string("{'a':1}")}) {
        EXPECT_EQ(parse_json(text).error().code, Errc::kInvalid) << text.substr(0, 10);
    }
}

}  // namespace
}  // namespace distkv::wire
