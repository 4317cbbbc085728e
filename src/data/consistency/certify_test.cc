#include "consistency/certify.h"

#include <gtest/gtest.h>

namespace distkv::consistency {
namespace {

using model::Certificate;
using model::Level;

TEST(Certificate, SaysWhatTheWeakestPartIsWorth) {
    const Certificate home{.level = Level::kStrong, .age_us = 0, .at = {}, .node = {1}};
    const Certificate near{.level = Level::kSession, .age_us = 40, .at = {}, .node = {2}};
    const Certificate older{.level = Level::kSession, .age_us = 50, .at = {}, .node = {3}};
    const Certificate unsure{.level = Level::kSession, .age_us = {}, .at = {}, .node = {4}};
    Certificate all;
    for (const Certificate& part : {home, older, near}) {
        add_part(all, part);
    }
    EXPECT_EQ(all, older);
    Certificate downgraded = all;
    add_part(downgraded, {.level = Level::kEventual, .age_us = 1, .at = {}, .node = {5}});
    EXPECT_EQ(downgraded.level, Level::kEventual);
    EXPECT_EQ(downgraded.age_us, older.age_us);
    add_part(all, unsure);
    EXPECT_EQ(all, unsure);
    add_part(all, {.level = Level::kEventual, .age_us = 1, .at = {}, .node = {5}});
    EXPECT_EQ(all.level, Level::kEventual);
}

TEST(Certificate, NamesTheRegionsThatHaveEveryPartOfAWrite) {
    const model::Request write{.ops = {{"k", model::Increment{1}}}};
    Certificate all;
    add_part(all, certify(write, {}, {.node = {1}, .regions = {"asia", "eu", "us"}}));
    add_part(all, certify({}, {}, {.node = {1}}));
    add_part(all, certify(write, {}, {.node = {1}, .regions = {"eu", "us"}}));
    EXPECT_EQ(all.regions, (std::vector<std::string>{"eu", "us"}));
}

TEST(Certificate, OnlyThePresentAtTheHomesLeaderIsStrong) {
    const auto reached = [](Level asked, std::optional<std::uint64_t> age_us) {
        const Certificate said =
            certify({.context = {.level = asked}}, {.age_us = age_us}, {.replicas = 5});
        return std::pair(said.level, static_cast<int>(said.quorums.r));
    };
    EXPECT_EQ(reached(Level::kSession, 0), std::pair(Level::kStrong, 1));
    EXPECT_EQ(reached(Level::kSession, 1), std::pair(Level::kSession, 1));
    EXPECT_EQ(reached(Level::kCausal, 0), std::pair(Level::kCausal, 1));
    EXPECT_EQ(reached(Level::kEventual, 0), std::pair(Level::kEventual, 1));
    EXPECT_EQ(reached(Level::kQuorum, 0), std::pair(Level::kStrong, 1));
    EXPECT_EQ(reached(Level::kQuorum, {}), std::pair(Level::kQuorum, 3));
}

}  // namespace
}  // namespace distkv::consistency
