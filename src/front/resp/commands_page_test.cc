// Checks that docs/reference/commands.md matches the command table. DISTKV_REWRITE=1 rewrites it.
#include <gtest/gtest.h>

#include "base/files_test.h"
#include "resp/command_table.h"

namespace distkv::resp {
namespace {

constexpr const char* kPage = "docs/reference/commands.md";
constexpr std::string_view kBegin = "<!-- the table: -->\n";
constexpr std::string_view kEnd = "<!-- the end of the table -->\n";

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
