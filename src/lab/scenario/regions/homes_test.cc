// Homes by prefix (decision 52), by tag, and by the sun (decision 53), story by story.
#include <gtest/gtest.h>

#include "admin/keyspaces/new_keyspace.h"
#include "model/slot.h"
#include "scenario/regions/globe_test.h"
#include "scenario/swarm_test.h"
#include "service/copies.h"

namespace distkv::scenario::test {
namespace {

constexpr const char* kChild = R"("name":"eu","parent":"default","prefix":"eu:","home":"eu-west")";

std::string home_of_key(const Globetrotter& here, const std::string& key) {
    return here.node.served.topology().home_of(kDefaultKeyspace, key);
}

TEST(Children, ClientsSeeOneKeyspace) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"shop")"), "OK");
        EXPECT_EQ(
            co_await here.create(
                R"("name":"eu","parent":"shop","prefix":"eu:","allow":["eu-west","us-east"])"),
            "OK");
        const auto at = [&here](std::uint64_t node, const std::string& lines) {
            return here.at(node, "SELECT shop,CONSISTENCY strong," + lines);
        };
        EXPECT_EQ(co_await at(2, "MSET eu:a 1 b 2"), "OK");
        EXPECT_EQ(co_await here.at(2, "SELECT eu,GET eu:a"), "1");
        EXPECT_EQ(co_await at(1, "WITH causal MGET eu:none none"), co_await at(1, "MGET x y"));
        EXPECT_SAYS(co_await at(1, "MGET b eu:a"), "2, 1");
        EXPECT_EQ(co_await at(2, "BEGIN,INCR eu:a,INCR eu:c,COMMIT,IDEMPOTENT once INCR eu:a"),
                  "3");
        EXPECT_EQ(co_await at(3, "DBSIZE"), "3");
        for (const char* crossing :
             {"MULTI,INCR eu:a,INCR b,EXEC", "RENAME b eu:b", "BEGIN,GET eu:a,GET b",
              "SELECT eu,SET b 1", "SAGA RUN s STEP 3 SET eu:a pinned",
              "SAGA RUN s STEP 2 GET b UNDO 3 SET eu:a pinned",
              "SAGA RUN s STEP 5 EVAL return(1) 0 eu:a pinned",
              "SELECT eu,SAGA RUN eu:s STEP 3 SET b 1"}) {
            EXPECT_SAYS(co_await at(2, crossing), "CROSSPREFIX") << crossing;
        }
        EXPECT_FALSE((co_await at(2, "SAGA LIST 0 COUNT 100")).contains("state"));
        EXPECT_SAYS(co_await at(2, "SAGA RUN eu:s STEP 2 GET eu:a"), "done");
        EXPECT_SAYS(co_await at(2, "SAGA RUN eu:t STEP 5 EVAL return(1) 0 eu:a b"), "done");
        EXPECT_SAYS(co_await at(3, "KEYS *"), "PINNED");
        EXPECT_SAYS(co_await at(3, "FLUSHDB"), "PINNED");
        const std::string page = co_await here.get("/v1/keyspaces/shop/keys?level=strong");
        EXPECT_SAYS(page, R"({"key":"b","type":"string","home":"us-east"})");
        EXPECT_SAYS(page, R"({"key":"eu:a","type":"string","home":"eu-west"})");
        EXPECT_SAYS(
            (co_await ask_http(here.node.world, 3, {.target = "/v1/keyspaces/shop/keys"}, 5s)).body,
            R"("left_out":["eu:"])");
        EXPECT_SAYS(co_await at(3, "SCAN 0 WITHHOMES"), "b, us-east");
        EXPECT_SAYS(co_await here.call("DELETE", "/v1/keyspaces/shop", ""), "drop that first");
        EXPECT_EQ(co_await at(1, "FLUSHDB,DBSIZE"), "0");
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/eu", ""), "OK");
        co_await here.node.world.sleep_for(1s);
        EXPECT_EQ(co_await at(3, "SET eu:a back,GET eu:a"), "back");
    });
    globe.play();
}

