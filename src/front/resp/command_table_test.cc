#include "gateway/words.h"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "gateway/command_table.h"
#include "gateway/error_text.h"

namespace distkv::gateway {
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

TEST(Words, ErrorsHaveCodes) {
    using base::Errc;
    EXPECT_EQ(error_text({Errc::kInvalid, "WRONGTYPE of a key"}, true), "WRONGTYPE of a key");
    EXPECT_EQ(error_text({Errc::kInvalid, "A key"}, true), "A key");
    EXPECT_EQ(error_text({Errc::kInvalid, "a key"}, true), "ERR a key");
    EXPECT_EQ(error_text({Errc::kInvalid, ""}, true), "ERR ");
    EXPECT_EQ(error_text({Errc::kInvalid, " x"}, true), "ERR  x");
}

TEST(CommandTable, IsFoundByName) {
    for (const Command& command : all_commands()) {
        EXPECT_EQ(find_command(command.name), &command) << command.name;
        EXPECT_NE(command.arity, 0) << command.name;
        EXPECT_TRUE(command.summary.ends_with('.')) << command.name;
        const bool is_about_keys = command.keys.step != 0;
        const bool has_plan = std::holds_alternative<MakePlan>(command.how);
        EXPECT_TRUE(is_about_keys || !has_plan) << command.name;
    }
    EXPECT_EQ(find_command("gEt"), find_command("get"));
    EXPECT_EQ(find_command(""), nullptr);
    EXPECT_EQ(find_command(std::string(100'000, 'x')), nullptr);
}

// Clients find the keys of a command through the table, so the table must match the plan.
TEST(CommandTable, PlansTouchTheKeysThatItNames) {
    const std::vector<base::ByteView> kWords = {"", "7", "8", "9", "9", "9", "9"};
    for (const Command& command : all_commands()) {
        const auto* make = std::get_if<MakePlan>(&command.how);
        if (make == nullptr) {
            continue;
        }
        std::vector<base::ByteView> words = kWords;
        words[0] = command.name;
        words.resize(command.arity < 0 ? static_cast<std::size_t>(-command.arity)
                                       : static_cast<std::size_t>(command.arity));
        Plan plan;
        ASSERT_TRUE((*make)(words, plan).has_value()) << command.name;
        ASSERT_NE(plan.say, nullptr) << command.name;
        std::vector<base::ByteView> touched;
        for (const model::Op& op : plan.ops) {
            touched.emplace_back(op.key);
        }
        EXPECT_EQ(touched, command.keys.in(words)) << command.name;
        EXPECT_EQ(plan.writes() || command.name == "getex", (command.flags & flag::kWrite) != 0)
            << command.name;
    }
}

}  // namespace
}  // namespace distkv::gateway
