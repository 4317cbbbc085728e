#include "directory/region_names.h"

#include <limits>

#include "base/suggestion.h"
#include "directory/check.h"

namespace distkv::directory {

std::string region_name(std::string_view text) {
    const std::string name = is_name(text) ? std::string(text) : geo::spelled(text);
    // `standby=nearest` names no region, and HTTP clients remove dots from a path.
    const bool is_reserved = name == "nearest" || name == "." || name == "..";
    return text.size() <= kNameBytesMax && is_name(name) && !is_reserved ? name : "";
}

Result<RegionId> find_region(const State& state, std::string_view text) {
    const std::string name = geo::spelled(text);
    if (const auto exactly = state.region_named(name)) {
        return *exactly;
    }
    std::vector<std::string> names;
    std::string list;
    for (const auto& [id, region] : state.cluster().regions) {
        if (geo::is_same_place(name, region.name)) {
            return id;
        }
        names.push_back(region.name);
        list += (list.empty() ? "" : ", ") + region.name;
    }
    const std::string near = base::suggestion(name, names);
    return fail(Errc::kInvalid, "there is no region '" + name + "'; " +
                                    (near.empty() ? "there are " + list : near));
}

Result<RegionId> nearest_region(const State& state, std::string_view text) {
    Result<RegionId> found = find_region(state, text);
    const auto here = geo::locate(text);
    if (found || !here) {
        return found;
    }
    double nearest = std::numeric_limits<double>::infinity();
    for (const auto& [id, region] : state.cluster().regions) {
        const auto there = place_of(region).at;
        const double metres = there ? geo::geodesic_metres(*here, *there) : nearest;
        if (!found || metres < nearest) {
            nearest = metres;
            found = id;
        }
    }
    return found;
}

RegionPlace place_of(const Region& region) {
    RegionPlace found;
    if (const auto place = geo::find_place(region.name)) {
        found.city = place->city;
        found.at = place->at;
        for (std::string_view left = place->aliases; !left.empty();) {
            const std::size_t end = std::min(left.find(' '), left.size());
            found.aliases.emplace_back(left.substr(0, end));
            left.remove_prefix(std::min(end + 1, left.size()));
        }
        if (place->name != region.name) {
            std::erase(found.aliases, region.name);
            found.aliases.emplace(found.aliases.begin(), place->name);
        }
    }
    if (const auto at = geo::parse_coordinates(region.at)) {
        if (found.at != *at) {
            found.city = {};
        }
        found.at = *at;
    }
    return found;
}

std::optional<Duration> light_floor(const Region& one, const Region& other) {
    const auto here = place_of(one).at;
    const auto there = place_of(other).at;
    return here && there ? std::optional(geo::light_floor(*here, *there)) : std::nullopt;
}

}  // namespace distkv::directory
