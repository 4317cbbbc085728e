#include "control/failover/standbys.h"

#include <gtest/gtest.h>

namespace distkv::control {
namespace {

using enum directory::Acknowledge;

enum class Is : std::uint8_t { kOther, kWanted, kConfirmed };

Candidate lags(std::uint64_t group, Is is, Duration lag) {
    return {.group = {group},
            .progress = {.taken = 1, .lag = lag, .caught_up = true},
            .is_wanted = is != Is::kOther,
            .is_confirmed = is == Is::kConfirmed};
}

TEST(Standbys, AreThoseThatKeepUp) {
    using enum Is;
    const struct {
        const char* what;
        directory::Acknowledge acknowledge;
        std::vector<Candidate> followers;
        std::vector<GroupId> chosen;
    } cases[] = {
        {"async has none", kAsync, {lags(2, kConfirmed, 0s)}, {}},
        {"the first", kSemiSync, {lags(3, kOther, 0s), lags(2, kOther, 0s)}, {{3}}},
        {"a successor comes first",
         kSemiSync,
         {lags(2, kConfirmed, 3s), lags(3, kOther, 0s)},
         {{2}, {3}}},
        {"then the silent one goes",
         kSemiSync,
         {lags(2, kConfirmed, 3s), lags(3, kConfirmed, 0s)},
         {{3}}},
        {"the last one may return",
         kSemiSync,
         {lags(2, kConfirmed, 3s), lags(3, kOther, 3s)},
         {{2}}},
        {"degraded", kSemiSync, {lags(2, kConfirmed, 6s), lags(3, kOther, 6s)}, {}},
        {"sync has all", kSync, {lags(2, kWanted, 0s), lags(3, kOther, 0s)}, {{2}, {3}}},
        {"but no silent one", kSync, {lags(2, kConfirmed, 3s), lags(3, kConfirmed, 0s)}, {{3}}},
        {"and never none", kSync, {lags(2, kConfirmed, 1h)}, {{2}}},
    };
    for (const auto& each : cases) {
        EXPECT_EQ(choose_standbys(each.acknowledge, each.followers), each.chosen) << each.what;
    }
}

}  // namespace
}  // namespace distkv::control
