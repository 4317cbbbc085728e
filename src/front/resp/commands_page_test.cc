// Checks that docs/reference/commands.md matches the command table. DISTKV_REWRITE=1 rewrites it.

#include <gtest/gtest.h>

#include "base/files_test.h"
#include "commands/active/merge.h"
#include "commands/words.h"
#include "resp/command_table.h"

namespace distkv::resp {
namespace {

constexpr const char* kPage = "docs/reference/commands.md";
constexpr std::string_view kBegin = "<!-- the table: -->\n";
constexpr std::string_view kEnd = "<!-- the end of the table -->\n";

std::string commands_page() {
    std::string page =
        "| command | arity | keys | since | what it does | if active "
        "|\n|---|---|---|---|---|---|\n";
    for (const Command& command : all_commands()) {
        if (std::holds_alternative<Container>(command.how)) {
            continue;
        }
        std::string name = commands::upper_case(command.name);
        std::ranges::replace(name, '|', ' ');
        const std::string words = command.arity < 0 ? std::to_string(-command.arity) + " or more"
                                                    : std::to_string(command.arity);
        const ByteView keys = command.keys.find != nullptr              ? "many"
                              : command.keys.step == 0                  ? "none"
                              : command.keys.last == command.keys.first ? "one"
                              : command.keys.step == 2                  ? "many, with values"
                                                                        : "many";
        for (const ByteView cell :
             {ByteView(name), ByteView(words), keys, command.since, command.summary,
              commands::merge_rule_of(command.name, command.group, command.flags)}) {
            page += "| ";
            page += cell;
            page += ' ';
        }
        page += "|\n";
    }
    return page;
}

TEST(CommandsPage, HoldsTheTable) {
    std::string page = base::file_text(kPage);
    const std::size_t begin = page.find(kBegin);
    const std::size_t end = page.find(kEnd);
    ASSERT_NE(begin, std::string::npos);
    ASSERT_NE(end, std::string::npos);
    const std::size_t table = begin + kBegin.size();
    base::expect_file_holds(kPage, page.replace(table, end - table, commands_page()));
}

}  // namespace
}  // namespace distkv::resp
