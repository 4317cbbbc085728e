// A split changes no answer (decision 75), story by story. The keyspace `shop` begins with one
// partition. After its first split the key b is in the lower half, and the key a in the upper one.
#include <gtest/gtest.h>

#include "crdt/merge.h"
#include "scenario/cluster/run.h"
#include "scenario/nodes/grower_test.h"
#include "scenario/swarm_test.h"
#include "storage/version_key.h"

namespace distkv::scenario::test {
namespace {

Task<void> fill_shop(Grower& here) {
    for (int i = 0; i < 40; ++i) {
        co_await here.in_shop(
            1, fmt::format("SET s{0} value{0},SET e{0} v EX 1000,HSET h{0} f v g w,"
                           "RPUSH l{0} x y z,ZADD z{0} 1 m,IDEMPOTENT i{0} INCR n{0}",
                           i));
    }
}

// Returns how many rows the replicas of `shop` on that reactor have of slots that are not theirs.
std::size_t rows_of_other_halves(node::Running& running, KeyspaceId id) {
    std::size_t found = 0;
    for (const auto& [group, machine] : running.store.machines()) {
        const partition::GroupState& state = machine->now().state;
        for (const model::SlotRange slots :
             {model::SlotRange{{0}, state.slots.from}, {state.slots.until, {model::kSlots}}}) {
            if (state.keyspace == id && slots.from < slots.until) {
                const storage::Range rows = storage::slots(state.space(), slots);
                found += running.store.engine().first(rows.from, rows.until).value().presence ==
                                 storage::Presence::kFound
                             ? 1
                             : 0;
            }
        }
    }
    return found;
}

TEST(Splits, KeepEveryKeyWithItsPastAndItsCounts) {
    ThreeNodes planet(1, 200s);
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"history":"1h")");
        co_await fill_shop(here);
        const model::Context shop{.keyspace = here.id()};
        const auto count = [&]() -> Task<model::KeyCount> {
            model::Context context = shop;
            context.budget = time::Budget::starting(here.node.world.mono_now(), 5s);
            co_return (co_await here.node.coordinator.count_keys(context)).value();
        };
        const std::string then = "ASOF " + to_string((co_await count()).at);
        EXPECT_EQ(co_await here.in_shop(2, "SET s7 VALUE7"), "OK");
        const model::KeyCount before = co_await count();
        co_await here.raise(8);
        EXPECT_TRUE(here.shop().is_atomic);
        EXPECT_SAYS(planet.verdict_at(1).text, "is splitting, because an operator has raised");
        co_await here.grown();
        const model::KeyCount after = co_await count();
        EXPECT_EQ(after.keys, 240U);
        EXPECT_EQ(after.usage, before.usage);
        for (int i = 0; i < 40; ++i) {
            EXPECT_EQ(co_await here.in_shop(3, fmt::format("{} GET s{}", then, i)),
                      fmt::format("value{}", i));
            EXPECT_EQ(co_await here.in_shop(3, fmt::format("IDEMPOTENT i{0} INCR n{0}", i)), "1");
            EXPECT_EQ(co_await here.in_shop(3, fmt::format("LINDEX l{} 2", i)), "z");
        }
        co_await here.settle();
        for (std::uint64_t node = 1; node <= kServers; ++node) {
            EXPECT_EQ(rows_of_other_halves(*planet.running(node), here.id()), 0U);
        }
        EXPECT_SAYS(co_await here.get("/metrics"),
                    R"(distkv_splits_total{keyspace="shop",cause="operator"} 7)");
    });
    planet.expect_all_write(100, Globe::kBegins);
}

