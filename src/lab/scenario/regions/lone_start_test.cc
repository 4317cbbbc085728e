// A node starts while it is cut off, and its clock may be wrong (decision 61). Node 1 in us-east is
// the home of `default`, and node 2 in eu-west its standby. `carts` is active.
#include <gtest/gtest.h>

#include "scenario/regions/visitor_test.h"

namespace distkv::scenario::test {
namespace {

// The operator stands beside node 3, and the node that starts alone is node 2.
struct LoneStart {
    Task<void> wait(Duration length) const { co_await visitor.node.world.sleep_for(length); }

    Task<std::string> call(std::string method, std::string target, std::string body = "") const {
        admin::HttpQuestion question{
            .method = method, .target = target, .body = body, .is_json = !body.empty()};
        const auto answer = co_await ask_http(visitor.node.world, 3, std::move(question), 30s);
        co_return fmt::format("{} {}", answer.status, answer.body);
    }
    Task<void> create(std::string members) const {
        EXPECT_SAYS(co_await call("POST", "/v1/keyspaces", R"({"partitions":2,)" + members + "}"),
                    "200 ");
        co_await wait(4s);
    }
    Task<void> set_regions(std::string keyspace, std::string names) const {
        EXPECT_SAYS(co_await call("PUT", "/v1/keyspaces/" + keyspace + "/regions?forced=true",
                                  R"({"regions":[)" + names + "]}"),
                    "200 ");
        co_await wait(8s);
    }

    // The client runs beside its node, so that no cut comes between them.
    Task<std::string> say(std::uint64_t node, std::string lines) const {
        std::string said;
        const auto there = [&]() -> Task<void> {
            const Visitor local{planet, *planet.running(node), 40s};
            said = co_await local.last(node, lines);
        };
        planet.spawn(node, there());
        while (said.empty()) {
            co_await wait(10ms);
        }
        co_return said;
    }

    void power(std::uint64_t node, bool on) const {
        planet.at(0s, [on, &its = planet.planet().node({node})](ThreeNodes&) {
            on ? its.start() : its.kill();
        });
    }
    Task<void> start_alone(Duration down_for, Duration wrong_by) {
        planet.cut(kIreland, kVirginia);
        planet.cut(kIreland, kTokyo);
        power(2, false);
        co_await wait(down_for);
        error = wrong_by;
        planet.planet().node(kIreland).clock().jump(error);
        power(2, true);
        co_await wait(7s);
    }
    Task<void> heal() const {
        planet.planet().node(kIreland).clock().jump(-error);
        planet.mend(kIreland, kVirginia);
        planet.mend(kIreland, kTokyo);
        co_await wait(10s);
    }
    // Leaves node 2 and one branch of `carts` ahead, if a time service vouches for its wall.
    Task<void> run_ahead(Duration by = 1h) {
        co_await start_alone(1s, by);
        EXPECT_EQ(co_await say(2, "SELECT carts,INCR n"), "1");
        co_await heal();
    }

    [[nodiscard]] bool has_stamps_ahead(std::uint64_t node) const {
        return std::ranges::any_of(planet.running(node)->store.machines(), [&](const auto& at) {
            return at.second->now().seen.newest().physical() > visitor.node.world.wall_now() + 5s;
        });
    }
    [[nodiscard]] std::string home_of(const char* keyspace) const {
        const GroupId home = state.branches_in(*state.keyspace_named(keyspace)).front();
        return state.cluster().regions.at(state.find(home)->region).name;
    }

