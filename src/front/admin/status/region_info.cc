#include "admin/status/region_info.h"

#include <algorithm>
#include <utility>

#include "directory/region_names.h"

namespace distkv::node {

using base::GroupId;
using base::NodeId;
using directory::RegionId;
using wire::Json;

namespace {

constexpr double kMicrosPerMilli = 1000;

Json millis(std::optional<std::uint64_t> micros) {
    return micros ? Json(static_cast<double>(*micros) / kMicrosPerMilli) : Json();
}

Json region_json(const directory::State& directory, RegionId id,
                 const std::function<bool(NodeId)>& is_up) {
    const directory::Region& region = directory.cluster().regions.at(id);
    std::uint64_t nodes = 0;
    std::uint64_t up = 0;
    for (const auto& [node, member] : directory.contents().members) {
        if (member.region == id && !member.is_removed()) {
            ++nodes;
            up += is_up(node) ? 1 : 0;
        }
    }
    Json::Array home_of;
    for (const auto& [keyspace, its] : directory.contents().keyspaces) {
        if (actual_home(directory, keyspace) == id &&
            its.state == directory::KeyspaceState::kActive) {
            home_of.emplace_back(its.name);
        }
    }
    const directory::RegionPlace place = directory::place_of(region);
    return Json::Object{{"name", region.name},
                        {"place", place.city.empty() ? Json() : Json(place.city)},
                        {"latitude", place.at ? Json(place.at->latitude) : Json()},
                        {"longitude", place.at ? Json(place.at->longitude) : Json()},
                        {"aliases", Json::Array(place.aliases.begin(), place.aliases.end())},
                        {"nodes", nodes},
                        {"nodes_up", up},
                        {"healthy", up > 0},
                        {"home_of", std::move(home_of)}};
}

using Pair = std::pair<RegionId, RegionId>;

// Returns the shortest round trip between any two nodes of each pair of regions.
std::map<Pair, std::uint64_t> shortest_ways(const directory::State& directory,
                                            const RegionReports& reports) {
    std::map<Pair, std::uint64_t> shortest;
    for (const auto& [from, report] : reports) {
        for (const auto& [to, micros] : report.round_trips_us) {
            const directory::Member* const one = directory.find(from);
            const directory::Member* const other = directory.find(to);
            if (one != nullptr && other != nullptr) {
                const Pair pair = std::minmax(one->region, other->region);
                const auto [known, is_new] = shortest.try_emplace(pair, micros);
                known->second = std::min(known->second, micros);
            }
        }
    }
    return shortest;
}

// How far the copy of one keyspace in one region is behind, over all partitions.
struct Lag {
    bool is_heard = true;
    bool begins = false;  // Some branch has not got all of its first copy yet.
    std::optional<std::uint64_t> age_us = 0;
    std::optional<std::uint64_t> behind = 0;
};

Lag lag_of(const directory::State& directory, const std::vector<GroupId>& branches,
           const RegionReports& reports) {
    if (branches.empty()) {  // They are about to be opened.
        return {.begins = true, .age_us = {}, .behind = {}};
    }
    Lag lag;
    for (const GroupId group : branches) {
        std::optional<RegionReport::Branch> branch;
        std::optional<std::uint64_t> behind;
        for (const auto& [node, report] : reports) {
            const auto led = report.branches.find(group);
            const auto sent = report.behind.find(group);
            branch = led != report.branches.end() ? led->second : branch;
            behind = sent != report.behind.end() ? sent->second : behind;
        }
        // A new branch may have no leader yet, and its home counts only entries after the copy.
        const bool begins =
            branch ? !branch->is_whole : directory.find(group)->reported_change == 0;
        lag.begins = lag.begins || begins;
        lag.is_heard = lag.is_heard && (begins || (branch && behind));
        lag.age_us = lag.age_us && branch && branch->age_us
                         ? std::optional(std::max(*lag.age_us, *branch->age_us))
                         : std::nullopt;
        lag.behind = lag.behind && behind ? std::optional(*lag.behind + *behind) : std::nullopt;
    }
    return lag;
}

Json lag_json(const directory::State& directory, directory::KeyspaceId keyspace, RegionId region,
              const RegionReports& reports) {
    const Lag lag = lag_of(directory, directory.branches_in(keyspace, region), reports);
    const bool answers = std::ranges::any_of(reports, [&](const auto& report) {
        const directory::Member* const member = directory.find(report.first);
        return member != nullptr && member->region == region;
    });
    const bool is_paused = std::ranges::binary_search(directory.find(keyspace)->paused, region);
    return Json::Object{{"region", directory.cluster().regions.at(region).name},
                        {"state", is_paused                   ? "paused"
                                  : !answers || !lag.is_heard ? "silent"
                                  : lag.begins                ? "copying"
                                                              : "following"},
                        {"age_ms", millis(lag.age_us)},
                        {"behind", lag.behind ? Json(*lag.behind) : Json()}};
}

}  // namespace

Json regions_json(const directory::State& directory, const RegionReports& reports,
                  const std::function<bool(NodeId)>& is_up) {
    const std::map<RegionId, directory::Region>& all = directory.cluster().regions;
    const auto measured = shortest_ways(directory, reports);
    Json::Array regions;
    Json::Array round_trips;
    for (auto from = all.begin(); from != all.end(); ++from) {
        regions.push_back(region_json(directory, from->first, is_up));
        for (auto to = std::next(from); to != all.end(); ++to) {
            const auto way = measured.find({from->first, to->first});
            const auto way_of_light = directory::light_floor(from->second, to->second);
            const auto floor =
                way_of_light
                    ? std::optional<std::uint64_t>(2 * *way_of_light / std::chrono::microseconds(1))
                    : std::nullopt;
            round_trips.emplace_back(Json::Object{
                {"from", from->second.name},
                {"to", to->second.name},
                {"ms", millis(way == measured.end() ? std::nullopt : std::optional(way->second))},
                {"floor_ms", millis(floor)}});
        }
    }
    return Json::Object{{"regions", std::move(regions)}, {"round_trips", std::move(round_trips)}};
}

Json lag_json(const directory::State& directory, const RegionReports& reports) {
    Json::Array keyspaces;
    for (const auto& [id, keyspace] : directory.contents().keyspaces) {
        if (keyspace.regions.empty() || keyspace.state != directory::KeyspaceState::kActive) {
            continue;  // Nothing is sent.
        }
        const RegionId home = actual_home(directory, id);
        Json::Array regions;
        for (const RegionId region : keyspace.regions) {
            if (region != home) {
                regions.push_back(lag_json(directory, id, region, reports));
            }
        }
        keyspaces.emplace_back(Json::Object{{"keyspace", keyspace.name},
                                            {"home", directory.cluster().regions.at(home).name},
                                            {"regions", std::move(regions)}});
    }
    return Json::Object{{"keyspaces", std::move(keyspaces)}};
}

}  // namespace distkv::node
