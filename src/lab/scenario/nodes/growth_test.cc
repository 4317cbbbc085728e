// When a keyspace splits by itself (decision 76).
#include "scenario/nodes/grower_test.h"

namespace distkv::scenario::test {
namespace {

// Simulated reactors are never busy, so here any partition with enough requests counts as hot.
// Returns the description of a keyspace with `auto` whose clients have sent those commands for 20
// s.
std::string after_a_load(const char* command) {
    std::string description;
    ThreeNodes planet(1, 200s);
    planet.configure = [](node::AssemblyOptions& options) {
        options.split_thresholds.busy_percent = 0;
    };
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        co_await here.open("", R"("auto")");
        EXPECT_TRUE(here.shop().is_atomic);
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/shop"),
                    "no partition is busy or large enough");
        const time::MonoTime due = here.node.world.mono_now() + 20s;
        const auto load = [&](int n) -> Task<void> {
            RespClient client(here.node.world);
            co_await here.connect(client, 1);
            for (; here.node.world.mono_now() < due;
                 n += 20, co_await here.node.world.sleep_for(5ms)) {
                EXPECT_TRUE(co_await client.ask(
                    workloads::split(fmt::format(fmt::runtime(command), n % 1000)), 10s));
            }
        };
        world::Scope clients(here.node.world.scheduler());
        for (int n = 0; n < 20; ++n) {
            clients.spawn("load", load(n));
        }
        co_await clients.join();
        description = co_await here.get("/v1/keyspaces/shop") + planet.verdict_at(1).text;
        description += co_await here.get("/metrics");
    });
    return description;
}

TEST(Splits, ComeByThemselvesOnlyIfTheyHelpTheLoad) {
    const std::string spread = after_a_load("INCR key{}");
    EXPECT_SAYS(spread, R"("partitions":4,"growth":"sharded")");
    EXPECT_SAYS(spread, R"({keyspace="shop",cause="load"} 1)");
    EXPECT_SAYS(spread, R"({keyspace="shop",cause="machines"} 2)");
    EXPECT_SAYS(after_a_load("INCR {{hot}}{}"),
                R"("partitions":1,"growth":"auto","no_split":"a hot key)");
    EXPECT_SAYS(after_a_load("MSET x{0} v y{0} v"),
                "'shop' keeps its one partition, because a tenth");
}

TEST(Splits, ComeByThemselvesUntilNoPartitionIsLarge) {
    ThreeNodes planet(1, 200s);
    planet.configure = [](node::AssemblyOptions& options) {
        options.split_thresholds.large_bytes = 20'000;
    };
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        co_await here.open("", R"("auto")");
        for (int i = 0; i < 200; ++i) {
            co_await here.in_shop(1, fmt::format("SETRANGE key{} 500 x", i));
        }
        co_await here.node.world.sleep_for(10s);
        EXPECT_EQ(here.shop().partitions, 1U) << "each node has a replica, and the disks are large";
        EXPECT_EQ(co_await here.try_set("partitions", R"("sharded")", "shop"), "OK");
        co_await here.node.world.sleep_for(30s);
        EXPECT_EQ(here.shop().partitions, 8U);
        EXPECT_EQ(here.shop().splits.at(directory::SplitCause::kSize), 4U);
        EXPECT_SAYS(co_await here.try_set("partitions", R"("auto")", "shop"), "never merge");
        EXPECT_EQ(co_await here.try_set("partitions", "8", "shop"), "OK");
        EXPECT_EQ(co_await here.in_shop(2, "DBSIZE"), "200");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
