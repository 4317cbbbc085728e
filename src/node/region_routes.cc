#include "node/region_routes.h"

#include <algorithm>

#include "directory/region_names.h"
#include "http/problem.h"
#include "node/region_json.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using directory::RegionId;
using directory::State;
using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using world::Task;

namespace {

constexpr std::size_t kRegionSegment = 2;  // /v1/regions/{region}/pause

// {"name":"fra","place":"50.11,8.68"}; `place` may be left out where the gazetteer knows the name.
Result<directory::Command> add(const State& state, const Json& body) {
    TRY(check_names(body, {"name", "place"}));
    const std::string name = directory::region_name(TRY(text_in(body, "name")));
    if (name.empty()) {
        return fail(Errc::kInvalid,
                    "name: 1 to 64 letters, digits and '_-.' are needed, like eu-west");
    }
    const auto known = directory::find_region(state, name);
    const directory::Region region =
        known ? state.cluster().regions.at(*known) : directory::Region{.name = name};
    if (body.find("place") == nullptr) {
        if (!directory::place_of(region).at) {
            return fail(Errc::kInvalid, "place: nobody knows where '" + name +
                                            "' is; latitude and longitude like 50.11,8.68 are "
                                            "needed");
        }
        return directory::AddRegion{region.name, region.at};
    }
    const auto at = geo::locate(TRY(text_in(body, "place")));
    if (!at) {
        return fail(Errc::kInvalid, "place: " + at.error().detail);
    }
    return directory::AddRegion{region.name, to_string(*at)};
}

// Pauses or resumes the keyspace named by ?keyspace=, or else all that have a copy in the region.
Result<ClusterChange::Commands> pause(const State& state, const HttpTurn& turn, bool paused) {
    const RegionId region =
        TRY(directory::find_region(state, turn.target.segments.at(kRegionSegment)));
    if (const auto name = turn.target.find("keyspace")) {
        return ClusterChange::Commands{
            directory::PauseRegion{TRY(find_keyspace(state, *name)), region, paused}};
    }
    ClusterChange::Commands commands;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        const auto place = std::ranges::find(keyspace.regions, region);
        if (keyspace.state == directory::KeyspaceState::kActive &&
            place != keyspace.regions.end() && place != keyspace.regions.begin()) {
            commands.emplace_back(directory::PauseRegion{id, region, paused});
        }
    }
    if (commands.empty()) {
        return fail(Errc::kInvalid, "nothing is sent to " +
                                        state.cluster().regions.at(region).name +
                                        ": no keyspace has a home elsewhere and a copy there");
    }
    return commands;
}

}  // namespace

std::vector<http::HttpRoute> region_routes(const ClusterChange& change, RegionWatch& watch,
                                           const control::Probes& probes) {
    const auto told = [&](std::function<Json(const RegionReports&)> tell) {
        return [&watch, change, tell](const HttpTurn& turn) -> Task<HttpReply> {
            if (!change.state().exists()) {
                co_return http::http_problem(http::Problem::kNotReady,
                                             "this node does not know its cluster yet");
            }
            const RegionReports reports = co_await watch.ask_all(turn.budget);
            co_return http::http_json(tell(reports).line() + "\n");
        };
    };
    const auto pausing = [change](bool paused) {
        return change.as_named(
            [change, paused](const HttpTurn& turn) { return pause(change.state(), turn, paused); });
    };
    return {{.method = "GET",
             .path = "/v1/regions",
             .what = "Tells where regions are, how they are, and how far from each other.",
             .answer = told([change, &probes](const RegionReports& reports) {
                 return regions_json(change.state(), reports,
                                     [&probes](base::NodeId node) { return probes.is_up(node); });
             })},
            {.method = "POST",
             .path = "/v1/regions",
             .what = "Adds a region, or says where it is.",
             .answer = change.handler_for(
                 [change](const HttpTurn&, const Json& body) { return add(change.state(), body); }),
             .body_bytes_max = kChangeBytesMax,
             .json = R"({"name":"fra","place":"50.11,8.68"})"},
            {.method = "POST",
             .path = "/v1/regions/{region}/pause",
             .what = "Sends a region nothing more, until it is resumed; ?keyspace= of one alone.",
             .answer = pausing(true),
             .query = {{"keyspace", "default"}}},
            {.method = "POST",
             .path = "/v1/regions/{region}/resume",
             .what = "Sends a region again what is new, and what it has missed.",
             .answer = pausing(false),
             .query = {{"keyspace", "default"}}},
            {.method = "GET",
             .path = "/v1/lag",
             .what = "Tells how far each region is behind the home of each keyspace.",
             .answer = told([change](const RegionReports& reports) {
                 return lag_json(change.state(), reports);
             })}};
}

}  // namespace distkv::node
