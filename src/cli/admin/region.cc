// `distkv region ...`: shows regions and their lag, adds them, and pauses replication to them.
#include <ostream>
#include <utility>

#include "base/format.h"
#include "cli/admin/verbs.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "geo/geography.h"

namespace distkv::cli {

using admin::LagState;
using base::Result;
using world::Task;

namespace {

struct RegionOptions {
    admin::AddRegion add;
    admin::RegionScope scope;
};

struct RegionStatus {
    admin::RegionList list;
    admin::LagList lag;
    admin::Fields fields() {
        return {admin::inlined({"regions", list}), admin::inlined({"keyspaces", lag})};
    }
};

std::string round_trip_text(const admin::RegionList& list, const std::string& here,
                            const std::string& there) {
    for (const admin::RoundTrip& trip : list.round_trips) {
        if (std::minmax(trip.from, trip.to) == std::minmax(here, there)) {
            return trip.ms ? fixed_decimals(*trip.ms, 1) + "ms" : "?";
        }
    }
    return "";
}

// "Tokyo, Japan", or the coordinates that an operator gave: "50.11,8.68".
std::string place_of(const admin::RegionInfo& region) {
    return !region.place && region.latitude ? shown(region.latitude) + "," + shown(region.longitude)
                                            : shown(region.place);
}

void print_lag(const admin::LagList& lag, const Output& output) {
    Table table({{"keyspace"},
                 {"home"},
                 {"copy in"},
                 {"state"},
                 {"lag at most", Align::kRight},
                 {"entries behind", Align::kRight}});
    for (const admin::KeyspaceLag& keyspace : lag.keyspaces) {
        for (const admin::RegionLag& region : keyspace.regions) {
            const Tone tone = region.state == LagState::kFollowing ? Tone::kGood
                              : region.state == LagState::kSilent  ? Tone::kBad
                                                                   : Tone::kWarn;
            const std::chrono::microseconds age(
                static_cast<std::int64_t>(region.age_ms.value_or(0) * 1000));
            table.row({shown(keyspace.keyspace), shown(keyspace.home), shown(region.region),
                       Cell(shown(region.state), tone), region.age_ms ? short_text(age) : "?",
                       region.behind ? shown(region.behind) : "?"});
        }
    }
    if (!table.empty()) {
        output.out << "\n";
        table.print(output.out, output.out_colours);
    }
}

void print_regions(const RegionStatus& status, const Output& output) {
    std::vector<Column> columns{{"region"}, {"place"}, {"nodes up", Align::kRight}, {"home of"}};
    for (const admin::RegionInfo& region : status.list.regions) {
        columns.push_back({"to " + shown(region.name), Align::kRight});
    }
    Table table(std::move(columns));
    for (const admin::RegionInfo& region : status.list.regions) {
        std::vector<Cell> cells{shown(region.name), place_of(region),
                                Cell(fmt::format("{} of {}", region.nodes_up, region.nodes),
                                     region.nodes_up == region.nodes ? Tone::kPlain : Tone::kBad),
                                shown(region.home_of)};
        for (const admin::RegionInfo& other : status.list.regions) {
            cells.emplace_back(round_trip_text(status.list, region.name, other.name));
        }
        table.row(std::move(cells));
    }
    table.print(output.out, output.out_colours);
    print_lag(status.lag, output);
}

Task<Result<void>> region_status(const AdminClient& client, const Output& output) {
    RegionStatus status;
    status.list = CO_TRY(co_await client.ask(admin::kListRegions));
    status.lag = CO_TRY(co_await client.ask(admin::kReplicationLag));
    co_return show(status, print_regions, output);
}

Task<Result<void>> region_add(const AdminClient& client, const admin::AddRegion& request,
                              const Output& output) {
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kAddRegion, request));
    co_return report(
        to_json(done),
        done.changed
            ? fmt::format("{0} is known; nodes with region = \"{0}\" in their settings join it.",
                          request.name)
            : request.name + " was known already.",
        output);
}

Task<Result<void>> region_pause(const AdminClient& client, const admin::RegionScope& scope,
                                const Output& output) {
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kPauseRegion, scope));
    co_return report(
        to_json(done),
        fmt::format(
            "Replication to {0} {1} paused; its copy goes stale until distkv region resume {0}.",
            scope.region, done.changed ? "is" : "was already"),
        output);
}

Task<Result<void>> region_resume(const AdminClient& client, const admin::RegionScope& scope,
                                 const Output& output) {
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kResumeRegion, scope));
    co_return report(to_json(done),
                     fmt::format("Replication to {} {}; distkv region status shows its lag.",
                                 scope.region, done.changed ? "is resumed" : "was not paused"),
                     output);
}

Result<void> check_is_no_place(const std::string& at) {
    return geo::parse_coordinates(at)
               ? base::fail(base::Errc::kInvalid, "--at names the node to ask; use --place " + at)
               : Result<void>();
}

}  // namespace

void add_region_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<RegionOptions>(
        "region", "Show regions and their lag, and pause replication",
        "Any node answers for the whole cluster. A paused region receives no writes: its copy goes "
        "stale, and the home answers the reads that need fresher data.",
        R"(Try:
  distkv region status
  distkv region pause asia-pac              then: distkv region resume asia-pac
  distkv region add fra --place 50.11,8.68)");
    const auto named = [](Verb verb, std::string& region) {
        return verb
            .option({"region", "REGION"}, region, "Any of its names: us-east, us-east-1, ...")
            .required();
    };
    const auto scoped = [&](Verb verb) {
        return named(verb, options.scope.region)
            .option({"--keyspace", "NAME"}, options.scope.keyspace, "Only this one (default: all)");
    };
    verbs.add("status", "Show nodes, round trips and replication lag", region_status)
        .help("Lag is how far a region's copy of a keyspace is behind its home.", {""});
    named(verbs.add("add", "Add a region, or change its location", options.add, region_add),
          options.add.name)
        .option({"--place", "PLACE"}, options.add.place,
                "Latitude and longitude, like 50.11,8.68; not needed for known places")
        .check(check_is_no_place)
        .help(
            "A node's region is added when it joins. Use this for a region whose name is no known "
            "place, so that distances to it are known.",
            {"fra --place 50.11,8.68"});
    scoped(verbs.add("pause", "Pause replication to a region", options.scope, region_pause))
        .help(
            "The region's copy goes stale until `region resume`. The home answers the reads that "
            "need fresher data.",
            {"asia-pac", "asia-pac --keyspace shop"});
    scoped(verbs.add("resume", "Resume replication to a region", options.scope, region_resume))
        .help("The region receives all that it has missed. `region status` shows it catch up.",
              {"asia-pac"});
}

}  // namespace distkv::cli
