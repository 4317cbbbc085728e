// Checks that docs/reference/commands.md matches the command table. DISTKV_REWRITE=1 rewrites it.
#include <cstdlib>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "resp/command_table.h"

namespace distkv::resp {
namespace {

constexpr std::string_view kPage = "docs/reference/commands.md";
constexpr std::string_view kBegin = "<!-- the table: -->\n";
constexpr std::string_view kEnd = "<!-- the end of the table -->\n";

TEST(CommandsPage, HoldsTheTable) {
    std::ostringstream text;
    text << std::ifstream(std::string(kPage)).rdbuf();
    std::string page = text.str();
    const std::size_t begin = page.find(kBegin);
    const std::size_t end = page.find(kEnd);
    ASSERT_NE(begin, std::string::npos);
    ASSERT_NE(end, std::string::npos);
    const std::size_t table = begin + kBegin.size();
    if (std::getenv("DISTKV_REWRITE") != nullptr) {
        page.replace(table, end - table, commands_page());
        std::ofstream(std::string(kPage)) << page;
        return;
    }
    EXPECT_EQ(page.substr(table, end - table), commands_page());
}

}  // namespace
}  // namespace distkv::resp
