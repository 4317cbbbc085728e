// Other names of a region, and where it is.
#include "directory/region_names.h"

#include <gtest/gtest.h>

#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

// home (1), eu-west (2), us-east-1 (3).
State regions() {
    State state;
    EXPECT_TRUE(state.apply(bootstrap_of(1, 1)).has_value());
    EXPECT_TRUE(state.apply(AddRegion{"eu-west", ""})->changed);
    EXPECT_TRUE(state.apply(AddRegion{"us-east-1", ""})->changed);
    return state;
}

TEST(RegionNames, AllNamesOfAPlaceAreOneRegion) {
    const State state = regions();
    for (const char* name : {"eu-west", "EU-WEST", "eu_west", "eu-west-1", "Ireland", "dublin"}) {
        EXPECT_EQ(find_region(state, name).value(), RegionId{2}) << name;
    }
    for (const char* name : {"us-east-1", "us-east", "US-EAST"}) {
        EXPECT_EQ(find_region(state, name).value(), RegionId{3}) << name;
    }
    EXPECT_EQ(find_region(state, "Home").value(), RegionId{1});
}

TEST(RegionNames, AreMadeOfWhatPeopleWrite) {
    EXPECT_EQ(region_name("US EAST"), "us-east");
    EXPECT_EQ(region_name("my_region"), "my_region");
    for (const std::string& none : {std::string(), std::string("us/east"), std::string(65, 'a')}) {
        EXPECT_EQ(region_name(none), "") << none;
    }
}

TEST(RegionNames, TheNearestOneIsSuggested) {
    const State state = regions();
    EXPECT_EQ(find_region(state, "eu-wets").error().detail,
              "there is no region 'eu-wets'; did you mean 'eu-west'?");
    EXPECT_EQ(find_region(state, "tokyo").error().detail,
              "there is no region 'tokyo'; there are home, eu-west, us-east-1");
}

TEST(RegionNames, OfAPlaceWithoutARegionTheNearestOneCounts) {
    State state = regions();
    for (const char* place : {"london", "50.11,8.68", "Ireland"}) {
        EXPECT_EQ(nearest_region(state, place).value(), RegionId{2}) << place;
    }
    EXPECT_EQ(nearest_region(state, "sao-paulo").value(), RegionId{3});
    EXPECT_EQ(nearest_region(state, "home").value(), RegionId{1});
    EXPECT_EQ(nearest_region(state, "mars").error().detail,
              "there is no region 'mars'; there are home, eu-west, us-east-1");
    State one;
    EXPECT_TRUE(one.apply(bootstrap_of(1, 1)).has_value());
    EXPECT_EQ(nearest_region(one, "london").value(), RegionId{1}) << "wherever that is";
}

TEST(RegionNames, WhereItIsComesFromPeopleOrFromTheGazetteer) {
    EXPECT_EQ(place_of({.name = "home"}).at, std::nullopt);
    EXPECT_EQ(place_of({.name = "home", .at = "1.5,-2"}).at, (geo::Coordinates{1.5, -2}));
    const RegionPlace place = place_of({.name = "us-east-1"});
    EXPECT_EQ(place.city, "Ashburn, Virginia");
    EXPECT_EQ(place.aliases, (std::vector<std::string>{"us-east", "virginia", "ashburn"}));
}

}  // namespace
}  // namespace distkv::directory::test
