// `distkv region ...`: shows regions and their lag, and adds, compares, pauses and drops them.

#include "admin/api/conflicts.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "geo/geography.h"

namespace distkv::cli {

using admin::LagState;
using admin::Likeness;

namespace {

struct RegionOptions {
    admin::AddRegion add;
    admin::RegionScope scope;
    admin::CompareRegions compare;
    bool yes = false;
    WaitOptions wait;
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

void print_links(const admin::RegionList& list, const Output& output) {
    Table table({"link", right("round trip p50"), right("p99"), right("light needs"),
                 right("route factor")});
    const auto text = [](std::optional<double> number, const char* unit) {
        return number ? fixed_decimals(*number, 1) + unit : "?";
    };
    for (const admin::RoundTrip& trip : list.round_trips) {
        table.row({shown(trip.from) + " to " + shown(trip.to), text(trip.p50_ms, "ms"),
                   text(trip.p99_ms, "ms"), text(trip.floor_ms, "ms"),
                   text(trip.route_factor, "")});
    }
    table.print_after_blank_line(output);
}

void print_lag(const admin::LagList& lag, const Output& output) {
    Table table(
        {"keyspace", "home", "copy in", "state", right("lag at most"), right("entries behind")});
    for (const admin::KeyspaceLag& keyspace : lag.keyspaces) {
        for (const admin::RegionLag& region : keyspace.regions) {
            const bool is_out =
                region.state == LagState::kSilent || region.state == LagState::kOutdated;
            const Tone tone = region.state == LagState::kFollowing ? Tone::kGood
                              : is_out                             ? Tone::kBad
                                                                   : Tone::kWarn;
            const std::chrono::microseconds age(
                static_cast<std::int64_t>(region.age_ms.value_or(0) * 1000));
            table.row({shown(keyspace.keyspace), shown(keyspace.home), shown(region.region),
                       Cell(shown(region.state), tone), region.age_ms ? short_text(age) : "?",
                       region.behind ? shown(region.behind) : "?"});
        }
    }
    table.print_after_blank_line(output);
}

void print_active_notes(const admin::LagList& lag, const Output& output) {
    for (const admin::KeyspaceLag& keyspace : lag.keyspaces) {
        std::uint64_t held = 0;
        std::uint64_t crowded = 0;
        std::vector<std::string> absent;
        for (const admin::RegionLag& region : keyspace.regions) {
            held = std::max(held, region.held_bytes.value_or(0));
            crowded = std::max(crowded, region.crowded_keys.value_or(0));
            if (!region.held_bytes) {
                absent.push_back(region.region);
            }
        }
        if (held > 0 && !absent.empty()) {
            output.out << fmt::format("\n{} keeps {} of deleted data for absent regions: {}.\n",
                                      shown(keyspace.keyspace), size_text(held), shown(absent));
        }
        if (crowded > 0) {
            output.out << fmt::format(
                "\n{} has {} with many siblings; write with the context of a new read.\n",
                shown(keyspace.keyspace), counted(crowded, "key"));
        }
    }
}

void print_regions(const RegionStatus& status, const Output& output) {
    std::vector<Column> columns{"region", "place", right("nodes up"), "home of"};
    for (const admin::RegionInfo& region : status.list.regions) {
        columns.push_back(right("to " + shown(region.name)));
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
    table.print(output);
    print_links(status.list, output);
    print_lag(status.lag, output);
    print_active_notes(status.lag, output);
}

Task<Result<void>> region_status(const AdminClient& client, const Output& output) {
    RegionStatus status;
    status.list = CO_TRY(co_await client.ask(admin::kListRegions));
    status.lag = CO_TRY(co_await client.ask(admin::kReplicationLag));
    co_return show(status, print_regions, output);
}

void print_comparison(const admin::Comparison& all, const Output& output) {
    Table table({"keyspace", right("partitions"), "verdict", "regions"});
    for (const admin::Finding& one : all.findings) {
        const Tone tone = one.verdict == Likeness::kDiffer ? Tone::kBad : Tone::kPlain;
        table.row({shown(one.keyspace), shown(one.partitions), Cell(shown(one.verdict), tone),
                   shown(one.detail)});
    }
    table.print(output);
}

Task<Result<void>> region_compare(const AdminClient& client, const admin::CompareRegions& request,
                                  const Output& output) {
    const MonoTime began = client.world().mono_now();
    admin::Comparison all = CO_TRY(co_await client.ask(admin::kCompareRegions, request));
    for (Progress progress(output, "comparing", 0); all.verdict == Likeness::kComparing;) {
        std::uint64_t left = 0;
        for (const admin::Finding& one : all.findings) {
            left += one.verdict == Likeness::kComparing ? one.partitions : 0;
        }
        progress.say(counted(left, "partition") + " left", client.world().mono_now() - began);
        co_await client.world().sleep_for(std::chrono::milliseconds(250));
        all = CO_TRY(co_await client.ask(admin::kCompareRegions, {request.keyspace, all.since_us}));
    }
    CO_TRY(show(all, print_comparison, output));
    if (all.verdict == Likeness::kEqual || all.verdict == Likeness::kOneRegion) {
        co_return Result<void>();
    }
    co_return fail(Errc::kInvalid,
                   all.verdict == Likeness::kDiffer
                       ? "regions differ; compare again to see whether they are repaired. In "
                         "an active keyspace, see `distkv conflicts list` first"
                       : "not everything was compared; see `distkv region status`");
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

Task<Result<void>> region_pause(const AdminClient& client, const RegionOptions& options,
                                const Output& output) {
    const admin::RegionScope& scope = options.scope;
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kPauseRegion, scope));
    CO_TRY(co_await wait_if_wanted(client, scope.keyspace, options.wait, output));
    co_return report(to_json(done),
                     fmt::format("The region {0} {1} paused; distkv region resume {0} ends that.",
                                 scope.region, done.changed ? "is" : "was already"),
                     output);
}

Task<Result<void>> region_resume(const AdminClient& client, const RegionOptions& options,
                                 const Output& output) {
    const admin::RegionScope& scope = options.scope;
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kResumeRegion, scope));
    CO_TRY(co_await wait_if_wanted(client, scope.keyspace, options.wait, output));
    co_return report(to_json(done),
                     fmt::format("Replication to {} {}; distkv region status shows its lag.",
                                 scope.region, done.changed ? "is resumed" : "was not paused"),
                     output);
}

// Returns the regions of an active keyspace, with the one that `scope` names last.
Task<Result<std::vector<admin::RegionLag>>> active_regions(const AdminClient& client,
                                                           const admin::RegionScope& scope) {
    admin::LagList lag = CO_TRY(co_await client.ask(admin::kReplicationLag));
    for (auto& [keyspace, home, regions] : lag.keyspaces) {
        const auto found = std::ranges::find(regions, scope.region, &admin::RegionLag::region);
        if (keyspace == scope.keyspace && home == "all" && found != regions.end()) {
            std::rotate(found, found + 1, regions.end());
            co_return std::move(regions);
        }
    }
    co_return fail(Errc::kInvalid,
                   "name an active keyspace and one of its several regions, as `distkv "
                   "region status` shows them; for one that still has a home, use `distkv "
                   "keyspace set NAME regions=...`");
}

Task<Result<void>> region_drop(const AdminClient& client, const RegionOptions& options,
                               const Output& output) {
    constexpr std::chrono::seconds kDrainWithin = 30s;
    const admin::RegionScope& scope = options.scope;
    auto regions = CO_TRY(co_await active_regions(client, scope));
    const bool is_silent = !regions.back().held_bytes;
    if (!is_silent) {
        CO_TRY(co_await client.ask(admin::kPauseRegion, scope));
        Progress progress(output, "seconds for the drain", kDrainWithin.count());
        const MonoTime began = client.world().mono_now();
        for (Duration waited{}; waited < kDrainWithin && regions.back().state != LagState::kDrained;
             waited = client.world().mono_now() - began) {
            progress.show(waited / 1s, waited);
            co_await client.world().sleep_for(200ms);
            regions = CO_TRY(co_await active_regions(client, scope));
        }
    }
    const bool is_drained = regions.back().state == LagState::kDrained;
    if (!is_drained && !options.yes) {
        co_return fail(Errc::kInvalid,
                       "{} is {}, and may have writes that others lack; --yes gives those up, "
                       "and keys that it has renewed but that have expired elsewhere",
                       scope.region, is_silent ? "silent" : "paused now");
    }
    regions.pop_back();
    wire::Json::Array names;
    std::ranges::transform(regions, std::back_inserter(names), &admin::RegionLag::region);
    admin::ChangeSetting request{.name = scope.keyspace.value_or("")};
    request.setting = "regions";
    request.values.values["regions"] = std::move(names);
    request.forced = true;
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kChangeSetting, request));
    co_return report(to_json(done),
                     fmt::format("{} has left {}. {}", scope.region, request.name,
                                 is_drained ? "The other regions have all its writes."
                                            : "Writes that had not left it are lost. If it "
                                              "returns, `distkv orphans list` shows them."),
                     output);
}