// Asks for all keys over and over, so that some call has listed the partitions just before a split.
std::set<std::string> counts_while_splitting() {
    std::set<std::string> counts;
    Globe globe(1);
    tell_grower(globe, [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"level":"strong")");
        co_await fill_shop(here);
        const auto ask = [&](std::string line) -> Task<void> {
            RespClient client(here.node.world);
            co_await here.connect(client, 3);
            while (here.is_growing()) {
                const auto reply = co_await client.ask(workloads::split(line), 10s);
                counts.insert(!reply             ? reply.error().detail
                              : line == "DBSIZE" ? to_string(*reply)
                                                 : std::to_string(reply->items.size()));
            }
        };
        co_await here.raise(8);
        world::Scope asking(here.node.world.scheduler());
        asking.spawn("count", ask("DBSIZE"));
        asking.spawn("list", ask("KEYS *"));
        co_await asking.join();
    });
    return counts;
}

TEST(Splits, ChangeNoCountAndNoListOfKeys) {
    EXPECT_EQ(counts_while_splitting(), std::set<std::string>{"240"});
}

// Returns how many of the writes that were acknowledged meanwhile a waiting feed has not shown
// once.
std::size_t changes_missed_by_a_feed() {
    std::map<std::string, int> shown;
    Globe globe(1);
    tell_grower(globe, [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"journal":"1h")");
        const auto follow = [&]() -> Task<void> {
            RespClient client(here.node.world);
            co_await here.connect(client, 2);
            for (std::string cursor = "now";;) {
                const auto page = co_await client.ask(
                    workloads::split("FEED FROM " + cursor + " BLOCK 9000"), 20s);
                cursor = page.value().items.at(1).text;
                for (const wire::RespValue& change : page->items.at(5).items) {
                    --shown[change.items.at(5).text];
                }
            }
        };
        world::Scope following(here.node.world.scheduler());
        following.spawn("follow", follow());
        const auto write = [&](std::string key) -> Task<void> {
            co_await here.node.world.sleep_for(1s);
            EXPECT_EQ(co_await here.in_shop(1, "SET " + key + " v"), "OK");
            ++shown[key];
            co_await here.node.world.sleep_for(1s);
        };
        co_await write("{b}old");
        co_await write("{a}old");
        co_await here.raise(2);
        co_await here.grown();
        co_await write("{a}new");
        co_await write("{b}new");
        // A cursor from before the split reads both halves, and each has the journal of the whole.
        const std::string again = co_await here.in_shop(3, "FEED FROM -1m BLOCK 1000");
        EXPECT_EQ(again.find("{a}old"), again.rfind("{a}old")) << again;
        EXPECT_SAYS(again, "{a}old");
    });
    return shown.size() - std::ranges::count(std::views::values(shown), 0);
}

TEST(Splits, HideNoChangeFromAFeed) {
    EXPECT_EQ(changes_missed_by_a_feed(), 0U);
}

TEST(Splits, LoseAndRepeatNoMessageAndWakeABlockedClient) {
    Globe globe(1);
    tell_grower(globe, [&](Grower& here) -> Task<void> {
        co_await here.open();
        RespClient listener(here.node.world);
        co_await here.connect(listener, 3);
        std::map<std::string, std::string> heard;
        listener.on_push = [&heard](const wire::RespValue& push) {
            heard[push.items.at(2).text] += push.items.at(3).text + " ";
        };
        EXPECT_TRUE(co_await listener.ask(workloads::split("HELLO 3"), 5s));
        EXPECT_TRUE(co_await listener.ask(workloads::split("PSUBSCRIBE *"), 5s));
        const auto listen = [&]() -> Task<void> {
            while (listener.is_connected()) {
                co_await listener.listen(1h);
            }
        };
        std::string popped;
        const auto block = [&]() -> Task<void> {
            RespClient worker(here.node.world);
            co_await here.connect(worker, 2);
            popped = to_string((co_await worker.ask(workloads::split("BLPOP a 0"), 100s)).value());
        };
        world::Scope waiting(here.node.world.scheduler());
        waiting.spawn("listen", listen());
        waiting.spawn("block", block());
        co_await here.raise(8);
        std::map<std::string, std::string> sent;
        for (int i = 0, after = 0; after < 20; ++i, after += here.is_growing() ? 0 : 1) {
            const std::string channel(1, "abcdefgh"[i % 8]);
            co_await here.in_shop(1, fmt::format("PUBLISH {} {}", channel, i));
            sent[channel] += fmt::format("{} ", i);
        }
        co_await here.in_shop(1, "RPUSH a job");
        co_await here.node.world.sleep_for(2s);
        EXPECT_EQ(heard, sent);
        EXPECT_SAYS(popped, "job");
    });
}

