#include "model/level.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace distkv::model {

using base::Errc;
using base::Result;

namespace {

constexpr auto kLevels =
    std::to_array<std::string_view>({"strong", "eventual", "bounded", "session"});
constexpr auto kOnLag = std::to_array<std::string_view>({"redirect", "wait", "downgrade", "fail"});

// Levels that are not built yet, each with the one to use instead.
constexpr auto kLater = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"quorum", "strong"}, {"causal", "session"}, {"prefix", "session"}});

// How much a level promises; the last promises least.
int rank_of(Level level) {
    switch (level) {
        case Level::kStrong:
            return 0;
        case Level::kSession:
            return 1;
        case Level::kBounded:
            return 2;
        case Level::kEventual:
            break;
    }
    return 3;
}

}  // namespace

std::string_view name_of(Level level) {
    return kLevels.at(static_cast<std::size_t>(level));
}

std::string_view name_of(OnLag on_lag) {
    return kOnLag.at(static_cast<std::size_t>(on_lag));
}

Result<Level> parse_level(std::string_view name) {
    const auto* const found = std::ranges::find(kLevels, name);
    if (found != kLevels.end()) {
        return static_cast<Level>(found - kLevels.begin());
    }
    for (const auto& [later, meanwhile] : kLater) {
        if (name == later) {
            return base::fail(Errc::kInvalid, "the level '" + std::string(name) +
                                                  "' is not implemented yet; use " +
                                                  std::string(meanwhile));
        }
    }
    return base::fail(Errc::kInvalid, "unknown consistency level '" +
                                          std::string(name.substr(0, 64)) +
                                          "'; use strong, session, bounded or eventual");
}

Result<OnLag> parse_on_lag(std::string_view name) {
    const auto* const found = std::ranges::find(kOnLag, name);
    if (found == kOnLag.end()) {
        return base::fail(Errc::kInvalid,
                          "the on-lag policy must be redirect, wait, downgrade or fail, not '" +
                              std::string(name.substr(0, 64)) + "'");
    }
    return static_cast<OnLag>(found - kOnLag.begin());
}

void Certificate::add(const Certificate& part) {
    const auto worth = [](const Certificate& each) {
        return std::pair(rank_of(each.level), each.age_us.value_or(UINT64_MAX));
    };
    if (node == base::NodeId{}) {
        *this = part;
        return;
    }
    const auto age = age_us && part.age_us ? std::max(age_us, part.age_us) : std::nullopt;
    if (worth(part) > worth(*this)) {
        *this = part;
    }
    age_us = age;  // The oldest part's age, even if another part has the weaker level.
}

}  // namespace distkv::model
