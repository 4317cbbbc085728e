#include "cli/admin/outlook.h"

#include "cli/admin/verbs.h"
#include "geo/geography.h"

namespace distkv::cli {

namespace {

// Chooses the standby as the server does: the region that the setting names, or else the nearest
// one on the map, even if another has a shorter round trip.
std::string standby_of(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet) {
    const auto place_of = [&planet](const std::string& name) -> std::optional<geo::Coordinates> {
        const auto at = std::ranges::find(planet.regions, name, &admin::RegionInfo::name);
        if (at == planet.regions.end() || !at->latitude || !at->longitude) {
            return std::nullopt;
        }
        return geo::Coordinates{*at->latitude, *at->longitude};
    };
    const auto home = place_of(*keyspace.home);
    return std::ranges::min(keyspace.regions, {}, [&](const std::string& region) {
        const auto place = place_of(region);
        return std::tuple(region == *keyspace.home, region != keyspace.policy.text("standby"),
                          home && place ? geo::light_floor(*home, *place) : Duration::max());
    });
}

}  // namespace

Millis round_trip_ms(const admin::RegionList& planet, const std::string& one,
                     const std::string& other) {
    for (const admin::RoundTrip& trip : planet.round_trips) {
        if (std::minmax(trip.from, trip.to) == std::minmax(one, other)) {
            return trip.ms;
        }
    }
    return one == other ? Millis(0) : std::nullopt;
}

Millis commit_ms(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet) {
    const std::string acknowledge = keyspace.policy.text("acknowledge");
    const std::vector<std::string>& regions = keyspace.regions;
    if (acknowledge == "async" || regions.size() == 1) {
        return 0;
    }
    if (acknowledge == "semi-sync") {
        return round_trip_ms(planet, *keyspace.home, standby_of(keyspace, planet));
    }
    const bool is_global = keyspace.mode == "global" && keyspace.quorums;
    std::vector<double> ways;  // To each voter, or to each region.
    for (std::size_t i = 0; i < (is_global ? keyspace.quorums->n : regions.size()); ++i) {
        const Millis way = round_trip_ms(planet, *keyspace.home, regions[i % regions.size()]);
        if (!way) {
            return std::nullopt;
        }
        ways.push_back(*way);
    }
    std::ranges::sort(ways);
    return is_global ? ways[ways.size() / 2] : ways.back();
}

bool waits_for_operator(const admin::KeyspaceInfo& keyspace) {
    const std::string rule = keyspace.policy.text("failover");
    return rule == "manual" ||
           (rule == "lossless" && keyspace.policy.text("acknowledge") == "async");
}

std::string survival_of(const admin::KeyspaceInfo& keyspace) {
    if (keyspace.regions.size() == 1) {
        return fmt::format("It does not survive the loss of {}.", shown(keyspace.regions));
    }
    if (keyspace.mode == "active") {
        return "If a region dies, the others go on, without its last writes.";
    }
    if (keyspace.mode == "global") {
        return "If a region dies, writes go on after one election, and none is lost.";
    }
    const bool loses = keyspace.policy.text("acknowledge") == "async";
    return fmt::format("If {} dies, writes go on after {}, and {} lost.", shown(keyspace.home),
                       waits_for_operator(keyspace) ? "`distkv failover run`" : "a failover",
                       loses ? "the last ones are" : "none is");
}

std::string outlook_of(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet) {
    if (keyspace.regions.empty()) {
        return "";
    }
    const bool is_active = keyspace.mode == "active";
    const Millis commit = is_active ? Millis(0) : commit_ms(keyspace, planet);
    const std::string allow = keyspace.policy.text("allow");
    std::string costs;
    for (const admin::RegionInfo& from : planet.regions) {
        if (allow != "any" && !(", " + allow + ", ").contains(", " + from.name + ", ")) {
            continue;  // Its nodes refuse the keyspace.
        }
        Millis way;  // To the nearest region that takes writes.
        for (const std::string& to : is_active ? keyspace.regions : std::vector{*keyspace.home}) {
            const Millis one = round_trip_ms(planet, from.name, to);
            way = one && (!way || one < way) ? one : way;
        }
        costs += fmt::format("{}{} from {}", costs.empty() ? "" : ", ",
                             way && commit ? fmt::format("{:.0f} ms", *way + *commit) : "?",
                             shown(from.name));
    }
    return fmt::format(
        "{}\nA write travels for {}.\n{}{}", survival_of(keyspace), costs,
        keyspace.policy.text("tags") == "none"
            ? ""
            : "A tag's writes go to its own home instead. No write goes on without a standby.\n",
        allow == "any" ? "" : fmt::format("Only the nodes in {} serve it.\n", shown(allow)));
}

}  // namespace distkv::cli