// Tokyo's request runs before the split, but Tokyo hears the answer only of a retry after it.
Task<std::string> retried_after_a_split(Globe& globe, Grower& here, std::string line) {
    co_await here.open(R"(,"regions":["us-east"])");
    co_await here.in_shop(1, "MSET a 1 b 1");
    std::string reply;
    const auto ask = [&](node::Running& tokyo) -> Task<void> {
        RespClient near(tokyo.world);
        co_await here.connect(near, 3);
        globe.planet().fabric().cut(kVirginia, kTokyo);
        globe.planet().fabric().cut(kIreland, kTokyo);
        const auto said = co_await near.ask(workloads::split(line), 40s);
        reply = said ? to_string(*said) : said.error().detail;
    };
    globe.spawn(3, ask(*globe.running(3)));
    co_await here.node.world.sleep_for(6s);
    co_await here.raise(2);
    co_await here.grown();
    co_await here.in_shop(1, "INCRBY a 10");
    globe.mend(kVirginia, kTokyo);
    globe.mend(kIreland, kTokyo);
    co_await here.until([&reply] { return !reply.empty(); });
    co_return reply + "; " + co_await here.in_shop(1, "GET a");
}

TEST(Splits, RunNoRetriedWriteTwice) {
    for (const auto& [line, outcome] :
         {std::pair("FLUSHDB", "OK; 10"),
          {"EVAL redis.call('INCR','b')return(redis.call('INCR','a')) 2 b a", "2; 12"}}) {
        Globe globe(1);
        tell_grower(globe, [&](Grower& here) -> Task<void> {
            EXPECT_EQ(co_await retried_after_a_split(globe, here, line), outcome);
        });
    }
}

// Virginia dies as soon as the upper half has acknowledged its first write.
std::string first_write_of_a_half_after_a_failover() {
    std::string read;
    Globe globe(1);
    const auto story = [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"home":"us-east","level":"strong")");
        const auto write = [&](node::Running& virginia) -> Task<void> {
            Grower there{{virginia}};
            co_await there.raise(2);
            co_await there.grown();
            EXPECT_EQ(co_await there.in_shop(1, "SET a kept"), "OK");
            globe.at(0s, [](ThreeNodes& all) { all.planet().node(kVirginia).crash(); });
        };
        globe.spawn(1, write(*globe.running(1)));
        co_await here.until([&] { return globe.running(1) == nullptr; });
        co_await here.node.world.sleep_for(20s);
        read = co_await here.in_shop(2, "GET a");
    };
    tell_grower(globe, story, 2);
    return read;
}

TEST(Splits, LeaveBothHalvesProtected) {
    EXPECT_EQ(first_write_of_a_half_after_a_failover(), "kept");
}

// Tokyo is cut off once the twins exist, so only the twin beside the home answers. Returns whether
// a strong write was acknowledged then.
bool trusts_a_twin_in_its_own_region() {
    bool is_acknowledged = false;
    Globe globe(1);
    tell_grower(globe, [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"regions":["us-east","asia-pac"],"acknowledge":"async")");
        co_await here.raise(2);
        co_await here.until([&] { return !here.state().twins_of(here.first_home()).empty(); });
        globe.cut(kTokyo, kVirginia);
        globe.cut(kTokyo, kIreland);
        co_await here.node.world.sleep_for(4s);
        const model::Request write{
            .context = {.keyspace = here.id(),
                        .write_level = model::WriteLevel::kStrong,
                        .budget = time::Budget::starting(here.node.world.mono_now(), 3s)},
            .ops = {{"a", model::Increment{1}}}};
        is_acknowledged = (co_await here.node.coordinator.execute(write)).has_value();
        co_await here.until([&] { return here.state().twins_of(here.first_home()).empty(); });
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/shop"),
                    "held up: node 3 does not answer; the last try was given up, because the new "
                    "copy in a region did not answer");
        EXPECT_EQ(co_await here.in_shop(1, "INCR b"), "1");
        globe.mend(kTokyo, kVirginia);
        globe.mend(kTokyo, kIreland);
        co_await here.grown();
        EXPECT_FALSE((co_await here.get("/v1/keyspaces/shop")).contains("splitting"));
    });
    return is_acknowledged;
}

