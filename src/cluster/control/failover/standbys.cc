#include "control/failover/standbys.h"

#include "directory/region_names.h"

namespace distkv::control {

using directory::Acknowledge;

namespace {

// Limits of lag: for becoming a standby, for being replaced, and for being dropped unreplaced.
constexpr Duration kJoinsBelow = 1s;
constexpr Duration kReplacedAt = 2s;
constexpr Duration kDroppedAt = 5s;

bool keeps_up(const Candidate& follower) {
    const partition::Progress& progress = follower.progress;
    return !follower.is_paused &&
           (follower.is_wanted ? progress.lag < kReplacedAt
                               : progress.caught_up && progress.lag < kJoinsBelow);
}

}  // namespace

void sort_as_standbys(const directory::State& state, GroupId home, std::vector<GroupId>& branches) {
    const directory::Branch& home_branch = *state.find(home);
    const directory::RegionId named = state.find(home_branch.keyspace)->protection.standby;
    const auto& regions = state.cluster().regions;
    std::map<GroupId, std::tuple<bool, Duration, directory::RegionId>> ranks;
    for (const GroupId branch : branches) {
        const directory::RegionId region = state.find(branch)->region;
        const auto way = directory::light_floor(regions.at(home_branch.region), regions.at(region));
        ranks[branch] = {region != named, way.value_or(Duration::max()), region};
    }
    std::ranges::sort(branches, {}, [&ranks](GroupId branch) { return ranks.at(branch); });
}

std::vector<GroupId> choose_standbys(Acknowledge acknowledge,
                                     const std::vector<Candidate>& followers) {
    std::vector<GroupId> chosen;
    if (acknowledge == Acknowledge::kAsync) {
        return chosen;
    }
    const bool is_sync = acknowledge == Acknowledge::kSync;
    bool any_confirmed = false;
    for (const Candidate& follower : followers) {
        if (keeps_up(follower) && (is_sync || chosen.empty())) {
            chosen.push_back(follower.group);
            any_confirmed = any_confirmed || follower.is_confirmed;
        }
    }
    // Confirmed standbys stay until a successor is confirmed, so there is no moment without one.
    const bool has_successor = !chosen.empty();
    for (const Candidate& follower : followers) {
        const bool may_return =
            follower.is_wanted && !follower.is_paused && follower.progress.lag < kDroppedAt;
        const bool stays =
            has_successor ? follower.is_confirmed && !any_confirmed : is_sync || may_return;
        if (stays) {
            chosen.push_back(follower.group);
        }
    }
    std::ranges::sort(chosen);
    CHECK(std::ranges::adjacent_find(chosen) == chosen.end());
    CHECK(!is_sync || followers.empty() || !chosen.empty(), "sync never goes without a standby");
    return chosen;
}

}  // namespace distkv::control
