#include "cli/admin/outlook.h"

#include <gtest/gtest.h>

namespace distkv::cli {
namespace {

std::string outlook_for(std::string mode, std::string acknowledge, wire::Json allow = "any") {
    admin::KeyspaceInfo keyspace;
    keyspace.mode = std::move(mode);
    keyspace.home = "a";
    keyspace.regions = {"a", "b", "c"};
    keyspace.quorums = admin::Quorums{.n = 3, .r = 1, .w = 2};
    keyspace.policy.values["acknowledge"] = wire::Json(std::move(acknowledge));
    keyspace.policy.values["standby"] = wire::Json("nearest");
    keyspace.policy.values["failover"] = wire::Json("lossless");
    keyspace.policy.values["allow"] = std::move(allow);
    keyspace.policy.values["tags"] = wire::Json("none");
    admin::RegionList planet;
    // On the map, c is nearer to a than b is.
    planet.regions = {{.name = "a", .latitude = 0, .longitude = 0},
                      {.name = "b", .latitude = 0, .longitude = 70},
                      {.name = "c", .latitude = 0, .longitude = -60}};
    planet.round_trips = {{"a", "b", 80, {}}, {"a", "c", 150, {}}, {"b", "c", 200, {}}};
    return outlook_of(keyspace, planet);
}

TEST(Outlook, EachModeHasItsFateAndItsRoundTrips) {
    EXPECT_EQ(outlook_for("global", "sync"),
              "If a region dies, writes go on after one election, and none is lost.\n"
              "A write travels for 80 ms from a, 160 ms from b, 230 ms from c.\n");
    EXPECT_EQ(outlook_for("primary", "sync"),
              "If a dies, writes go on after a failover, and none is lost.\n"
              "A write travels for 150 ms from a, 230 ms from b, 300 ms from c.\n");
    EXPECT_EQ(outlook_for("primary", "semi-sync"), outlook_for("primary", "sync"));
    EXPECT_EQ(outlook_for("primary", "async"),
              "If a dies, writes go on after `distkv failover run`, and the last ones are lost.\n"
              "A write travels for 0 ms from a, 80 ms from b, 150 ms from c.\n");
    EXPECT_EQ(outlook_for("active", "async"),
              "If a region dies, the others go on, without its last writes.\n"
              "A write travels for 0 ms from a, 0 ms from b, 0 ms from c.\n");
}

TEST(Outlook, NoWriteComesFromOutsideThePin) {
    EXPECT_TRUE(outlook_for("primary", "async", wire::Json::Array{"a", "c"})
                    .contains("A write travels for 0 ms from a, 150 ms from c.\n"));
}

}  // namespace
}  // namespace distkv::cli