TEST(Children, AreNamedByTheFeedsAndViewsThatWouldLackThem) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        const auto index = [&here](const char* name, const char* match) {
            return here.call("POST", "/v1/views",
                             fmt::format(R"({{"name":"{}","from":"shop","match":"{}",)"
                                         R"("partitions":1}})",
                                         name, match));
        };
        EXPECT_EQ(co_await here.create(R"("name":"shop","journal":"1h")"), "OK");
        EXPECT_EQ(co_await index("all", "*"), "OK");
        EXPECT_EQ(co_await index("users", "user:*"), "OK");
        // This node is outside the pin, and must know of the child all the same.
        EXPECT_EQ(co_await here.create(R"("name":"eu","parent":"shop","prefix":"eu:",)"
                                       R"("journal":"1h","allow":["eu-west","us-east"])"),
                  "OK");
        EXPECT_EQ(co_await here.at(1, "SELECT shop,SET eu:a 1,SET user:a 2"), "OK");
        const char* const lacks = "would lack the keys of its child 'eu' (prefix 'eu:')";
        for (const std::string more : {"", " MATCH e*", " MATCH eu:a", " MATCH ?u:*"}) {
            EXPECT_SAYS(co_await here.at(3, "SELECT shop,FEED FROM now" + more), lacks) << more;
        }
        EXPECT_SAYS(co_await here.get("/v1/feeds/shop?from=snapshot"), lacks);
        EXPECT_SAYS(co_await index("late", "*"), lacks);
        EXPECT_SAYS(co_await here.at(3,
                                     "ACL SETUSER eve on >pw allkeyspaces ~user:* +@all,"
                                     "AUTH eve pw,SELECT shop,FEED FROM now"),
                    "would lack the keys of a child");
        EXPECT_SAYS(co_await here.at(3, "SELECT shop,FEED FROM snapshot MATCH user:*"), "user:a");
        EXPECT_SAYS(co_await here.get("/v1/feeds/shop?from=snapshot&match=user:*"), "user:a");
        EXPECT_SAYS(co_await here.at(2, "SELECT eu,FEED FROM snapshot"), "eu:a");
        co_await here.node.world.sleep_for(5s);
        const std::string stopped = co_await here.get("/v1/views/all");
        EXPECT_SAYS(stopped, "stopped");
        EXPECT_SAYS(stopped, lacks);
        EXPECT_SAYS(co_await here.get("/v1/views/users"), "following");
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/eu", ""), "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_SAYS(co_await here.get("/v1/views/all"), "following");
    });
    globe.play();
}

TEST(Children, AClientThatWaitsHearsOfANewChild) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("BLPOP eu:jobs 0.1"), co_await here.say("BLPOP jobs 0.1"));
        EXPECT_EQ(co_await here.create(kChild), "OK");
        world::Scope pushing(here.node.world.scheduler());
        const auto push = [&here]() -> Task<void> {
            co_await here.node.world.sleep_for(2s);
            co_await here.at(2, "RPUSH eu:jobs one");
        };
        pushing.spawn("push", push());
        EXPECT_SAYS(co_await here.say("BLPOP eu:jobs 8"), "one");
        EXPECT_LT(here.took, 3s);
        co_await pushing.join();
    });
    globe.play();
}

TEST(Children, AcknowledgeNoWriteBeforeTheyHaveStandbys) {
    Globe globe(1);
    globe.tell(2, [](Globetrotter& here) -> Task<void> {
        world::Scope creating(here.node.world.scheduler());
        const auto create = [&here]() -> Task<void> {
            EXPECT_EQ(co_await here.create(kChild), "OK");
        };
        creating.spawn("create", create());
        while (!here.state().keyspace_named("eu")) {
            co_await here.node.world.sleep_for(10ms);
        }
        while (co_await here.at(2, "SET eu:a 1") != "OK") {
            co_await here.node.world.sleep_for(10ms);
        }
        for (const auto home : here.state().branches_in(*here.state().keyspace_named("eu"))) {
            EXPECT_FALSE(here.state().find(home)->standbys.confirmed.empty());
        }
        co_await creating.join();
    });
    globe.play();
}