    Visitor& visitor;
    ThreeNodes& planet = visitor.planet;
    const directory::State& state = visitor.node.directory.state();
    Duration error{};
};

Task<Result<time::Epsilon>> bound_from(time::ClockSource source, World& world) {
    co_return time::Epsilon{
        .bound = 1ms, .as_of = world.mono_now(), .limit = 250ms, .source = source};
}

// Each node's clock has a bound from that source, even while it is wrong. Node 4 is a spare.
void tell_lone_start(time::ClockSource source, const std::function<Task<void>(LoneStart&)>& story) {
    ThreeNodes planet(1, 600s, {"us-east", "eu-west", "asia-pac", "eu-west"}, true);
    planet.keep_defaults();
    planet.set_reactors({1, 2});
    planet.configure = [source](node::AssemblyOptions& options) {
        options.read_clock_bound = std::bind_front(bound_from, source);
    };
    planet.at(1ms, [](ThreeNodes& its) { its.planet().node({4}).kill(); });
    visit_from(planet, 4, 3, [&](Visitor& visitor) -> Task<void> {
        LoneStart here{visitor};
        co_await here.create(R"("name":"carts","mode":"active")");
        co_await story(here);
    });
}

TEST(StartsAloneLong, NoWriteBuildsOnAKeyThatMayHaveExpired) {
    tell_lone_start(time::ClockSource::kDeclared, [](LoneStart& here) -> Task<void> {
        co_await here.say(
            2, "SELECT carts,RPUSH q old,EXPIRE q 25,SET s v EX 25,SET t v EX 25,SET n 1 EX 600");
        EXPECT_EQ(co_await here.say(2, "SELECT carts,HSET h g 1,HSETEX h EX 25 FIELDS 1 f 1"), "1");
        co_await here.start_alone(40s, 0s);
        EXPECT_SAYS(co_await here.say(2, "SELECT carts,RPUSH q lost"), "may have expired");
        EXPECT_SAYS(co_await here.say(2, "SELECT carts,HSETEX h KEEPTTL FIELDS 1 f 2"),
                    "may have expired");
        EXPECT_SAYS(co_await here.say(2, "SELECT carts,EXPIRE s 600"), "may have expired");
        EXPECT_EQ(co_await here.say(2, "SELECT carts,SET t new EX 600,DEL q,RPUSH q new,INCR n"),
                  "2");
        EXPECT_EQ(co_await here.say(2, "SELECT carts,DEL h"), "1");
        co_await here.heal();
        EXPECT_EQ(co_await here.say(1, "SELECT carts,EXISTS s"), "0");
        EXPECT_EQ(co_await here.say(1, "SELECT carts,GET t"), "new");
        EXPECT_EQ(co_await here.say(1, "SELECT carts,LRANGE q 0 -1"), "[new]");
    });
}

TEST(StartsAlone, StampsAndExpiryGoOnFromTheLastCeiling) {
    tell_lone_start(time::ClockSource::kDeclared, [](LoneStart& here) -> Task<void> {
        EXPECT_EQ(co_await here.say(2, "SELECT carts,SET k kept EX 600"), "OK");
        co_await here.start_alone(1s, 1h);
        EXPECT_EQ(co_await here.say(2, "SELECT carts,INCR a,INCR b,GET k"), "kept");
        co_await here.heal();
        EXPECT_EQ(co_await here.say(1, "SELECT carts,EXISTS a b k"), "3");
        EXPECT_SAYS(here.planet.verdict_at(3).text, "Healthy");
        here.power(1, false);
        co_await here.wait(10s);
        EXPECT_EQ(co_await here.say(3, "SET k v"), "OK");
        EXPECT_EQ(here.home_of("default"), "eu-west");
        EXPECT_FALSE(here.has_stamps_ahead(2));
    });
}

TEST(StartsAlone, NewLifetimesCountFromTheWall) {
    tell_lone_start(time::ClockSource::kDeclared, [](LoneStart& here) -> Task<void> {
        co_await here.create(R"("name":"local","regions":["eu-west"])");
        co_await here.start_alone(20s, 0s);
        EXPECT_EQ(
            co_await here.say(
                2, "SELECT carts,SET a 1 EX 18,SET b 1,EXPIRE b 18,SET c 1,EXPIRE c 0,EXISTS c"),
            "0");
        EXPECT_EQ(co_await here.say(2,
                                    "SELECT local,HSET h f 1,HEXPIRE h 18 FIELDS 1 f,MULTI,SET a 1 "
                                    "EX 18,SET b 1 EX 18,EXEC,DBSIZE"),
                  "3");
        co_await here.heal();
        EXPECT_EQ(co_await here.say(1, "SELECT carts,EXISTS a b"), "2");
        EXPECT_EQ(co_await here.say(2, "SELECT local,EXISTS a b h"), "3");
        co_await here.wait(10s);
        EXPECT_EQ(co_await here.say(1, "SELECT carts,EXISTS a b"), "0");
        EXPECT_EQ(co_await here.say(2, "SELECT local,EXISTS a b h"), "0");
    });
}

// In a cluster of two, one node is the directory's only voter.
TEST(StartsAlone, TheOnlyVoterDoesNotTrustItsWallEither) {
    ThreeNodes planet(1, 20s, {"us-east", "eu-west"}, true);
    planet.keep_defaults();
    planet.at(12s, [](ThreeNodes& its) {
        its.cut(kVirginia, kIreland);
        sim::Node& node = its.planet().node(kVirginia);
        node.kill();
        node.clock().jump(1h);
        node.start();
    });
    planet.at(19s, [](ThreeNodes& its) {
        EXPECT_FALSE(its.running(1)->clock.asks());
        EXPECT_LT(its.running(1)->clock.last(), Hlc::at(its.running(2)->world.wall_now()));
    });
    planet.run();
}

TEST(RunsAheadLong, StatusSaysUntilWhenAndWaitingCuresIt) {
    tell_lone_start(time::ClockSource::kChrony, [](LoneStart& here) -> Task<void> {
        co_await here.run_ahead(80s);
        EXPECT_EQ(co_await here.say(1, "SELECT carts,EXISTS n"), "0");
        EXPECT_SAYS(here.planet.verdict_at(3).text, "timestamps over a minute ahead");
        const node::Running& node = here.visitor.node;
        const WallTime until = node.probes.stamps_ahead_on({2}).of_group.physical();
        EXPECT_LT(until, node.world.wall_now() + 2 * 80s);
        EXPECT_SAYS(here.planet.verdict_at(3).text,
                    ("ahead of the time, until " + time::to_string(until).substr(0, 16)).c_str());
        // Writes do not postpone that moment, and keys go on expiring.
        int count = 1;
        for (; node.world.wall_now() + 15s < until; co_await here.wait(5s)) {
            EXPECT_FALSE(here.planet.verdict_at(3).healthy);
            EXPECT_EQ(co_await here.say(2, "SELECT carts,INCR n,SET {n}lock 1 NX EX 2"), "OK");
            ++count;
        }
        co_await here.wait(until - node.world.wall_now());
        EXPECT_EQ(co_await here.say(2, "SELECT carts,INCR n"), std::to_string(++count));
        co_await here.wait(2s);
        EXPECT_EQ(co_await here.say(1, "SELECT carts,GET n"), std::to_string(count));
        EXPECT_SAYS(here.planet.verdict_at(3).text, "Healthy");
    });
}

TEST(RunsAhead, OnlyForceMakesItAHome) {
    tell_lone_start(time::ClockSource::kChrony, [](LoneStart& here) -> Task<void> {
        co_await here.create(
            R"("name":"pair","regions":["us-east","eu-west"],"acknowledge":"sync")");
        co_await here.run_ahead();
        EXPECT_SAYS(co_await here.call("GET", "/v1/keyspaces/default"),
                    R"("standbys":["asia-pac"])");
        EXPECT_SAYS(
            co_await here.call("POST", "/v1/keyspaces", R"({"name":"new","regions":["eu-west"]})"),
            "are ahead");
        const std::string leave = "/v1/regions/us-east/failover?keyspace=pair";
        EXPECT_SAYS(co_await here.call("POST", leave), "the timestamps of eu-west are ahead");
        co_await here.set_regions("default", R"("eu-west","us-east","asia-pac")");
        EXPECT_EQ(here.home_of("default"), "us-east");
        here.power(1, false);
        co_await here.wait(15s);
        EXPECT_EQ(co_await here.say(2, "SET k v"), "OK");
        EXPECT_EQ(here.home_of("default"), "asia-pac");
        EXPECT_FALSE(here.has_stamps_ahead(3));
        EXPECT_EQ(here.home_of("pair"), "us-east");
        EXPECT_SAYS(co_await here.call("POST", leave), "the timestamps of eu-west are ahead");
        EXPECT_SAYS(co_await here.call("POST", leave + "&forced=true"), "200 ");
        co_await here.wait(10s);
        EXPECT_EQ(here.home_of("pair"), "eu-west");
    });
}

TEST(RunsAhead, ItLeadsNoGlobalPartition) {
    tell_lone_start(time::ClockSource::kChrony, [](LoneStart& here) -> Task<void> {
        co_await here.create(
            R"("name":"all","mode":"global","regions":["eu-west","us-east","asia-pac"])");
        co_await here.run_ahead();
        here.power(1, false);  // Raft now elects the nearest voter, while clients wait there.
        EXPECT_EQ(co_await here.say(2, "SELECT all,WITH strong MGET a b,MSET a 1 b 2"), "OK");
        co_await here.wait(1s);
        EXPECT_FALSE(here.has_stamps_ahead(3));
    });
}

// Nodes 2 and 4 each have the only replica of one partition.
TEST(RunsAheadLong, ItDrivesNoTransactionWithOtherNodes) {
    tell_lone_start(time::ClockSource::kChrony, [](LoneStart& here) -> Task<void> {
        here.power(4, true);
        co_await here.wait(15s);
        co_await here.create(R"("name":"split","regions":["eu-west"],"replication":1)");
        co_await here.create(
            R"("name":"own","mode":"active","regions":["eu-west"],"replication":1)");
        here.planet.cut(kIreland, {4});
        co_await here.start_alone(1s, 1h);
        here.planet.mend(kIreland, {4});
        co_await here.heal();
        const MonoTime began = here.visitor.node.world.mono_now();
        for (const std::string keys : {"INCR a,INCR b", "INCR b,INCR a"}) {
            const std::string said = co_await here.say(3, "SELECT split,MULTI," + keys + ",EXEC");
            EXPECT_SAYS(said, "TRYAGAIN");
            EXPECT_SAYS(said, "stamps");
        }
        EXPECT_LT(here.visitor.node.world.mono_now() - began, 3s);
        EXPECT_FALSE(here.has_stamps_ahead(4));
    });
}

TEST(RunsAheadLong, TheCureThatStatusAdvisesWorks) {
    tell_lone_start(time::ClockSource::kChrony, [](LoneStart& here) -> Task<void> {
        co_await here.run_ahead();
        EXPECT_SAYS(here.planet.verdict_at(3).text, "distkv region drop eu-west --keyspace carts");
        co_await here.set_regions("carts", R"("us-east","asia-pac")");
        co_await here.wait(10s);
        EXPECT_SAYS(co_await here.call("POST", "/v1/orphans/resolve",
                                       R"({"keyspace":"carts","rule":"sum"})"),
                    "200 ");
        co_await here.set_regions("carts", R"("us-east","asia-pac","eu-west")");
        EXPECT_EQ(co_await here.say(2, "SELECT carts,INCR n"), "2");
        EXPECT_FALSE(here.has_stamps_ahead(2)) << "it gets no branch";
        EXPECT_SAYS(here.planet.verdict_at(3).text, "goes to node 2");
        here.power(4, true);
        co_await here.wait(15s);
        EXPECT_SAYS(co_await here.call("POST", "/v1/cluster/nodes/2/drain"), "200 ");
        co_await here.wait(20s);
        EXPECT_SAYS(co_await here.call("DELETE", "/v1/cluster/nodes/2"), "200 ");
        co_await here.wait(5s);
        EXPECT_EQ(co_await here.say(4, "SELECT carts,INCR n"), "3");
        co_await here.wait(1s);
        EXPECT_EQ(co_await here.say(1, "SELECT carts,GET n"), "3");
        EXPECT_SAYS(here.planet.verdict_at(3).text, "Healthy");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
