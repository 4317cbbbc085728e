#include "scenario/places.h"

#include "geo/geography.h"

namespace distkv::scenario {

Regions first_regions(std::size_t count) {
    Regions regions{"us-east", "eu-west", "asia-pac", "sa-east", "ap-southeast"};
    CHECK(count <= kRegionsMax && regions.size() == kRegionsMax);
    regions.resize(count);
    return regions;
}

std::vector<sim::Site> sites_in(const Regions& regions, std::size_t machines) {
    std::vector<sim::Site> sites;
    for (std::size_t i = 0; i < machines; ++i) {
        const auto place = geo::find_place(regions.empty() ? geo::twelve_cities().front()
                                                           : regions[i % regions.size()]);
        CHECK(place.has_value());
        sites.push_back({"node-" + std::to_string(i + 1), place->at});
    }
    return sites;
}

}  // namespace distkv::scenario
