// Answers the operations of api/regions.h, except the health checks.

#include "admin/routes/routes.h"
#include "admin/status/region_info.h"
#include "directory/region_names.h"

namespace distkv::admin {

namespace {

Task<Result<RegionList>> list_regions(const Parts& parts, NoFields /*request*/, Call& call) {
    CO_TRY(check_ready(parts, call));
    std::vector<RoundTrip> links;
    const auto ask_for_links = [&]() -> Task<void> {
        links = co_await parts.watch.ask_for_links(call.turn.budget);
    };
    world::Scope meanwhile(parts.world.scheduler());
    meanwhile.spawn("links", ask_for_links());
    const RegionReports reports = co_await parts.watch.ask_all(call.turn.budget);
    co_await meanwhile.join();
    RegionList list = region_list(parts.state(), reports, [&parts](NodeId node) {
        return parts.probes.is_up(node) &&
               !parts.probes.conditions_of(node).has(control::Condition::kDiskHangs);
    });
    for (RoundTrip& trip : list.round_trips) {
        for (const RoundTrip& link : links) {
            if (std::minmax(link.from, link.to) == std::minmax(trip.from, trip.to)) {
                trip.p50_ms = std::max(trip.p50_ms, link.p50_ms);
                trip.p99_ms = std::max(trip.p99_ms, link.p99_ms);
            }
        }
    }
    co_return list;
}

Task<Result<LagList>> show_lag(const Parts& parts, NoFields /*request*/, Call& call) {
    CO_TRY(check_ready(parts, call));
    const RegionReports reports = co_await parts.watch.ask_all(call.turn.budget);
    co_return lag_list(parts.state(), reports);
}

// A verdict counts only if it is about the version of the partition that the directory has now.
std::vector<Finding> findings_of(const directory::State& state, const AskToCompare& asked,
                                 const Comparisons& answers) {
    std::map<std::pair<GroupId, std::uint64_t>, ComparedPartition> best;
    for (const ComparedPartition& one : std::views::join(answers)) {
        ComparedPartition& kept = best[{one.home, one.version}];
        kept = one.verdict >= kept.verdict ? one : kept;
    }
    std::map<std::tuple<std::string, Likeness, std::string>, std::uint64_t> counts;
    for (const KeyspaceId id : asked.keyspaces) {
        for (const GroupId home : state.branches_in(id)) {
            const ComparedPartition& one = best[{home, state.policy_version_of(*state.find(home))}];
            ++counts[{state.find(id)->name, one.verdict, one.detail}];
        }
    }
    std::vector<Finding> findings;
    for (const auto& [what, count] : counts) {
        findings.push_back({std::get<0>(what), std::get<1>(what), std::get<2>(what), count});
    }
    return findings;
}

Task<Result<Comparison>> compare_regions(const Parts& parts, const CompareRegions& request,
                                         Call& call) {
    // With an old directory, this node might miss a region or a child.
    const auto budget = CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    const directory::State& state = parts.state();
    if (state.cluster().feature_level < model::kFeatureLevel2) {
        co_return fail(Errc::kInvalid, "release 1.0 compares only by itself; upgrade all nodes");
    }
    KeyspaceId named;
    if (request.keyspace) {
        named = CO_TRY(find_keyspace(state, *request.keyspace));
    }
    const std::uint64_t now = Hlc::at(parts.clock.stamping_wall()).micros();
    AskToCompare asked{.since_us = request.since_us.value_or(now)};
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive &&
            (!request.keyspace || id == named || keyspace.parent == named)) {
            asked.keyspaces.push_back(id);
        }
    }
    const auto answers = co_await parts.watch.ask_to_compare(asked, budget);
    Comparison all{.since_us = asked.since_us, .findings = findings_of(state, asked, answers)};
    using enum Likeness;
    for (const Likeness graver : {kOneRegion, kEqual, kNotCompared, kDiffer, kComparing}) {
        const bool is_found = std::ranges::count(all.findings, graver, &Finding::verdict) > 0;
        all.verdict = is_found ? graver : all.verdict;
    }
    co_return all;
}

Result<Commands> add_region(const Parts& parts, const AddRegion& request) {
    const std::string name = directory::region_name(request.name);
    if (name.empty()) {
        return fail(
            Errc::kInvalid,
            "name: must be 1 to 64 letters, digits and '_-.', like eu-west; 'nearest' is reserved");
    }
    const auto known = directory::find_region(parts.state(), name);
    directory::Region region =
        known ? parts.state().cluster().regions.at(*known) : directory::Region{.name = name};
    if (request.place) {
        const auto at = geo::locate(*request.place);
        if (!at) {
            return fail(Errc::kInvalid, "place: " + at.error().detail);
        }
        region.at = to_string(*at);
    } else if (!directory::place_of(region).at) {
        return fail(Errc::kInvalid,
                    "place: the location of '{}' is unknown; give "
                    "latitude and longitude, like 50.11,8.68",
                    name);
    }
    return Commands{directory::AddRegion{region.name, region.at}};
}

template <bool kPaused>
Result<Commands> set_paused(const Parts& parts, const RegionScope& request) {
    const directory::State& state = parts.state();
    const directory::RegionId region = TRY(directory::find_region(state, request.region));
    if (request.keyspace) {
        return Commands{
            directory::PauseRegion{TRY(find_keyspace(state, *request.keyspace)), region, kPaused}};
    }
    Commands commands;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        const auto place = std::ranges::find(keyspace.regions, region);
        const bool is_replicated_there = keyspace.rules().has_home &&
                                         place != keyspace.regions.end() &&
                                         place != keyspace.regions.begin();
        // An active keyspace is paused only by name, since that sends its clients elsewhere. But a
        // region that is resumed must not stay paused in any keyspace.
        if (keyspace.state == directory::KeyspaceState::kLive &&
            (is_replicated_there || (!kPaused && std::ranges::contains(keyspace.paused, region)))) {
            commands.emplace_back(directory::PauseRegion{id, region, kPaused});
        }
    }
    if (commands.empty()) {
        return fail(
            Errc::kInvalid,

            "nothing is replicated to {}: no keyspace has its home elsewhere and a copy there",
            state.cluster().regions.at(region).name);
    }
    return commands;
}

}  // namespace

Routes region_routes(const Parts& parts) {
    return {route(kListRegions, parts, list_regions),
            change_route(kAddRegion, parts, add_region),
            change_route(kPauseRegion, parts, set_paused<true>),
            change_route(kResumeRegion, parts, set_paused<false>),
            route(kReplicationLag, parts, show_lag),
            route(kCompareRegions, parts, compare_regions)};
}

}  // namespace distkv::admin