TEST(Splits, AreGivenUpWhileARegionIsAwayAndEndAfterItsReturn) {
    EXPECT_FALSE(trusts_a_twin_in_its_own_region());
}

// A replication batch that was begun before a split may have entries from after it. The branch
// would then vouch for keys of the upper half that it no longer hears of.
TEST(Splits, ReachNoBranchThatHasAllItsSlotsStill) {
    Globe globe(1);
    const auto story = [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"home":"us-east")");
        const GroupId branch = *here.state().branch_of(
            here.id(), {0}, here.state().find(here.node.world.node())->region);
        const partition::Record record = here.node.store.find(branch)->now();
        partition::GroupState half = record.state;
        half.slots.until = {model::kSlots / 2};
        partition::Followed next{
            .source = record.followed.source,
            .after = record.followed.index,
            .until = record.followed.index + 1,
            .entries = {encode(partition::Entry{.what = partition::Configure{half}})}};
        const auto taken = co_await here.node.partitions.follower.follow(
            branch, std::move(next), {.epoch = record.state.epoch});
        EXPECT_SAYS(taken ? "taken" : taken.error().detail, "the home has split");
    };
    tell_grower(globe, story, 2);
}

TEST(Splits, OfAGlobalKeyspaceSurviveAnyRegion) {
    Globe globe(1);
    const auto story = [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"mode":"global")");
        co_await here.in_shop(2, "MSET a 1 b 2");
        co_await here.raise(4);
        co_await here.grown();
        globe.planet().node(kVirginia).crash();
        co_await here.node.world.sleep_for(8s);
        EXPECT_SAYS(co_await here.in_shop(3, "INCR a,INCR b,MGET a b"), "2, 3");
    };
    tell_grower(globe, story, 2);
}

TEST(Splits, WaitRatherThanEvictALargeHashTag) {
    ThreeNodes planet(1, 200s);
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        co_await here.open(R"(,"maxmemory":100000,"maxmemory-policy":"allkeys-lru")");
        for (int i = 0; i < 8; ++i) {
            co_await here.in_shop(1, fmt::format("SETRANGE {{a}}{} 10000 x", i));
        }
        co_await here.raise(2);
        co_await here.until([&] { return here.shop().split_trouble != directory::SplitTrouble(); });
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/shop"), "above its share of maxmemory");
        EXPECT_EQ(co_await here.in_shop(1, "DBSIZE"), "8");
        EXPECT_EQ(co_await here.try_set("maxmemory", "200000", "shop"), "OK");
        co_await here.grown();
        co_await here.settle();
        EXPECT_EQ(co_await here.in_shop(1, "DBSIZE"), "8");
    });
}

TEST(Splits, TakeNoCountFromADamagedLeader) {
    ThreeNodes planet(1, 200s);
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        co_await here.open();
        co_await here.in_shop(1, "MSET a 1 b 2");
        const GroupId home = here.first_home();
        partition::Store& store = planet.running(here.node.probes.leader_of(home).value)->store;
        co_await here.raise(2);
        co_await here.until([&] { return store.find(home)->now().state.sealed; });
        const crdt::Cell cell{.dot = {{1}, {{1}, 1}}, .kind = crdt::Kind::kValue, .value = "rot"};
        storage::Batch batch;
        batch.put(
            storage::version_key({store.find(home)->now().state.space(), {0}, "rot"}, {}, cell.dot),
            crdt::encode_cell(cell));
        EXPECT_TRUE(store.engine().apply(batch));
        co_await here.grown();
        EXPECT_EQ(co_await here.in_shop(1, "DBSIZE"), "2");
    });
}

