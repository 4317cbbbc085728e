#include "model/level.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

TEST(Level, HasOneNameEverywhere) {
    for (const Level level : {Level::kStrong, Level::kEventual, Level::kBounded, Level::kSession}) {
        EXPECT_EQ(parse_level(name_of(level)).value(), level);
    }
    for (const OnLag on_lag : {OnLag::kRedirect, OnLag::kWait, OnLag::kDowngrade, OnLag::kFail}) {
        EXPECT_EQ(parse_on_lag(name_of(on_lag)).value(), on_lag);
    }
    EXPECT_EQ(parse_level("causal").error().detail,
              "the level 'causal' is not implemented yet; use session");
    EXPECT_TRUE(parse_level("Strong").error().detail.contains("use strong, session"));
    EXPECT_TRUE(parse_on_lag("").error().detail.contains("redirect, wait"));
}

TEST(Certificate, SaysWhatTheWeakestPartIsWorth) {
    const Certificate home{.level = Level::kStrong, .age_us = 0, .at = {}, .node = {1}};
    const Certificate near{.level = Level::kSession, .age_us = 40, .at = {}, .node = {2}};
    const Certificate older{.level = Level::kSession, .age_us = 50, .at = {}, .node = {3}};
    const Certificate unsure{.level = Level::kSession, .age_us = {}, .at = {}, .node = {4}};
    Certificate all;
    for (const Certificate& part : {home, older, near}) {
        all.add(part);
    }
    EXPECT_EQ(all, older);
    Certificate downgraded = all;
    downgraded.add({.level = Level::kEventual, .age_us = 1, .at = {}, .node = {5}});
    EXPECT_EQ(downgraded.level, Level::kEventual);
    EXPECT_EQ(downgraded.age_us, older.age_us);
    all.add(unsure);
    EXPECT_EQ(all, unsure);
    all.add({.level = Level::kEventual, .age_us = 1, .at = {}, .node = {5}});
    EXPECT_EQ(all.level, Level::kEventual);
}

}  // namespace
}  // namespace distkv::model
