#include "resp/command_table.h"

#include <gtest/gtest.h>

#include "commands/gate.h"
#include "resp/errors.h"

namespace distkv::resp {
namespace {

TEST(ErrorText, BeginsWithACode) {
    EXPECT_EQ(error_text({Errc::kInvalid, "WRONGTYPE of a key"}, true), "WRONGTYPE of a key");
    EXPECT_EQ(error_text({Errc::kInvalid, "A key"}, true), "A key");
    EXPECT_EQ(error_text({Errc::kInvalid, "a key"}, true), "ERR a key");
    EXPECT_EQ(error_text({Errc::kInvalid, ""}, true), "ERR ");
    EXPECT_EQ(error_text({Errc::kInvalid, " x"}, true), "ERR  x");
}

TEST(CommandTable, IsFoundByName) {
    for (const Command& command : all_commands()) {
        EXPECT_EQ(command_table().find(command.name), &command) << command.name;
        EXPECT_NE(command.arity, 0) << command.name;
        EXPECT_TRUE(command.summary.ends_with('.')) << command.name;
        const bool is_about_keys = command.keys.step != 0;
        const bool has_plan = std::holds_alternative<MakePlan>(command.how);
        EXPECT_TRUE(is_about_keys || !has_plan) << command.name;
    }
    EXPECT_EQ(command_table().find("gEt"), command_table().find("get"));
    EXPECT_EQ(command_table().find(""), nullptr);
    EXPECT_EQ(command_table().find(std::string(100'000, 'x')), nullptr);
}

// Clients find the keys of a command through the table, so the table must match the plan.
TEST(CommandTable, PlansTouchTheKeysThatItNames) {
    const std::vector<ByteView> kWords = {"", "7", "8", "9", "9", "9", "9"};
    for (const Command& command : all_commands()) {
        const auto* make = std::get_if<MakePlan>(&command.how);
        if (make == nullptr) {
            continue;
        }
        std::vector<ByteView> words = kWords;
        words[0] = command.name;
        words.resize(command.arity < 0 ? static_cast<std::size_t>(-command.arity)
                                       : static_cast<std::size_t>(command.arity));
        Plan plan;
        ASSERT_TRUE((*make)(words, plan).has_value()) << command.name;
        ASSERT_NE(plan.say, nullptr) << command.name;
        std::vector<ByteView> touched;
        for (const model::Op& op : plan.ops) {
            touched.emplace_back(op.key);
        }
        const std::vector<ByteView> named = command.keys.in(words);
        EXPECT_EQ(touched, command.name == "getwithttl" ? std::vector(2, named[0]) : named)
            << command.name;
        EXPECT_EQ(plan.writes() || command.name == "getex", (command.flags & flag::kWrite) != 0)
            << command.name;
    }
}

TEST(CommandTable, AScriptMayUseACommandOrHearsThatItMayNot) {
    for (const Command& command : all_commands()) {
        if (!command_table().subcommands_of(command).empty()) {
            continue;
        }
        const std::size_t bar = command.name.find('|');
        std::vector<ByteView> words{command.name.substr(0, bar), command.name.substr(bar + 1)};
        words.resize(std::abs(command.arity), "0");
        const auto row = commands::admit(commands::table(), words, commands::Caller::kScript);
        EXPECT_TRUE(row || row.error().detail.contains("not allowed from script")) << command.name;
    }
}

}  // namespace
}  // namespace distkv::resp
