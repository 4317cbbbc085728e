#include "coordinator/polls.h"

#include <gtest/gtest.h>

namespace distkv::coordinator {
namespace {

using namespace std::string_literals;

TEST(Polls, KeepTheirBytes) {
    const std::vector<GroupId> groups{{7}, {9}};
    EXPECT_EQ(encode_poll(groups), "\1\2\7\11");
    EXPECT_EQ(decode_poll("\1\2\7\11").value(), groups);
    FreshnessReports reports;
    reports[{7}] = {1, 2, {Duration(3), {7}, {6}, {5}, Duration(4)}};
    EXPECT_EQ(encode_freshness_reports(reports),
              "\1\1\7\1\2\3\4\7\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0"s);
    reports[{9}] = {};  // Its ages are unknown.
    EXPECT_EQ(decode_freshness_reports(encode_freshness_reports(reports)).value(), reports);
}

}  // namespace
}  // namespace distkv::coordinator