// The request names exactly the counters and units that were listed. If more units freeze
// meanwhile, they are not released unseen.
Task<Result<void>> region_release(const AdminClient& client, const RegionOptions& options,
                                  const Output& output) {
    admin::ReleaseFrozen request{options.scope.region, options.scope.keyspace.value_or("")};
    std::vector<std::vector<admin::FrozenCounter>> pages;
    Table table({"counter", right("could be oversold by")});
    admin::FrozenPage all;
    do {
        const admin::FrozenPage page = CO_TRY(co_await client.ask(admin::kReleaseFrozen, request));
        for (const auto& [name, units] : page.frozen) {
            table.row(
                {name.text ? shown(name.text) : "base64:" + shown(name.base64), shown(units)});
            all.frozen.push_back({name, units});
        }
        pages.push_back(page.frozen);
        request.from = page.next;
    } while (request.from);
    if (all.frozen.empty()) {
        co_return report(to_json(all), request.region + " has no frozen units.", output);
    }
    if (!output.json) {
        table.print(output);
    } else if (!options.yes) {
        CO_TRY(report(to_json(all), "", output));
    }
    if (!options.yes) {
        co_return fail(
            Errc::kInvalid,
            request.region + " may have sold these units, or still sell them; --yes releases them");
    }
    all.frozen.clear();
    std::erase_if(pages, [](const auto& page) { return page.empty(); });
    for (const auto& page : pages) {
        request.release = page;
        const admin::FrozenPage done = CO_TRY(co_await client.ask(admin::kReleaseFrozen, request));
        std::ranges::copy(done.released, std::back_inserter(all.released));
        if (!done.frozen.empty()) {
            co_return fail(Errc::kUnknown,
                           "more units have frozen meanwhile, and not all "
                           "counters were released; run this again");
        }
    }
    co_return report(to_json(all),
                     fmt::format("Released the frozen units of {} in {}.", request.region,
                                 counted(all.released.size(), "counter")),
                     output);
}

