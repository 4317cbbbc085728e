#include "cli/advise/plan.h"

#include <ranges>

#include "admin/keyspaces/new_keyspace.h"
#include "base/suggestion.h"
#include "cli/admin/outlook.h"
#include "cli/arguments.h"
#include "cli/text/table.h"
#include "time/instant.h"

namespace distkv::cli::advise {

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