TEST(Children, ThePastOfAPrefixBeginsWhenItChangesItsKeyspace) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        const auto write = [&here]() -> Task<std::string> {
            EXPECT_EQ(co_await here.at(1, "MSET eu:a 1 b 2"), "OK");
            co_await here.node.world.sleep_for(1s);
            const std::string as_of = "ASOF " + to_string(here.node.served.now());
            co_await here.node.world.sleep_for(1s);
            EXPECT_EQ(co_await here.at(1, as_of + " GET eu:a"), "1");
            co_return as_of;
        };
        const std::string in_parent = co_await write();
        EXPECT_EQ(co_await here.at(1, "DEL eu:a"), "1");
        EXPECT_EQ(co_await here.create(kChild), "OK");
        EXPECT_SAYS(co_await here.at(2, in_parent + " GET eu:a"), "child was created");
        const std::string in_child = co_await write();
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/eu", ""), "OK");
        co_await here.node.world.sleep_for(1s);
        for (const char* read : {" GET eu:a", " MGET b eu:a", " SUNION c eu:a"}) {
            EXPECT_SAYS(co_await here.at(1, in_child + read), "child was dropped") << read;
        }
        EXPECT_EQ(co_await here.at(1, in_child + " GET b"), "2");
        co_await write();
    });
    globe.play();
}

// An import does this with a RENAME. The names of a fill's cursors have no prefix.
TEST(Children, AFillTakesAStepOverTwoPartitions) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(fmt::format(R"({},"access":"closed")", kChild)), "OK");
        const model::Context context{
            .keyspace = *here.state().keyspace_named("eu"),
            .budget = time::Budget::starting(here.node.world.mono_now(), 9s)};
        commands::Fill fill{.run = 1, .from = 0, .until = 2};
        fill.steps = {{1, {"SET", "eu:{a}", "1"}}, {2, {"RENAME", "eu:{a}", "eu:{b}"}}};
        EXPECT_TRUE(co_await service::fill(here.node.world, here.node.served, context, fill));
        EXPECT_EQ(co_await here.try_set("access", R"("readwrite")", "eu"), "OK");
        EXPECT_EQ(co_await here.say("WITH strong GET eu:{b}"), R"("1")");
    });
    globe.play();
}

// Returns what a script answers that writes a child's key through the parent.
std::string write_behind_the_gateway() {
    Globe globe(1);
    std::string said;
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(kChild), "OK");
        const model::Context context{
            .keyspace = kDefaultKeyspace,
            .budget = time::Budget::starting(here.node.world.mono_now(), 5s)};
        model::Request request{.context = context, .ops = {{"eu:1", model::Set{.value = "lost"}}}};
        const auto direct = co_await here.node.coordinator.execute(std::move(request));
        said = direct ? "OK" : direct.error().detail;
        for (const char* key : {"eu:{a}", "eu:b"}) {  // In the same partition, and in another.
            said += "; " + co_await here.say(
                               fmt::format("EVAL return(redis.call('set','{}',1)) 1 a", key));
        }
    });
    globe.play();
    return said;
}

TEST(Children, ThePartitionsOfTheParentRefuseThePrefix) {
    const std::string said = write_behind_the_gateway();
    EXPECT_FALSE(said.contains("OK")) << said;
    EXPECT_TRUE(said.starts_with("CROSSPREFIX")) << said;
}

// The key is written after the first search. Returns its value in the end.
std::string write_between_the_searches() {
    Globe globe(1);
    std::string value;
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("SET eu:1 kept"), "OK");
        EXPECT_SAYS(co_await here.create(kChild), "has keys that begin with it");
        auto create = *admin::planned({.name = "eu", .partitions = 1}, here.node.clock,
                                      here.state(), here.node.probes);
        create.policy.parent = kDefaultKeyspace;
        create.policy.prefix = "eu:";
        co_await ThreeNodes::submit(here.node, std::move(create));
        co_await here.node.world.sleep_for(10s);
        value = co_await here.at(2, "WITH strong GET eu:1");
    });
    globe.play();
    return value;
}

