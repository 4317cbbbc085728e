// When a keyspace splits by itself (decision 76).
#include "scenario/nodes/grower_test.h"

namespace distkv::scenario::test {
namespace {

// Simulated reactors are never busy, so here any partition with enough requests counts as hot.
// Returns the description of a keyspace with `auto` after its clients have sent that command for
// 20 seconds.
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
        const MonoTime due = here.node.world.mono_now() + 20s;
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

TEST(Splits, AreTheDefaultWhereAKeyspaceCanSplit) {
    Globe globe(1);
    tell_grower(globe, [](Grower& here) -> Task<void> {
        const std::tuple<const char*, const char*, std::uint64_t, directory::Growth> rows[] = {
            {"shop", "", 1, directory::Growth::kAuto},
            {"world", R"(,"mode":"global")", 1, directory::Growth::kAuto},
            {"db3", "", 1, directory::Growth::kFixed},
            {"carts", R"(,"mode":"active")", 64, directory::Growth::kFixed},
            {"books", R"(,"journal":"1h","audit":"on")", 64, directory::Growth::kFixed},
            {"bank", R"(,"tags":"a/eu-west")", 64, directory::Growth::kFixed}};
        for (const auto& [name, more, partitions, growth] : rows) {
            EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces",
                                         fmt::format(R"({{"name":"{}"{}}})", name, more)),
                      "OK");
            const directory::Keyspace& made =
                *here.state().find(*here.state().keyspace_named(name));
            EXPECT_EQ(made.partitions, partitions) << name;
            EXPECT_EQ(made.growth, growth) << name;
            EXPECT_EQ(made.is_atomic, growth == directory::Growth::kAuto) << name;
        }
        EXPECT_SAYS(co_await here.try_set("mode", R"("active")", "shop"),
                    "first set partitions=1 or more and atomic=partition");
    });
}

TEST(Splits, LeaveAnMsetAtomicInAParentAndInItsChild) {
    Globe globe(1);
    tell_grower(globe, [](Grower& here) -> Task<void> {
        const std::string mset = "MSET a 1 eu:a 1 b 1 eu:b 1 c 1 eu:c 1 d 1 eu:d 1";
        co_await here.open("", R"("auto")");
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces",
                                     R"({"name":"eu","parent":"shop","prefix":"eu:"})"),
                  "OK");
        co_await here.settle();
        EXPECT_EQ(co_await here.in_shop(1, mset), "OK");
        EXPECT_SAYS(co_await here.get("/metrics"), "distkv_txn_commits_total 0\n");

        co_await here.raise(4);
        EXPECT_EQ(co_await here.try_set("partitions", "4", "eu"), "OK");
        const KeyspaceId child = *here.state().keyspace_named("eu");
        co_await here.until([&] { return here.state().find(child)->partitions == 4; });
        co_await here.grown();
        co_await here.settle();
        EXPECT_EQ(co_await here.in_shop(1, mset), "OK");
        EXPECT_SAYS(co_await here.get("/metrics"), "distkv_txn_commits_total 2\n");

        // The child's home is far away, so the parent would change between two reads of it.
        EXPECT_EQ(co_await here.try_set("home", R"("asia-pac")", "eu"), "OK");
        co_await here.node.world.sleep_for(5s);
        const auto write = [&]() -> Task<void> {
            for (int n = 0;; ++n) {
                co_await here.in_shop(1, fmt::format("MSET a {0} b {0}", n));
            }
        };
        world::Scope writer(here.node.world.scheduler());
        writer.spawn("writer", write());
        for (int n = 0; n < 100; ++n) {
            const std::string said = co_await here.in_shop(1, "WITH prefix MGET a eu:a b");
            EXPECT_EQ(said, fmt::format("[{0}, 1, {0}]", std::atoi(said.c_str() + 1)));
        }
    });
}

TEST(SplitsLong, ComeByThemselvesOnlyIfTheyHelpTheLoad) {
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

// A node that is asked before the first election guesses at the leader, and may guess itself. While
// it has a replica, nothing corrects that, because the replica knows better.
TEST(Growth, ANodeThatHasGivenAwayItsReplicasDoesNotGoOnAskingItself) {
    ThreeNodes planet(1, 200s, {"us-east", "us-east", "us-east", "us-east"}, true);
    tell_grower(planet, [](Grower& here) -> Task<void> {
        const auto budget = [&] { return time::Budget::starting(here.node.world.mono_now(), 5s); };
        world::Scope scope(here.node.world.scheduler());
        scope.spawn("open", here.open(R"(,"regions":["us-east"])", "16"));
        co_await here.until([&] { return here.state().keyspace_named("shop").has_value(); });
        for (const GroupId group : here.state().branches_in(here.id())) {
            static_cast<void>(co_await here.node.coordinator.count_keys_of(group, budget()));
        }
        co_await scope.join();
        EXPECT_EQ(co_await here.call("POST", "/v1/cluster/nodes/1/drain", ""), "OK");
        for (const GroupId group : here.state().branches_in(here.id())) {
            co_await here.until([&] { return here.node.host.find(group) == nullptr; });
        }
        const auto counted =
            co_await here.node.coordinator.count_keys({.keyspace = here.id(), .budget = budget()});
        EXPECT_EQ(counted ? "" : counted.error().detail, "");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
