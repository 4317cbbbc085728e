#include "cli/advise/plan.h"

#include "admin/keyspaces/new_keyspace.h"
#include "base/suggestion.h"
#include "cli/admin/outlook.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "directory/global.h"
#include "http/fields.h"
#include "time/instant.h"

namespace distkv::cli::advise {
namespace {

constexpr std::string_view kFreshness[] = {"latest", "ordered", "own", "any"};
constexpr std::string_view kConflicts[] = {"forbid", "merge"};
constexpr std::string_view kLoss[] = {"never", "rare", "seconds", "all"};
constexpr std::string_view kCutOff[] = {"wait", "serve"};

constexpr Property kProperties[] = {
    {"--freshness", &Needs::freshness, kFreshness,
     "What must a read show? latest: every write; ordered: causes before their effects; own: the "
     "client's own writes; any"},
    {"--conflicts", &Needs::conflicts, kConflicts,
     "May two writes of a key miss each other? forbid: they check a rule, like 'never below 0'; "
     "merge: they add up, or the last one wins"},
    {"--loss", &Needs::loss, kLoss,
     "Which acknowledged writes may be lost with a region? never; rare: only after a second "
     "fault; seconds: the last ones; all"},
    {"--cut-off", &Needs::cut_off, kCutOff,
     "What does a region do while it is cut off? wait; serve: it goes on reading and writing"}};

constexpr DataKind kDataKinds[] = {{"balances", {"latest", "forbid", "never", "wait"}},
                                   {"inventory", {"latest", "forbid", "rare", "wait"}},
                                   {"chat", {"ordered", "merge", "rare", "wait"}},
                                   {"profiles", {"own", "merge", "rare", "wait"}},
                                   {"logins", {"own", "forbid", "seconds", "wait"}},
                                   {"carts", {"own", "merge", "seconds", "serve"}},
                                   {"likes", {"any", "merge", "seconds", "serve"}}};

// The weakest level that gives each freshness, in the order of kFreshness.
constexpr std::pair<const char*, const char*> kLevelFor[] = {
    {"strong", "a read must show every write, and only the home has them all"},
    {"causal", "a read must show causes before their effects, as a snapshot nearby does"},
    {"session", "a client must see its own writes, and its session waits for those alone"},
    {"eventual", "a read may be stale, so the nearest replica answers"}};

std::vector<std::string> open_questions(const Needs& needs, std::size_t regions) {
    std::vector<std::string> open;
    const auto ask_if = [&open](bool holds, std::string question) {
        if (holds) {
            open.push_back(std::move(question));
        }
    };
    for (const Property& each : kProperties) {
        ask_if((needs.*each.member).empty(), fmt::format("{}: {}.", each.option, each.question));
    }
    const bool serves = needs.cut_off == "serve";
    ask_if(serves && needs.freshness == "latest",
           "A region that is cut off cannot know the latest write: that would be C, A and P at "
           "once. Choose --cut-off wait, or a weaker --freshness.");
    ask_if(serves && needs.conflicts == "forbid",
           "Regions that are cut off cannot check a rule together. Choose --cut-off wait. If the "
           "rule is 'never below 0', use an escrow counter (BCOUNTER) and --conflicts merge.");
    ask_if(serves && (needs.loss == "never" || needs.loss == "rare"),
           "A region that is cut off has the only copy of its writes. Choose --cut-off wait, or "
           "--loss seconds.");
    const std::size_t needed = needs.loss == "never" ? directory::kSpanMin : 2;
    ask_if(!needs.loss.empty() && needs.loss != "all" && regions < needed,
           fmt::format("--loss {} needs {} regions. Name more in --regions, or accept more loss.",
                       needs.loss, needed));
    return open;
}

}  // namespace

std::span<const Property> properties() {
    return kProperties;
}

std::span<const DataKind> data_kinds() {
    return kDataKinds;
}

Result<Needs> needs_of(const std::string& name, Needs stated) {
    const auto* const kind = std::ranges::find(kDataKinds, name, &DataKind::name);
    bool is_described = kind != std::end(kDataKinds);
    for (const Property& each : kProperties) {
        std::string_view& value = stated.*each.member;
        if (!value.empty() && std::ranges::count(each.values, value) == 0) {
            return std::unexpected(http::unknown_name(each.option + std::string(" value"), value,
                                                      {each.values.begin(), each.values.end()}));
        }
        is_described = is_described || !value.empty();
        value = value.empty() && kind != std::end(kDataKinds) ? kind->needs.*each.member : value;
    }
    std::vector<std::string> names;
    for (const DataKind& each : kDataKinds) {
        names.emplace_back(each.name);
    }
    if (!is_described && !base::suggestion(name, names).empty()) {
        return std::unexpected(http::unknown_name("kind of data", name, names));
    }
    return stated;
}

Choice classify(const Needs& needs, std::size_t regions) {
    if (auto open = open_questions(needs, regions); !open.empty()) {
        return {.open = std::move(open)};
    }
    const auto& [level, because] =
        kLevelFor[std::ranges::find(kFreshness, needs.freshness) - std::begin(kFreshness)];
    const auto choose = [&](const char* mode, const char* acknowledge, const char* why) {
        return Choice{.level = level,
                      .mode = mode,
                      .acknowledge = acknowledge,
                      .reasons = {fmt::format("The level is {}: {}.", level, because),
                                  fmt::format("The mode is {}: {}.", mode, why)}};
    };
    if (needs.loss == "never") {
        return regions <= directory::kReplicationFactorMax
                   ? choose("global", "sync", "no write may be lost, so each waits for a majority")
                   : choose("primary", "sync", "no write may be lost, and global has 7 regions");
    }
    if (needs.loss == "rare") {
        return choose("primary", "semi-sync",
                      "a write waits for a standby region, and goes on alone only without one");
    }
    if (needs.conflicts == "merge" && needs.freshness != "latest" && regions > 1) {
        return choose("active", "async",
                      "writes merge and the last ones may be lost, so every region takes them");
    }
    return choose("primary", "async", "one home orders the writes, and waits for no other region");
}

using admin::RegionInfo;

namespace {

geo::Coordinates coordinates_of(const RegionInfo& region) {
    return {*region.latitude, *region.longitude};
}

// A region of the cluster wins over the place of that name.
Result<RegionInfo> region_called(const std::string& name, const admin::RegionList& cluster) {
    for (const RegionInfo& each : cluster.regions) {
        if (each.latitude && each.longitude &&
            (geo::is_same_place(each.name, name) || std::ranges::count(each.aliases, name) > 0)) {
            return each;
        }
    }
    if (const auto place = geo::find_place(name)) {
        return RegionInfo{.name = std::string(place->name),
                          .latitude = place->at.latitude,
                          .longitude = place->at.longitude};
    }
    // The gazetteer's own error offers coordinates, which a list with commas cannot hold.
    std::vector<std::string> known;
    for (const geo::Place& each : geo::gazetteer()) {
        known.emplace_back(each.name);
        for (const auto alias : std::views::split(each.aliases, ' ')) {
            known.emplace_back(alias.begin(), alias.end());
        }
    }
    const std::string near = base::suggestion(name, known);
    return fail(Errc::kInvalid, "unknown place {}; {}", in_quotes(name),
                near.empty() ? "name a region or a large city, like us-east or london" : near);
}

struct Weighted {
    std::string name;
    RegionInfo region;
    double weight = 1;
};

// Parses "london=3,tokyo".
Result<std::vector<Weighted>> places_in(const std::string& list, const admin::RegionList& cluster) {
    std::vector<Weighted> all;
    for (const auto item : std::views::split(list, ',')) {
        const std::string word(item.begin(), item.end());
        const std::string name = word.substr(0, word.find('='));
        const auto region = TRY(region_called(name, cluster));
        Weighted one{name, region};
        if (name != word) {
            one.weight = TRY(parse_decimal(word.substr(name.size() + 1), {1, 1e12}));
        }
        if (std::ranges::any_of(all, [&](auto& it) { return it.region.name == one.region.name; })) {
            return std::unexpected(http::repeated_name("place", one.region.name));
        }
        all.push_back(std::move(one));
    }
    return all;
}

// Adds a round trip to the home, unless the users are served in its region.
Way way_to(const Plan& plan, const Users& users, bool needs_home) {
    Way way{users.region_ms, fmt::format("{:.0f} to {}", users.region_ms, users.region)};
    if (needs_home && users.region != plan.keyspace.home) {
        const double ms = *round_trip_ms(plan.planet, users.region, *plan.keyspace.home);
        way.ms += ms;
        way.formula += fmt::format(" + {:.0f} to {}", ms, *plan.keyspace.home);
    }
    return way;
}

Plan with_home(Plan plan, const std::string& home, const Choice& choice, const Wishes& wishes) {
    admin::KeyspaceInfo& keyspace = plan.keyspace;
    keyspace = {.name = wishes.name, .mode = choice.mode, .home = home};
    for (const RegionInfo& each : plan.planet.regions) {
        keyspace.regions.push_back(each.name);
    }
    std::ranges::sort(keyspace.regions, {}, [&](const std::string& region) {
        return std::tuple(region != home, *round_trip_ms(plan.planet, home, region), region);
    });
    plan.command = fmt::format("distkv keyspace create {} regions={} mode={}", wishes.name,
                               joined(keyspace.regions, ","), choice.mode);
    const auto set = [&](std::string_view name, const std::string& value, bool is_needed) {
        keyspace.policy.values[name] = wire::Json(value);
        plan.command += is_needed ? fmt::format(" {}={}", name, value) : "";
    };
    // The default standby is the nearest on the map, which need not be the fastest.
    const bool has_standby = choice.acknowledge == "semi-sync";
    set("level", choice.level, true);
    set("acknowledge", choice.acknowledge, choice.mode == "primary");
    set("standby", has_standby ? keyspace.regions[1] : std::string(admin::kNearest), has_standby);
    set("history", wishes.history.empty() ? "0s" : wishes.history, !wishes.history.empty());
    set("journal", "0s", false);
    set("failover", "lossless", false);
    set("on_partition", "cp", false);
    set("tags", "none", false);
    const std::uint64_t replicas = std::min(wishes.nodes, admin::NewKeyspace().replication);
    keyspace.quorums = {.n = choice.mode == "global" ? keyspace.regions.size() : replicas};
    return plan;
}

}  // namespace

Result<Plan> survey(const Places& places, const admin::RegionList& cluster) {
    std::vector<Weighted> users = TRY(places_in(places.users, cluster));
    std::vector<Weighted> regions = TRY(places_in(places.regions, cluster));
    for (const RegionInfo& each : cluster.regions) {
        if (places.regions.empty() && each.nodes > 0 && each.latitude && each.longitude) {
            regions.push_back({each.name, each});
        }
    }
    if (regions.empty()) {
        regions = users.empty() ? TRY(places_in("us-east,eu-west,asia-pac", cluster)) : users;
    }
    users = users.empty() ? regions : users;
    const auto by_distance = [&places](const RegionInfo& one, const RegionInfo& other) {
        return expected_round_trip_ms(coordinates_of(one), coordinates_of(other),
                                      places.route_factor);
    };
    Plan plan{.cluster_regions = std::max(cluster.regions.size(), regions.size())};
    for (const Weighted& each : regions) {
        for (const RegionInfo& other : plan.planet.regions) {
            const Millis measured = round_trip_ms(cluster, other.name, each.region.name);
            plan.planet.round_trips.push_back({other.name,
                                               each.region.name,
                                               measured.value_or(by_distance(other, each.region)),
                                               {}});
        }
        plan.planet.regions.push_back(each.region);
    }
    double weights = 0;
    for (const Weighted& each : users) {
        weights += each.weight;
    }
    for (const Weighted& each : users) {
        const auto way = [&](const RegionInfo& to) { return by_distance(each.region, to); };
        const RegionInfo& nearest = *std::ranges::min_element(plan.planet.regions, {}, way);
        plan.users.push_back({each.name, each.weight / weights, nearest.name, way(nearest)});
    }
    return plan;
}

Plan with_keyspace(Plan plan, const Choice& choice, const Wishes& wishes) {
    std::vector<Plan> plans;
    for (const RegionInfo& home : plan.planet.regions) {
        plans.push_back(with_home(plan, home.name, choice, wishes));
    }
    return std::ranges::min(plans, {}, [](const Plan& each) { return mean_ms(each, write_way); });
}

geo::Coordinates place_of(const Plan& plan, const std::string& region) {
    return coordinates_of(*std::ranges::find(plan.planet.regions, region, &RegionInfo::name));
}

double expected_round_trip_ms(geo::Coordinates one, geo::Coordinates other, double route_factor) {
    return time::to_millis(2 * time::scaled(geo::light_floor(one, other), route_factor));
}

bool reads_at_home(const admin::KeyspaceInfo& keyspace) {
    const std::string level = keyspace.policy.text("level");
    return level == "strong" || level == "quorum";
}

Way read_way(const Plan& plan, const Users& users) {
    return way_to(plan, users, reads_at_home(plan.keyspace));
}

Way write_way(const Plan& plan, const Users& users) {
    const bool has_home = plan.keyspace.mode != "active";
    Way way = way_to(plan, users, has_home);
    if (const double commit = has_home ? *commit_ms(plan.keyspace, plan.planet) : 0; commit > 0) {
        way.ms += commit;
        way.formula += fmt::format(" + {:.0f} to commit", commit);
    }
    return way;
}

double mean_ms(const Plan& plan, Way (*way)(const Plan&, const Users&)) {
    double mean = 0;
    for (const Users& each : plan.users) {
        mean += each.share * way(plan, each).ms;
    }
    return mean;
}

}  // namespace distkv::cli::advise