TEST(Children, APrefixThatHasKeysNeverOpens) {
    EXPECT_EQ(write_between_the_searches(), "kept");
}

#if DISTKV_MUTANTS
TEST(PlantedBugsLong, OfChildrenAreFound) {
    {
        const base::PlantedBug bug("partition_takes_ceded_keys");
        EXPECT_EQ(write_behind_the_gateway(), "OK; OK; OK");
    }
    const base::PlantedBug bug("child_opens_without_a_search");
    EXPECT_NE(write_between_the_searches(), "kept");
}
#endif

// The tags a and b are in different partitions.
TEST(Tags, ATransactionSpansRegionsAndACutStopsOnlyTheFarHome) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("failover", R"("manual")");
        co_await here.set("tags", R"("a/asia-pac")");
        EXPECT_EQ(home_of_key(here, "{a}x"), "asia-pac");
        EXPECT_EQ(home_of_key(here, "{b}x"), "us-east");
        EXPECT_SAYS(co_await here.at(2, "MULTI,INCR {a}x,INCR {b}x,EXEC"), "1, 1");
        EXPECT_SAYS(co_await here.try_set("acknowledge", R"("async")"),
                    "tags need mode=primary and standbys");
        EXPECT_SAYS(co_await here.try_set("regions", R"(["us-east","eu-west"])"),
                    "'tags' names asia-pac");
        globe.cut({3}, {1});
        globe.cut({3}, {2});
        co_await here.node.world.sleep_for(12s);
        EXPECT_EQ(co_await here.at(2, "INCR {b}x"), "2");
        EXPECT_NE(co_await here.at(2, "INCR {a}y"), "1");
        globe.mend({3}, {1});
        globe.mend({3}, {2});
        co_await here.node.world.sleep_for(10s);
        EXPECT_SAYS(co_await here.at(3, "MULTI,INCR {a}x,INCR {b}x,EXEC"), "2, 3");
    });
    globe.play();
}

TEST(Tags, AHomeKeepsItsLastStandbyAndComesBackAfterAFailover) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("tags", R"("a/asia-pac")");
        EXPECT_EQ(co_await here.say("SET {a} kept"), "OK");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(co_await here.say("SET {a} new GET"), R"("kept")");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(home_of_key(here, "{a}"), "asia-pac");
        // An operator empties the region: the tag follows, and the other homes stay.
        const GroupId home = *here.state().branch_of(kDefaultKeyspace, model::slot_of("a"));
        const directory::FailOver planned{.cause = directory::FailoverCause::kPlanned,
                                          .homes = {{home, here.state().find(home)->epoch}},
                                          .to = *here.state().region_named("eu-west")};
        co_await ThreeNodes::submit(here.node, planned);
        co_await here.settle();
        EXPECT_EQ(home_of_key(here, "{a}") + " " + home_of_key(here, "{b}"), "eu-west us-east");
        for (const char* region : {"eu-west", "asia-pac"}) {
            co_await here.try_set("tags", R"("a/us-east")");
            co_await here.settle();
            co_await ThreeNodes::pause(here.node, region);
        }
        co_await here.node.world.sleep_for(10s);
        EXPECT_NE(co_await here.say("SET {b} alone"), "OK");
    });
    globe.play();
    EXPECT_EQ(globe.unprotected, 0U);
}

TEST(KeyspaceSet, RepeatsAChangeThatCollides) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        const auto set = [&here](std::string name, std::string json) -> Task<void> {
            EXPECT_EQ(co_await here.try_set(name, json), "OK");
        };
        world::Scope both(here.node.world.scheduler());
        both.spawn("one", set("sun_patience", R"("7s")"));
        both.spawn("other", set("sun_dry_run", "true"));
        co_await both.join();
        EXPECT_EQ(here.state().find(kDefaultKeyspace)->sun.patience_ms, 7000U);
        EXPECT_TRUE(here.state().find(kDefaultKeyspace)->sun.is_dry_run);
    });
    globe.play();
}

