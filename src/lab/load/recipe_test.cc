#include "load/recipe.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

using Percent = std::array<std::uint32_t, kActions>;

TEST(Recipe, YcsbsWorkloadsHaveTheirNames) {
    const struct {
        std::string_view name;
        Percent percent;
        Distribution distribution;
    } cases[] = {
        {"a", {50, 50, 0, 0}, Distribution::kZipfian},
        {"b", {95, 5, 0, 0}, Distribution::kZipfian},
        {"c", {100, 0, 0, 0}, Distribution::kZipfian},
        {"d", {95, 0, 5, 0}, Distribution::kLatest},
        {"f", {50, 0, 0, 50}, Distribution::kZipfian},
        {"get", {100, 0, 0, 0}, Distribution::kUniform},
        {"set", {0, 100, 0, 0}, Distribution::kUniform},
        {"put", {0, 100, 0, 0}, Distribution::kUniform},
        {"read=80,update=15,insert=5", {80, 15, 5, 0}, Distribution::kUniform},
        {"modify=100", {0, 0, 0, 100}, Distribution::kUniform},
        {"read=50,read=50", {100, 0, 0, 0}, Distribution::kUniform},
    };
    for (const auto& [name, percent, distribution] : cases) {
        const auto recipe = parse_recipe(name);
        ASSERT_TRUE(recipe.has_value()) << name;
        EXPECT_EQ(recipe->percent, percent) << name;
        EXPECT_EQ(recipe->distribution, distribution) << name;
    }
}

TEST(Recipe, WhatIsNoneIsRefusedWithWhatWouldBeRight) {
    for (const char* text : {"", "g", "A", "read", "read=", "read=100%", "read=99", "read=101",
                             "read=256", "read=-1", "read=50;update=50", "scan=100",
                             "read=50,update=51", "read=100,,", "=100", "read=200,update=200"}) {
        const auto recipe = parse_recipe(text);
        ASSERT_FALSE(recipe.has_value()) << text;
        EXPECT_TRUE(recipe.error().detail.contains("; use ")) << text;
    }
    EXPECT_TRUE(parse_recipe("e").error().detail.contains("range scans"));
}

TEST(Recipe, DistributionsHaveNames) {
    EXPECT_EQ(parse_distribution("uniform").value(), Distribution::kUniform);
    EXPECT_EQ(parse_distribution("sequential").value(), Distribution::kSequential);
    EXPECT_TRUE(parse_distribution("zipf").error().detail.contains("zipfian"));
}

}  // namespace
}  // namespace distkv::load
