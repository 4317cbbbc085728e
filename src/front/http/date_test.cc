#include "http/date.h"

#include <gtest/gtest.h>

namespace distkv::http {
namespace {

TEST(HttpDate, IsWrittenAsTheStandardHasIt) {
    using std::chrono::seconds;
    const std::vector<std::pair<std::int64_t, std::string>> table = {
        {784'111'777, "Sun, 06 Nov 1994 08:49:37 GMT"},
        {0, "Thu, 01 Jan 1970 00:00:00 GMT"},
        {-1, "Wed, 31 Dec 1969 23:59:59 GMT"},
        {1'709'210'096, "Thu, 29 Feb 2024 12:34:56 GMT"},
        {4'102'444'799, "Thu, 31 Dec 2099 23:59:59 GMT"},
    };
    for (const auto& [since_1970, text] : table) {
        EXPECT_EQ(http_date(WallTime(seconds(since_1970))), text);
        EXPECT_EQ(http_date(WallTime(seconds(since_1970)) + Duration(999'999'999)), text);
    }
}

}  // namespace
}  // namespace distkv::http