TEST(Sun, TheScheduleMovesTheHomeWithAShortPause) {
    Globe globe(1);
    Duration began{};
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("sun_patience", R"("10s")");
        co_await here.set("sun_dry_run", "true");
        co_await here.set("sun", R"("00:00/eu-west")");
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(home_of_key(here, "a"), "us-east");
        EXPECT_EQ(co_await here.try_set("sun", R"("off")"), "OK");
        co_await here.set("sun_dry_run", "false");
        co_await here.set("sun", R"("00:00/eu-west")");
        EXPECT_EQ(home_of_key(here, "a"), "us-east");  // It has not been watched for long enough.
        began = globe.now();
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(home_of_key(here, "a"), "eu-west");
    });
    globe.play();
    // The pause is what the longest write took more than one does afterwards.
    for (std::uint64_t node = 1; node <= 3; ++node) {
        const Duration usual = globe.noticed(node, began + 12s, began + 15s).longest;
        const Duration round_trip = 2 * globe.planet().fabric().link({1}, {2}).delay;
        EXPECT_LE(globe.expect_writes(node, 10, began) * 1ms, usual + 1s + round_trip) << node;
    }
}

TEST(Sun, NeitherARegionThatFlapsNorOneThatAnOperatorHasLeftGetsTheHome) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("sun_patience", R"("15s")");
        EXPECT_EQ(co_await here.try_set("sun", R"("00:00/asia-pac")"), "OK");
        for (int i = 0; i < 3; ++i) {
            globe.at(0s, [](ThreeNodes& its) { isolate(its.planet(), {3}, 3, 7s); });
            co_await here.node.world.sleep_for(18s);
            EXPECT_EQ(home_of_key(here, "a"), "us-east");
        }
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(home_of_key(here, "a"), "asia-pac");
        co_await here.set("home", R"("eu-west")");
        co_await here.node.world.sleep_for(25s);
        EXPECT_EQ(home_of_key(here, "a"), "eu-west");
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/default"), R"("sun_paused":true)");
        EXPECT_EQ(co_await here.try_set("sun", R"("00:00/asia-pac")"), "OK");
        co_await here.node.world.sleep_for(25s);
        EXPECT_EQ(home_of_key(here, "a"), "asia-pac");
    });
    globe.play();
}

TEST(Sun, TheLeadersOfAGlobalKeyspaceFollowTheWrites) {
    Globe globe(1);
    globe.tell(3, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(
                      R"("name":"desk","mode":"global","sun":"load","sun_patience":"5s")"),
                  "OK");
        const KeyspaceId desk = *here.state().keyspace_named("desk");
        co_await here.say("SELECT desk");
        std::string many = "MSET";
        for (int i = 0; i < 100; ++i) {
            many += fmt::format(" k{} v", i);
        }
        for (const Duration until = globe.now() + 25s; globe.now() < until;) {
            EXPECT_EQ(co_await here.say(many), "OK");
        }
        for (const GroupId group : here.state().branches_in(desk)) {
            EXPECT_TRUE(here.node.host.find(group)->is_leader());
        }
    });
    globe.play();
}

TEST(Sun, FollowsFewWritesThatAreSpreadEvenly) {
    Globe globe(1);
    globe.tell(3, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(
                      R"("name":"desk","home":"us-east","sun":"load","sun_patience":"8s")"),
                  "OK");
        co_await here.say("SELECT desk");
        for (int i = 0; i < 60; ++i, co_await here.node.world.sleep_for(100ms)) {
            EXPECT_EQ(co_await here.say(fmt::format("SET k{} v", i)), "OK");
        }
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/desk"), R"("home":"asia-pac")");
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
