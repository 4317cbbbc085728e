#include "admin/status/safety.h"

#include "control/directory_copy.h"

namespace distkv::admin {

using directory::RegionId;
using directory::State;

namespace {

// A global group is protected while it could lose any region.
SafetyState state_of_global(const Safety& safety, const directory::Branch& branch) {
    std::map<RegionId, std::size_t> living;
    std::size_t voters = 0;
    std::size_t up = 0;
    std::size_t most = 0;
    for (const auto& [id, replica] : branch.replicas) {
        const bool votes =
            replica.role == directory::Role::kVoter || replica.role == directory::Role::kIncoming;
        voters += votes ? 1 : 0;
        if (votes && !replica.lost && safety.is_up(replica.node)) {
            ++up;
            most = std::max(most, ++living[safety.state.find(replica.node)->region]);
        }
    }
    return up - most > voters / 2 ? SafetyState::kProtected
           : up > voters / 2      ? SafetyState::kDegraded
                                  : SafetyState::kNoMajority;
}

// Returns whether a global group may have lost writes through a start on an old disk. Only a voter
// that still has those writes can tell, so the doubt remains while a voter is down.
bool is_in_doubt(const Safety& safety, const directory::Branch& branch) {
    bool lacks_voter = false;
    bool is_unconfirmed = false;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes()) {
            const control::Conditions conditions = safety.conditions_of(replica.node);
            if (conditions.has(control::Condition::kDiverged)) {
                return true;
            }
            lacks_voter |= !safety.is_up(replica.node);
            is_unconfirmed |=
                safety.is_up(replica.node) && conditions.has(control::Condition::kUnconfirmed);
        }
    }
    return lacks_voter && is_unconfirmed;
}

SafetyState state_of_home(const Safety& safety, GroupId home) {
    const State& state = safety.state;
    const directory::Branch& branch = *state.find(home);
    const directory::Keyspace& keyspace = *state.find(branch.keyspace);
    if (keyspace.regions.empty()) {
        return state_of_global(safety, branch);
    }
    if (safety.is_silent(home)) {
        return safety.directory_has_majority ? SafetyState::kHomeSilent : SafetyState::kNoMajority;
    }
    if (keyspace.regions.size() == 1) {
        return SafetyState::kOneRegion;
    }
    if (keyspace.protection.acknowledge == directory::Acknowledge::kAsync) {
        return SafetyState::kAsync;
    }
    if (!safety.can_write(home)) {
        return SafetyState::kDegraded;
    }
    const std::vector<GroupId> standbys = safety.standbys_of(home);
    const bool wants_all = keyspace.protection.acknowledge == directory::Acknowledge::kSync;
    if (!standbys.empty() && (!wants_all || standbys.size() == state.followers_of(home).size())) {
        return SafetyState::kProtected;
    }
    const auto follows = [&](GroupId branch) {
        return !std::ranges::binary_search(standbys, branch) && !safety.is_silent(branch) &&
               !state.is_paused(*state.find(branch)) && !safety.runs_ahead(branch);
    };
    return std::ranges::any_of(state.followers_of(home), follows) ? SafetyState::kCatchingUp
                                                                  : SafetyState::kDegraded;
}

// Prefers the home's own figures. Without them, the age of any complete copy is an upper bound,
// because a failover promotes the copy that is furthest ahead.
Rpo rpo_of_home(const State& state, GroupId home, const RegionReports& reports) {
    Rpo rpo{.us = std::nullopt, .writes = std::nullopt};
    std::optional<std::uint64_t> age;
    const auto bound = [&age](std::uint64_t us) { age = std::min(us, age.value_or(us)); };
    for (const auto& [node, report] : reports) {
        if (const auto own = report.exposed.find(home); own != report.exposed.end()) {
            rpo.us = std::max(rpo.us.value_or(0), own->second.lag_us);
            rpo.writes = std::max(rpo.writes, own->second.writes);
        }
        for (const GroupId follower : state.followers_of(home)) {
            const auto led = report.branches.find(follower);
            if (led != report.branches.end() && led->second.is_whole && led->second.age_us) {
                bound(*led->second.age_us);
            }
        }
    }
    return rpo.us ? rpo : Rpo{age, std::nullopt};
}

}  // namespace

