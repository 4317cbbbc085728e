#include "base/suggestion.h"

#include <gtest/gtest.h>

namespace distkv::base {
namespace {

TEST(Suggestion, OnlyOfWhatIsNear) {
    const std::vector<std::string> verbs{"sim", "physics", "clock"};
    EXPECT_EQ(suggestion("phyiscs", verbs), "did you mean 'physics'?");
    EXPECT_EQ(suggestion("smi", verbs), "did you mean 'sim'?");
    EXPECT_EQ(suggestion("phys", verbs), "did you mean 'physics'?");
    EXPECT_EQ(suggestion("clok", verbs), "did you mean 'clock'?");
    EXPECT_EQ(suggestion("zebra", verbs), "");
    EXPECT_EQ(suggestion(std::string(100'000, 'x'), verbs), "");
}

}  // namespace
}  // namespace distkv::base
