#include "admin/status/region_info.h"

#include "admin/status/safety.h"
#include "directory/region_names.h"

namespace distkv::admin {

using directory::RegionId;

namespace {

constexpr double kMicrosPerMilli = 1000;

double millis(std::uint64_t micros) {
    return static_cast<double>(micros) / kMicrosPerMilli;
}

RegionInfo region_info(const directory::State& directory, RegionId id,
                       const std::function<bool(NodeId)>& is_up) {
    const directory::Region& region = directory.cluster().regions.at(id);
    const directory::RegionPlace place = directory::place_of(region);
    RegionInfo info{.name = region.name, .aliases = {place.aliases.begin(), place.aliases.end()}};
    if (!place.city.empty()) {
        info.place = place.city;
    }
    if (place.at) {
        info.latitude = place.at->latitude;
        info.longitude = place.at->longitude;
    }
    for (const auto& [node, member] : directory.contents().members) {
        if (member.region == id && !member.is_removed()) {
            ++info.nodes;
            info.nodes_up += is_up(node) ? 1 : 0;
        }
    }
    info.healthy = info.nodes_up > 0;
    for (const auto& [keyspace, its] : directory.contents().keyspaces) {
        const auto is_here = [id](const auto& tag) { return tag.second == id; };
        if ((actual_home(directory, keyspace) == id || std::ranges::any_of(its.tags, is_here)) &&
            has_safety(its)) {
            info.home_of.push_back(its.name);
        }
    }
    return info;
}

using Pair = std::pair<RegionId, RegionId>;

// Returns the shortest round trip between any two nodes of each pair of regions.
std::map<Pair, std::uint64_t> shortest_round_trips(const directory::State& directory,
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
        const directory::Branch& it = *directory.find(group);
        if (it.is_sole_home() && it.deposed == directory::Deposed::kNo) {
            continue;  // A tag, or a move that is under way, has put a home here. It cannot lag.
        }
        std::optional<RegionReport::Branch> branch;
        std::optional<std::uint64_t> behind;
        for (const auto& [node, report] : reports) {
            const auto led = report.branches.find(group);
            const auto sent = report.behind.find(group);
            branch = led != report.branches.end() ? led->second : branch;
            behind =
                sent != report.behind.end() ? std::max(sent->second, behind.value_or(0)) : behind;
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

RegionLag region_lag(const directory::State& directory, KeyspaceId keyspace, RegionId region,
                     const RegionReports& reports) {
    const Lag lag = lag_of(directory, directory.branches_in(keyspace, region), reports);
    const bool answers = std::ranges::any_of(reports, [&](const auto& report) {
        const directory::Member* const member = directory.find(report.first);
        return member != nullptr && member->region == region;
    });
    const bool is_paused = std::ranges::binary_search(directory.find(keyspace)->paused, region);
    RegionLag all{.region = directory.cluster().regions.at(region).name,
                  .state = is_paused                   ? LagState::kPaused
                           : !answers || !lag.is_heard ? LagState::kSilent
                           : lag.begins                ? LagState::kCopying
                                                       : LagState::kFollowing,
                  .age_ms = lag.age_us.transform(millis),
                  .behind = lag.behind};
    std::set<GroupId> drained;
    for (const GroupId group : directory.branches_in(keyspace, region)) {
        for (const auto& [node, report] : reports) {
            if (const auto led = report.active.find(group); led != report.active.end()) {
                all.held_bytes = all.held_bytes.value_or(0) + led->second.held_bytes;
                all.crowded_keys = all.crowded_keys.value_or(0) + led->second.crowded_keys;
                if (led->second.is_outdated && !is_paused) {
                    all.state = LagState::kOutdated;
                }
                if (led->second.is_drained) {
                    drained.insert(group);
                }
            }
        }
    }
    if (is_paused && drained.size() == directory.find(keyspace)->partitions) {
        all.state = LagState::kDrained;
    }
    return all;
}

// Returns the time up to which the group has the region's writes; 0 if its leader has not answered.
Hlc has_of(GroupId group, RegionId region, const RegionReports& reports) {
    Hlc has;
    for (const auto& [node, report] : reports) {
        if (const auto led = report.active.find(group); led != report.active.end()) {
            has = std::max(has, led->second.has.of(region));
        }
    }
    return has;
}

}  // namespace

// The result is a lower bound: the remaining regions may receive more writes before they shut the
// dropped region out.
std::map<RegionId, Hlc> kept_by_survivors(const directory::State& directory,
                                          const directory::SetRegions& command,
                                          const RegionReports& reports) {
    const directory::Keyspace& keyspace = *directory.find(command.keyspace);
    std::map<RegionId, Hlc> kept;
    for (const RegionId region : keyspace.regions) {
        if (!keyspace.has_active() || std::ranges::count(command.regions, region) > 0) {
            continue;
        }
        Hlc& until = kept[region] = time::kHlcMax;
        if (region_lag(directory, command.keyspace, region, reports).state == LagState::kDrained) {
            continue;
        }
        for (const RegionId survivor : command.regions) {
            for (const GroupId group : directory.branches_in(command.keyspace, survivor)) {
                until = std::min(until, has_of(group, region, reports));
            }
        }
    }
    return kept;
}

RegionList region_list(const directory::State& directory, const RegionReports& reports,
                       const std::function<bool(NodeId)>& is_up) {
    const std::map<RegionId, directory::Region>& all = directory.cluster().regions;
    const auto measured = shortest_round_trips(directory, reports);
    RegionList list;
    for (auto from = all.begin(); from != all.end(); ++from) {
        list.regions.push_back(region_info(directory, from->first, is_up));
        for (auto to = std::next(from); to != all.end(); ++to) {
            RoundTrip trip{.from = from->second.name, .to = to->second.name};
            if (const auto us = measured.find({from->first, to->first}); us != measured.end()) {
                trip.ms = millis(us->second);
            }
            if (const auto one_way = directory::light_floor(from->second, to->second)) {
                trip.floor_ms = millis(2 * *one_way / std::chrono::microseconds(1));
            }
            if (trip.ms && trip.floor_ms > 0) {
                trip.route_factor = std::round(100 * *trip.ms / *trip.floor_ms) / 100;
            }
            list.round_trips.push_back(std::move(trip));
        }
    }
    return list;
}

LagList lag_list(const directory::State& directory, const RegionReports& reports) {
    LagList list;
    for (const auto& [id, keyspace] : directory.contents().keyspaces) {
        if (keyspace.regions.size() < (keyspace.has_primary() ? 1 : 2) ||
            keyspace.state != directory::KeyspaceState::kLive) {
            continue;  // Nothing is replicated.
        }
        const RegionId home = actual_home(directory, id);
        list.keyspaces.push_back(
            {.keyspace = keyspace.name,
             .home = keyspace.has_primary() ? directory.cluster().regions.at(home).name : "all"});
        for (const RegionId region : keyspace.regions) {
            if (region != home || !keyspace.has_primary()) {
                list.keyspaces.back().regions.push_back(region_lag(directory, id, region, reports));
            }
        }
    }
    return list;
}

std::vector<std::string> region_names(const directory::State& directory,
                                      const std::vector<RegionId>& regions) {
    const auto name_of = [&](RegionId id) { return directory.cluster().regions.at(id).name; };
    return {std::from_range, regions | std::views::transform(name_of)};
}

}  // namespace distkv::admin
