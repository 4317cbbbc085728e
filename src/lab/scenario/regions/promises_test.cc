// What transactions and scripts promise where they meet other regions, or expiry.
#include <gtest/gtest.h>

#include "scenario/regions/visitor_test.h"

namespace distkv::scenario::test {
namespace {

// The keyspace is async, so a failover would lose the sale that the repeats have found.
TEST(Promises, AStrongCommitThatChangesNothingNeedsASecondRegion) {
    for (const std::string repeat : {"SET seat mine NX", "GET seat"}) {
        ThreeNodes planet(1, 120s, three_continents(), true);
        visit_from(planet, 3, 1, [&](Visitor& visitor) -> Task<void> {
            visitor.patience = 3s;
            const std::string again = "CONSISTENCY WRITE strong,BEGIN," + repeat + ",COMMIT";
            EXPECT_EQ(co_await visitor.last(1, "SET seat other," + again), "OK");
            planet.cut(kVirginia, kIreland);
            planet.cut(kVirginia, kTokyo);
            EXPECT_EQ(
                co_await visitor.last(
                    1, "SET seat mine,CONSISTENCY WRITE strong,BEGIN READONLY,GET seat,COMMIT"),
                "OK");
            EXPECT_SAYS(co_await visitor.last(1, again), "failed") << repeat;
        });
    }
}

}  // namespace
}  // namespace distkv::scenario::test
