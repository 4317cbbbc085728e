#include "commands/words.h"

#include <gtest/gtest.h>

#include "base/rng.h"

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

// Backtracking alone needs many minutes for this.
TEST(Words, ALongClassIsNotReadAgainForEachByte) {
    const std::string pattern = "*[" + std::string(1'000'000, 'z') + "]";
    EXPECT_FALSE(matches(pattern, std::string(500'000, 'a')));
    EXPECT_TRUE(matches(pattern, std::string(500'000, 'a') + "z"));
}

// A long class in front makes backtracking give up at once.
TEST(Words, TheAutomatonAgreesWithBacktracking) {
    const std::string front = "[" + std::string(3000, 'z') + "]";
    const char* const kFitA[] = {"a", "?", "[c-a]", "[^b]", "\\a", "[\\]a]", "[\x01-\xff]"};
    base::Rng rng(1);
    int fitting = 0;
    for (int n = 0; n < 300; ++n) {
        std::string pattern;
        std::string text;
        for (std::uint64_t i = rng.below(200); i > 0; --i) {
            const bool is_star = rng.below(n + 2) == 0;
            pattern += is_star ? "*" : kFitA[rng.below(std::size(kFitA))];
            text.append(is_star || rng.below(150) == 0 ? rng.below(3) : 1,
                        rng.below(90) == 0 ? 'b' : 'a');
        }
        fitting += matches(pattern, text) ? 1 : 0;
        EXPECT_EQ(matches(front + pattern, "z" + text), matches(pattern, text))
            << pattern << " and " << text;
    }
    EXPECT_NEAR(fitting, 150, 100);
}

}  // namespace
}  // namespace distkv::commands
