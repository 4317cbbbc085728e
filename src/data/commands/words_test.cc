#include "commands/words.h"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace distkv::commands {
namespace {

TEST(Words, Patterns) {
    const std::vector<std::tuple<std::string, std::string, bool>> kTable = {
        {"", "", true},
        {"", "a", false},
        {"*", "", true},
        {"*", "abc", true},
        {"a*c", "abc", true},
        {"a*c", "abcb", false},
        {"a*b*c", "aXbYbZc", true},
        {"a*b*c", "aXcYb", false},
        {"?", "a", true},
        {"?", "", false},
        {"a?c", "abc", true},
        {"[ab]", "b", true},
        {"[ab]", "c", false},
        {"[^ab]", "c", true},
        {"[^ab]", "a", false},
        {"[a-c]x", "bx", true},
        {"[c-a]x", "bx", true},
        {"[a-c]x", "dx", false},
        {"[\\]]", "]", true},
        {"[ab", "b", true},
        {"\\*", "*", true},
        {"\\*", "a", false},
        {"\\", "\\", true},
        {"[a-", "-", true},
        {"**", "x", true},
        {"*a", "aaa", true},
        {"A", "a", false},
        {"[\xf0-\xff]", "\xf7", true},
    };
    for (const auto& [pattern, text, fits] : kTable) {
        EXPECT_EQ(matches(pattern, text), fits) << pattern << " and " << text;
    }
}

// Redis takes exponential time for this one.
TEST(Words, NoPatternTakesForEver) {
    std::string pattern;
    for (int i = 0; i < 1000; ++i) {
        pattern += "a*";
    }
    EXPECT_FALSE(matches(pattern + "b", std::string(10'000, 'a')));
}

}  // namespace
}  // namespace distkv::commands
