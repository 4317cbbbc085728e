// The leader of the directory gathers what the choosers of homes need, and carries out their moves.
#include <ranges>

#include "directory/pins.h"
#include "model/slot.h"
#include "node/places/home_chooser.h"
#include "node/places/places.h"

namespace distkv::node {

using model::RegionId;

namespace {

constexpr Duration kLookAtSunEvery = std::chrono::seconds(1);
constexpr std::uint64_t kKeepsUpWithinUs = 5'000'000;

bool keeps_up(const Running& node, KeyspaceId id, RegionId region,
              const admin::RegionReports& reports) {
    const directory::State& state = node.directory.state();
    const auto is_fresh = [&](GroupId group) {
        return std::ranges::any_of(reports, [group](const auto& at) {
            const auto found = at.second.branches.find(group);
            return found != at.second.branches.end() && found->second.is_whole &&
                   found->second.age_us.value_or(UINT64_MAX) < kKeepsUpWithinUs;
        });
    };
    const auto has_voter_there = [&](const directory::Branch& branch) {
        return std::ranges::any_of(branch.replicas, [&](const auto& at) {
            const directory::Replica& replica = at.second;
            return replica.role == directory::Role::kVoter && reports.contains(replica.node) &&
                   state.find(replica.node)->region == region &&
                   !node.probes.conditions_of(replica.node).bar_leading();
        });
    };
    const std::vector<GroupId> groups =
        state.branches_in(id, state.find(id)->regions.empty() ? RegionId{} : region);
    return !groups.empty() && std::ranges::all_of(groups, [&](GroupId group) {
        const directory::Branch& branch = *state.find(group);
        return has_voter_there(branch) && !state.is_paused(branch) &&
               (branch.is_home() || is_fresh(group));
    });
}

SunObservation daylight_of(const Running& node, KeyspaceId id, const admin::RegionReports& reports,
                           const admin::HotList& heat) {
    const directory::State& state = node.directory.state();
    const auto region_of = [&state](NodeId one) {
        return state.find(one) == nullptr ? RegionId{} : state.find(one)->region;
    };
    SunObservation seen{node.world.mono_now(), Hlc::at(node.clock.stamping_wall())};
    for (const RegionId region : state.find(id)->places()) {
        if (keeps_up(node, id, region, reports)) {
            seen.keeping_up.insert(region);
        }
    }
    for (const auto& [from, report] : reports) {
        for (const auto& [to, us] : report.round_trips_us) {
            const RegionId one = region_of(from);
            const RegionId other = region_of(to);
            std::uint64_t& least =
                seen.round_trips_us.emplace(std::minmax(one, other), us).first->second;
            least = std::min(least, us);
        }
    }
    for (const admin::HotSpot& spot : heat.partitions) {
        const auto home = state.branch_of(id, {spot.first_slot});
        // A tag keeps its partition where it is.
        if (spot.keyspace == state.find(id)->name && home && !spot.via.empty() &&
            !std::ranges::any_of(state.find(id)->tags, [&](const auto& tag) {
                return state.branch_of(id, model::slot_of(tag.first)) == home;
            })) {
            seen.writes_per_s[region_of(spot.via.front())] += spot.writes_per_s;
        }
    }
    return seen;
}

}  // namespace

Task<void> follow_sun(Running& node, admin::RegionWatch& watch) {
    const directory::State& state = node.directory.state();
    const auto all = std::views::values(state.contents().keyspaces);
    const auto budget = [&node] {
        return time::Budget::starting(node.world.mono_now(), kLookAtSunEvery);
    };
    std::map<KeyspaceId, HomeChooser> choosers;
    std::map<KeyspaceId, RegionId> announced;  // By dry runs.
    for (; node.directory.leads_in_term() != 0 && std::ranges::any_of(all, follows_sun);
         co_await node.world.sleep_for(kLookAtSunEvery)) {
        const admin::RegionReports reports = co_await watch.ask_all(budget());
        admin::HotList heat;
        if (std::ranges::any_of(all, [](const auto& one) { return one.sun.follows_load; })) {
            heat = co_await watch.ask_for_heat(budget());
        }
        std::vector<directory::FollowSun> moves;
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            if (!follows_sun(keyspace) || keyspace.places().empty()) {
                continue;
            }
            const SunObservation seen = daylight_of(node, id, reports, heat);
            const RegionId to = choosers[id].look(keyspace, seen).value_or(RegionId{});
            const bool is_news = std::exchange(announced[id], to) != to;
            if (to != RegionId{} && is_news) {
                node.world.log().info(
                    keyspace.sun.is_dry_run ? "sun_would_move" : "sun_moves",
                    {{"keyspace", keyspace.name}, {"to", directory::list_of(state, {to})}});
            }
            if (to != RegionId{} && !keyspace.sun.is_dry_run) {
                moves.push_back({id, keyspace.policy_version, keyspace.sun_moved, to, seen.wall});
            }
        }
        for (const directory::FollowSun& move : moves) {
            static_cast<void>(
                co_await node.directory.submit(move, budget()));  // Or the next round.
        }
    }
}

}  // namespace distkv::node
