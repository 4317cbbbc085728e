#include "admin/keyspaces/history_text.h"

#include <gtest/gtest.h>

#include "directory/contents.h"

namespace distkv::admin {
namespace {

TEST(HistoryText, IsReadAndWritten) {
    const struct {
        std::string_view text;
        std::uint64_t ms;
        std::string_view written;
    } cases[] = {
        {"90s", 90'000, "90s"},
        {"15m", 900'000, "15m"},
        {"24h", 86'400'000, "1d"},
        {"30d", 2'592'000'000, "30d"},
        {"0s", 0, "0s"},
        {"1500ms", 1500, "1500ms"},
        {"forever", directory::kForEver, "forever"},
    };
    for (const auto& [text, ms, written] : cases) {
        EXPECT_EQ(parse_history(text).value(), ms) << text;
        EXPECT_EQ(history_text(ms), written) << text;
    }
    for (const std::string_view wrong : {"", "h", "24", "24 h", "-1h", "1.5h", "24hours", "ever",
                                         "999999999999999999999d", "9999999999999999d"}) {
        const auto refused = parse_history(wrong);
        ASSERT_FALSE(refused.has_value()) << wrong;
        EXPECT_TRUE(refused.error().detail.contains("24h")) << refused.error().detail;
    }
}

}  // namespace
}  // namespace distkv::admin