RpoInfo Rpo::info() const {
    const auto ms_of = [](std::uint64_t micros) { return (micros + 999) / 1000; };
    RpoInfo info{.ms = us.transform(ms_of), .writes = writes};
    if (grows && us) {
        const std::uint64_t at_last_us =
            *us + control::kDirectoryPermission / std::chrono::microseconds(1);
        const bool has_rate = *us > 0 && writes > 0U;
        info.cut_off = CutOffRpo{
            ms_of(at_last_us), has_rate ? std::optional(*writes * at_last_us / *us) : std::nullopt};
    }
    return info;
}

RegionId actual_home(const State& state, KeyspaceId id) {
    std::map<RegionId, std::size_t> homes;
    for (const GroupId home : state.branches_in(id)) {
        ++homes[state.find(home)->region];
    }
    const std::vector<RegionId>& regions = state.find(id)->regions;
    return regions.empty()
               ? RegionId{}
               : std::ranges::max(regions, {}, [&](RegionId each) { return homes[each]; });
}

bool is_under_way(const State& state, KeyspaceId id, const directory::Failover& failover) {
    const bool is_planned = failover.cause == directory::FailoverCause::kPlanned;
    const auto overtakes = [&](const directory::Failover& other) {
        return other.from == failover.from && other.id > failover.id && is_planned &&
               other.cause == failover.cause;
    };
    const auto leaves = [&](GroupId home) {
        const directory::Branch& branch = *state.find(home);
        return branch.region == failover.from &&
               (is_planned ? state.home_wanted(home).has_value()
                           : branch.deposed != directory::Deposed::kNo);
    };
    return !failover.is_finished() && std::ranges::none_of(state.find(id)->failovers, overtakes) &&
           std::ranges::any_of(state.branches_in(id), leaves);
}

std::vector<GroupId> Safety::standbys_of(GroupId home) const {
    std::vector<GroupId> standbys = state.find(home)->standbys.confirmed;
    std::erase_if(standbys, [&](GroupId branch) {
        return !state.followers_of(home).contains(branch) || is_silent(branch);
    });
    return standbys;
}

std::vector<RegionId> Safety::standbys_of(KeyspaceId id) const {
    std::set<RegionId> regions;
    for (const GroupId home : state.branches_in(id)) {
        for (const GroupId standby : standbys_of(home)) {
            regions.insert(state.find(standby)->region);
        }
    }
    return {regions.begin(), regions.end()};
}

SafetyState Safety::state_of(KeyspaceId id) const {
    if (std::ranges::any_of(state.find(id)->failovers,
                            [&](const auto& each) { return is_under_way(state, id, each); })) {
        return directory_has_majority ? SafetyState::kFailingOver : SafetyState::kNoMajority;
    }
    SafetyState worst = SafetyState::kProtected;
    for (const GroupId home : state.branches_in(id)) {
        worst = std::max(worst, state_of_home(*this, home));
    }
    return worst;
}

Hlc Safety::cut_of(KeyspaceId id, const RegionReports& reports) const {
    Hlc cut = time::kHlcMax;
    for (const GroupId home : state.branches_in(id)) {
        if (!standbys_of(home).empty()) {
            // One partition with a standby loses nothing, so none is rolled back.
            return time::kHlcMax;
        }
        Hlc closed;
        for (const auto& [node, report] : reports) {
            if (const auto known = report.closed.find(home); known != report.closed.end()) {
                closed.word = std::max(closed.word, known->second);
            }
        }
        cut = std::min(cut, closed);
    }
    return cut;
}

Rpo Safety::rpo_of(std::span<const GroupId> homes, const RegionReports& reports) const {
    Rpo all;
    for (const GroupId home : homes) {
        if (state.find(home)->region == RegionId{} && is_in_doubt(*this, *state.find(home))) {
            return {.us = std::nullopt, .writes = std::nullopt};
        }
        const bool is_exposed = standbys_of(home).empty() && state.find(home)->region != RegionId{};
        const Rpo one = is_exposed ? rpo_of_home(state, home, reports) : Rpo{};
        all.grows = all.grows || is_exposed;
        all.us = all.us && one.us ? std::max(all.us, one.us) : std::nullopt;
        all.writes =
            all.writes && one.writes ? std::optional(*all.writes + *one.writes) : std::nullopt;
    }
    return all;
}

}  // namespace distkv::admin