TEST(Splits, AreRefusedByName) {
    Globe globe(1);
    tell_grower(globe, [&](Grower& here) -> Task<void> {
        const auto refusal = [&here](const char* keyspace, const char* number) {
            return here.try_set("partitions", number, keyspace);
        };
        EXPECT_EQ(co_await here.create(R"("name":"cart","mode":"active")"), "OK");
        EXPECT_SAYS(co_await refusal("cart", "4"), "is or was active cannot split");
        EXPECT_EQ(co_await here.create(R"("name":"books","journal":"1h","audit":"on")"), "OK");
        EXPECT_SAYS(co_await refusal("books", "4"), "with audit=on cannot split");
        EXPECT_EQ(co_await here.try_set("audit", R"("off")", "books"), "OK");
        EXPECT_SAYS(co_await refusal("books", "4"), "has had audit=on cannot split");
        EXPECT_SAYS(co_await refusal("default", "4"), "power of two from 8 on");
        EXPECT_SAYS(co_await refusal("default", "12"), "power of two");
        EXPECT_SAYS(co_await refusal("default", "8192"), "splits stop when the cluster has");
        EXPECT_EQ(co_await refusal("default", "8"), "OK");
        EXPECT_EQ(co_await here.at(1, "SELECT 1,SET a 1"), "OK");
        EXPECT_SAYS(co_await refusal("db1", "2"), "is a Redis database, which has one");
        co_await here.open(R"(,"access":"readonly")");
        co_await here.raise(2);
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/shop"), "held up: it needs access=readwrite");
        EXPECT_SAYS(co_await here.try_set("tags", R"("a/asia-pac")", "shop"), "finish growing");
    });
}

#if DISTKV_MUTANTS
TEST(PlantedBugsLong, OfSplitsAreFound) {
    {
        const base::PlantedBug bug("coordinator_skips_the_upper_half");
        EXPECT_GT(counts_while_splitting().size(), 1U);
    }
    {
        const base::PlantedBug bug("feed_ignores_splits");
        EXPECT_GT(changes_missed_by_a_feed(), 0U);
    }
    {
        const base::PlantedBug bug("directory_splits_without_standbys");
        EXPECT_NE(first_write_of_a_half_after_a_failover(), "kept");
    }
    {
        const base::PlantedBug bug("replication_counts_twins");
        EXPECT_TRUE(trusts_a_twin_in_its_own_region());
    }
    const auto swarm = [](std::uint64_t seed) -> sim::RunReport {
        return run_cluster({.seed = seed, .transactions = true, .splits = true});
    };
    expect_caught("control_splits_too_early", "", 20, swarm);
    // A transaction stays prepared for longer if its steps wait for a standby in another region.
    expect_caught("control_splits_an_intent", "", 20, [](std::uint64_t seed) -> sim::RunReport {
        return run_cluster({.seed = seed,
                            .regions = three_continents(),
                            .branches = true,
                            .transactions = true,
                            .splits = true});
    });
}

TEST(GrowthBugs, AreCaughtBySwarms) {
    expect_caught("coordinator_sends_stages_at_once", "of its", 20,
                  [](std::uint64_t seed) -> sim::RunReport {
                      return run_cluster({.seed = seed, .applications = true});
                  });
    expect_caught("control_forgets_who_returns", "still counts as dead", 20,
                  [](std::uint64_t seed) -> sim::RunReport {
                      ClusterReport report =
                          run_cluster({.seed = seed, .nodes = 5, .is_mixed = true});
                      report.violations = report.unfinished;
                      return report;
                  });
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
