#include "model/level.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

TEST(Level, HasOneNameEverywhere) {
    for (const Level level : {Level::kStrong, Level::kEventual, Level::kBounded, Level::kSession,
                              Level::kPrefix, Level::kCausal, Level::kQuorum}) {
        EXPECT_EQ(parse_level(name_of(level)).value(), level);
    }
    for (const OnLag on_lag : {OnLag::kRedirect, OnLag::kWait, OnLag::kDowngrade, OnLag::kFail}) {
        EXPECT_EQ(parse_on_lag(name_of(on_lag)).value(), on_lag);
    }
    EXPECT_EQ(parse_level("sequential").value(), Level::kCausal);
    EXPECT_TRUE(parse_level("Strong").error().detail.contains("use strong, quorum"));
    EXPECT_TRUE(parse_on_lag("").error().detail.contains("redirect, wait"));
}

}  // namespace
}  // namespace distkv::model
