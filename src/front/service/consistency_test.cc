#include "service/consistency.h"

#include <gtest/gtest.h>

namespace distkv::service {
namespace {

using model::Level;
using model::OnLag;

std::string refusal(const Result<Consistency>& said) {
    return said ? "" : said.error().detail;
}

TEST(Consistency, IsSaidInAField) {
    const Consistency bounded{.level = Level::kBounded, .age_max_ms = 500, .on_lag = OnLag::kFail};
    EXPECT_EQ(parse_consistency("bounded; max-staleness=500ms; on-lag=fail").value(), bounded);
    EXPECT_EQ(parse_consistency("on-lag=fail;level=bounded;max_staleness=500").value(), bounded);
    EXPECT_EQ(parse_consistency("session").value(), Consistency{.level = Level::kSession});
    EXPECT_EQ(parse_consistency("bounded;max-staleness=2s").value().age_max_ms, 2000U);
    EXPECT_EQ(parse_consistency("write-level=quorum").value(),
              Consistency{.write_level = model::WriteLevel::kQuorum});
    EXPECT_EQ(parse_consistency("bounded; max-versions=7").value().versions_max, 7U);
    EXPECT_TRUE(refusal(parse_consistency("strong; weak")).contains("unknown or repeated"));
    EXPECT_TRUE(refusal(parse_consistency("strong; max-age=5")).contains("unknown or repeated"));
    for (const std::string_view wrong :
         {"", "ms", "-1", "5m", "1.5s", "86401s", "99999999999999999999"}) {
        EXPECT_TRUE(refusal(parse_consistency("bounded; max-staleness=" + std::string(wrong)))
                        .contains("like 500ms or 2s"))
            << wrong;
    }
}

}  // namespace
}  // namespace distkv::service
