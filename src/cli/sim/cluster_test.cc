#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "cli/sim/verbs.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

namespace json = boost::json;

TEST(SimCluster, TheSummaryHasNoViolations) {
    const Ran ran = run_line("sim cluster --seeds 2 --json");
    EXPECT_EQ(ran.code, Exit::kFine) << ran.out;
    const json::object last = json::parse(ran.last_line()).as_object();
    EXPECT_EQ(last.at("violations").as_int64(), 0);
    EXPECT_EQ(last.at("seeds").as_int64(), 2);
    EXPECT_EQ(last.at("simulated_seconds").to_number<double>(), 240);
    EXPECT_GT(last.at("operations").at("definite").as_int64(), 1000);
}

TEST(SimCluster, TheSeedDecidesHowManyNodesUnlessSomebodySays) {
    EXPECT_EQ(cluster_scenario({}).options, "");
    SimCluster five;
    five.nodes = 5;
    EXPECT_EQ(cluster_scenario(five).options, "--nodes 5");
    SimCluster planet;
    planet.regions = 5;
    planet.nodes_per_region = 3;
    EXPECT_EQ(cluster_scenario(planet).options, "--regions 5 --nodes-per-region 3");
    const Ran ran = run_line("sim cluster --nodes 301");
    EXPECT_EQ(ran.code, Exit::kBadUsage);
    EXPECT_TRUE(ran.err.contains("--nodes")) << ran.err;
}

TEST(SimCluster, EachRegionHasAsManyNodes) {
    const Ran many = run_line("sim cluster --nodes 5 --regions 3");
    EXPECT_EQ(many.code, Exit::kBadUsage);
    EXPECT_TRUE(many.err.contains("use --nodes-per-region")) << many.err;
    const Ran one = run_line("sim cluster --nodes-per-region 3");
    EXPECT_EQ(one.code, Exit::kBadUsage);
    EXPECT_TRUE(one.err.contains("use --nodes")) << one.err;
}

}  // namespace
}  // namespace distkv::cli