Result<void> check_is_no_place(const std::string& at) {
    return geo::parse_coordinates(at)
               ? fail(Errc::kInvalid, "--at names the node to ask; use --place " + at)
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
  distkv region compare
  distkv region pause asia-pac              then: distkv region resume asia-pac
  distkv region add fra --place 50.11,8.68)");
    const auto named = [](Verb verb, std::string& region) {
        return verb.required({"region", "REGION"}, region,
                             "Any of its names: us-east, us-east-1, ...");
    };
    const auto scoped = [&](Verb verb) {
        return with_wait(named(verb, options.scope.region), options.wait)
            .option({"--keyspace", "NAME"}, options.scope.keyspace, "Only this one (default: all)");
    };
    verbs.add("status", "Show nodes, round trips and replication lag", region_status)
        .help("Lag is how far a region's copy of a keyspace is behind its home.", {""});
    verbs
        .add("compare", "Check now that all regions have the same data", options.compare,
             region_compare)
        .option({"--keyspace", "NAME"}, options.compare.keyspace,
                "Only this one, with its children (default: all)")
        .help(
            "Each region reads all its keys as of one moment, while writes go on. What differs is "
            "repaired where a majority agrees; an active keyspace lists it as a conflict. The exit "
            "code is 1 if anything differs, or could not be compared.",
            {"", "--keyspace shop"});
    named(verbs.add("add", "Add a region, or change its location", options.add, region_add),
          options.add.name)
        .option({"--place", "PLACE"}, options.add.place,
                "Latitude and longitude, like 50.11,8.68; not needed for known places")
        .check([&verbs] { return check_is_no_place(verbs.at()); })
        .help(
            "A node's region is added when it joins. Use this for a region whose name is no known "
            "place, so that distances to it are known.",
            {"fra --place 50.11,8.68"});
    scoped(verbs.add("pause", "Pause replication to a region", options, region_pause))
        .help(
            "The region's copy goes stale until `region resume`. The home answers the reads that "
            "need fresher data. In an active keyspace the copy keeps up, and the region's clients "
            "go to the nearest other region.",
            {"asia-pac", "asia-pac --keyspace shop"});
    named(verbs.add("drop", "Take a region out of an active keyspace", options, region_drop),
          options.scope.region)
        .required({"--keyspace", "NAME"}, options.scope.keyspace, "The active keyspace")
        .flag("--yes", options.yes, "Even if it has writes that the others lack")
        .help(
            "A living region is drained first: its clients go elsewhere, and it hands over its "
            "writes and its escrow rights.",
            {"asia-pac --keyspace carts"});
    named(verbs.add("release", "Release the frozen escrow units of a dropped region", options,
                    region_release),
          options.scope.region)
        .required({"--keyspace", "NAME"}, options.scope.keyspace, "The active keyspace")
        .flag("--yes", options.yes, "Even though they could be oversold")
        .help("It first shows how many units each counter could oversell. It is safe to repeat.",
              {"asia-pac --keyspace carts"});
    scoped(verbs.add("resume", "Resume replication to a region", options, region_resume))
        .help("The region receives all that it has missed. `region status` shows it catch up.",
              {"asia-pac"});
}

}  // namespace distkv::cli
