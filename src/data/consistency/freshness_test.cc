#include "consistency/freshness.h"

#include <gtest/gtest.h>

namespace distkv::consistency {
namespace {

TEST(Freshness, MeetsEachLevelByItsOwnMeasure) {
    using enum model::Level;
    using enum Verdict;
    const Freshness fresh{.age = 100ms, .closed = {20}, .safe = {10}};
    const std::pair<model::Context, Verdict> cases[] = {
        {{.level = kEventual, .seen = {99}}, kAnswer},
        {{.level = kBounded, .age_max_ms = 100, .seen = {99}}, kAnswer},
        {{.level = kBounded, .age_max_ms = 99}, kTooOld},
        {{.level = kSession, .seen = {20}}, kAnswer},
        {{.level = kSession, .seen = {21}}, kLacksWrites},
        {{.level = kSession, .seen = {11}, .snapshot = {11}}, kLacksSafeTime},
        {{.level = kPrefix, .seen = {99}, .snapshot = {10}}, kAnswer},
        {{.level = kPrefix, .snapshot = {11}}, kLacksSafeTime},
        {{.level = kPrefix, .moment = {11}}, kLacksSafeTime},
        {{.level = kCausal, .seen = {10}}, kAnswer},
        {{.level = kCausal, .seen = {11}}, kLacksSafeTime}};
    for (const auto& [context, verdict] : cases) {
        EXPECT_EQ(judge(need_of(context), fresh), verdict) << name_of(context.level);
    }
    EXPECT_EQ(judge(need_of({.level = kPrefix}), {}), kLacksSafeTime);
    EXPECT_EQ(
        judge(need_of({.level = kBounded, .age_max_ms = UINT64_MAX}), Freshness().older_by(1s)),
        kTooOld);
}

TEST(SafeTime, WaitsForTheEntriesThatHaveItsRows) {
    const MonoTime now(10s);
    SafeTime time;
    time.add({.settled = {10}, .newest = {15}, .current_at = now - 3s});
    time.add({.settled = {20}, .newest = {25}, .current_at = now - 1s});
    time.advance({14});
    EXPECT_EQ(time.safe().word, 0U);
    time.advance({15});
    EXPECT_EQ(time.safe().word, 10U);
    EXPECT_EQ(time.age(now), kAnyAge) << "it lacks a write that the home had then";
    time.advance({25});
    EXPECT_EQ(time.safe().word, 20U);
    EXPECT_EQ(time.age(now), 3s);
}

TEST(SafeTime, IsLateButNeverEarlyWhenPointsPileUp) {
    SafeTime time;
    for (std::uint64_t n = 1; n <= 1000; ++n) {
        time.add({.settled = {n}, .newest = {n}});
    }
    time.advance({999});
    EXPECT_LT(time.safe().word, 1000U);
    time.advance({1000});
    EXPECT_EQ(time.safe().word, 1000U);
}

}  // namespace
}  // namespace distkv::consistency
