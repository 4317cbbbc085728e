// The rules of a driver whose attempt meets a rival, or clocks that differ.
#include "model/slot.h"
#include "scenario/nodes/talk_test.h"
#include "scenario/swarm_test.h"
#include "world/deadline.h"

namespace distkv::scenario::test {
namespace {

// An attempt without a driver. It is older than all others.
class Rival {
public:
    explicit Rival(Talk& talk) : node_(*talk.planet.running(1)) {}

    Task<partition::TxnReply> lock(Bytes key) {
        return ask(key, partition::Fetch{.age = {1}, .keys = {{key, {}}}});
    }
    Task<partition::TxnReply> unlock(Bytes key) { return ask(key, partition::Abort()); }

    // Moves the stamps of the key's partition ahead, and the time by which keys expire there.
    Task<void> move_time(Bytes key, Duration by) {
        const partition::Fetched fetched = (co_await lock(key)).fetched;
        co_await ask(key, partition::Prepare{.hold = fetched.hold,
                                             .expired_until = fetched.now.ahead_by(by)});
    }

private:
    Task<partition::TxnReply> ask(Bytes key, decltype(partition::TxnCall::step) step) {
        const partition::TxnCall call{
            .keyspace = node_.directory.state().keyspace_named("default").value(),
            .slot = model::slot_of(key),
            .attempt = {7, 7, 1},
            .step = std::move(step)};
        const auto budget = time::Budget::starting(node_.world.mono_now(), 1s);
        co_return (co_await node_.coordinator.ask_partition(call, budget)).value();
    }

    node::Running& node_;
};

// Runs a script that reads b and then c. While it waits for c, it loses b, which is set to "new".
Task<std::string> run_and_lose_a_lock(Talk& talk, std::string script) {
    Rival rival(talk);
    co_await rival.lock("c");
    const auto interfere = [&]() -> Task<void> {
        co_await talk.world.sleep_for(200ms);
        co_await rival.lock("b");
        co_await rival.unlock("b");
        co_await talk.say(1, "SET b new");
        co_await rival.unlock("c");
    };
    world::Scope beside(talk.world.scheduler());
    beside.spawn("rival", interfere());
    co_return co_await talk.script(0, std::move(script), "a");
}

TEST(Attempts, AnErrorIsConfirmedToo) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await run_and_lose_a_lock(
                      talk, "return redis.call('MGET', 'b', 'c')[1] or error('b is missing')"),
                  "\"new\"");
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::conflicts), 1U);
    });
}

TEST(Attempts, ARefusalIsConfirmedToo) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await run_and_lose_a_lock(talk,
                                               "return redis.call('MGET', 'b', 'c')[1] or "
                                               "redis.call('SETRANGE', 'c', 9000000, 'x')"),
                  "\"new\"");
    });
}

// Each key names the next one, so the first attempt needs a round for each.
TEST(Attempts, ANewOneFetchesAtOnceWhatTheLastOneKnew) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "MSET d {d}1 {d}1 {d}2 {d}2 {d}3 {d}3 {d}4 {d}4 c");
        EXPECT_EQ(co_await run_and_lose_a_lock(talk,
                                               "local b, key = redis.call('GET', 'b'), 'd' "
                                               "while key do key = redis.call('GET', key) end "
                                               "return b"),
                  "\"new\"");
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::fetches), 7U + 2U);
    });
}

// A request holds up the line of key a, so both buyers are in the next batch.
TEST(Attempts, AWatchSeesTheEarlierMembersOfItsBatch) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(1, "WATCH a");
        co_await talk.say(2, "WATCH a");
        Rival rival(talk);
        co_await rival.lock("c");
        const auto say = [&](std::size_t client, std::string lines) -> Task<void> {
            co_await talk.say(client, std::move(lines));
        };
        world::Scope clients(talk.world.scheduler());
        clients.spawn("first", say(0, "MULTI, GET a, INCR c, EXEC"));
        co_await talk.world.sleep_for(100ms);
        clients.spawn("buyer", say(1, "MULTI, INCR a, INCR b, EXEC"));
        clients.spawn("buyer", say(2, "MULTI, INCR a, INCR b, EXEC"));
        co_await talk.world.sleep_for(100ms);
        co_await rival.unlock("c");
        co_await clients.join();
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::attempts), 2U);
        EXPECT_EQ(co_await talk.say(0, "GET b"), "\"1\"");
    });
}

// All have the same primary, and the first four wait for a rival.
TEST(Attempts, LargeOnesTakeTurnsAndSmallOnesPass) {
    talk([](Talk& talk) -> Task<void> {
        Rival rival(talk);
        co_await rival.lock("c");
        int answered = 0;
        const auto unite = [&](std::size_t client, std::string key,
                               std::size_t times) -> Task<void> {
            TxnWords words{"SUNION", fmt::format("{{a}}{}", client)};
            words.insert(words.end(), times, key);
            answered +=
                co_await Talk(talk.planet, talk.world).ask(0, std::move(words)) == "[]" ? 1 : 0;
        };
        world::Scope clients(talk.world.scheduler());
        for (std::size_t client = 3; client < 7; ++client) {
            clients.spawn("first", unite(client, "c", 1000));
        }
        co_await talk.world.sleep_for(100ms);
        clients.spawn("large", unite(1, "b", 1000));
        clients.spawn("small", unite(2, "b", 1));
        co_await talk.world.sleep_for(200ms);
        EXPECT_EQ(answered, 1);
        co_await rival.unlock("c");
        co_await clients.join();
        EXPECT_EQ(answered, 6);
    });
}

TEST(Attempts, AnExpiredKeyStaysGoneWhicheverPartitionIsAhead) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SET b v EX 20, SET d v EX 20");
        Rival rival(talk);
        co_await rival.move_time("b", 30s);
        EXPECT_EQ(co_await talk.say(0, "MULTI, INCR a, GET b, EXEC"), "[1, (nil)]");
        co_await rival.move_time("c", 30s);
        EXPECT_EQ(co_await talk.say(1, "MULTI, GET c, GET d, EXEC"), "[(nil), (nil)]");
        EXPECT_EQ(co_await talk.say(2, "GET d"), "(nil)");
    });
}

// The reaper leaves no trace of the expiry. `a` has the same one, in a partition that is behind.
TEST(Attempts, TheirTimeIsPastAnExpiryThatWasReaped) {
    for (const char* const write :
         {"HSET b f v, EXPIRE b 20", "HSET b f v stays v, HEXPIRE b 20 FIELDS 1 f"}) {
        talk([write](Talk& talk) -> Task<void> {
            co_await talk.say(0, "SET a v EX 20");
            co_await talk.say(0, write);
            co_await Rival(talk).move_time("b", 30s);
            co_await talk.world.sleep_for(5s);
            EXPECT_EQ(co_await talk.say(0, "MULTI, EXISTS a, HEXISTS b f, EXEC"), "[0, 0]")
                << write;
        });
    }
}

TEST(Attempts, ACommitStampFarAheadIsRefused) {
    talk([](Talk& talk) -> Task<void> {
        co_await Rival(talk).move_time("b", 2min);
        EXPECT_SAYS(co_await talk.say(0, "MULTI, INCR a, INCR b, EXEC"), "has timestamps up to");
        EXPECT_EQ(co_await talk.say(0, "EXISTS a b"), "0");
    });
}

// A lone node believes a leap of its wall, which then returns.
TEST(Attempts, RunOnANodeWhoseStampsAreAheadOfItsWall) {
    ThreeNodes planet(1, 60s, first_regions(1));
    planet.act(5s, 1, [&planet](node::Running& node) -> Task<void> {
        for (const Duration leap : {1h, -1h}) {
            planet.planet().node({1}).clock().jump(leap);
            node.clock.read_clocks();
            node.clock.go_by_wall(time::Standing::kAlone);
            co_await node.world.sleep_for(2s);  // The ceiling follows.
            EXPECT_TRUE(co_await node.clock.stamp());
        }
        Talk talk(planet, node.world);
        EXPECT_EQ(co_await talk.say(0, "MULTI, INCR a, INCR b, EXEC"), "[1, 1]");
        EXPECT_EQ(co_await talk.say(0, "BEGIN, INCR c, INCR b"), "2");
        EXPECT_EQ(co_await talk.say(0, "COMMIT"), "OK");
        EXPECT_GT(node.clock.last().physical(), node.clock.stamping_wall() + 59min);
    });
    planet.play();
}

// The version of a is the commit stamp. A branch that has come that far may lack the intent on b.
TEST(Attempts, AReadersSessionGetsTheStampOfTheDecision) {
    talk([](Talk& talk) -> Task<void> {
        const std::string token = co_await talk.say(0, "MULTI, SET a 1, SET b 1, EXEC, SESSION");
        EXPECT_EQ(co_await talk.say(1, "GET a, SESSION"), token);
    });
}

// The decision of a strong write waits for a second region for longer than its driver does.
TEST(Attempts, ADecisionStandsAlthoughItsDriverTimesOut) {
    ThreeNodes planet(1, 60s, three_continents(), true);
    planet.act(20s, 1, [&](node::Running& node) -> Task<void> {
        const GroupId primary = *node.directory.state().branch_of({1}, model::slot_of("a"));
        while (node.store.find(primary)->now().transactions.decisions().empty()) {
            co_await node.world.sleep_for(1ms);
        }
        isolate(planet.planet(), {1}, kServers, 5s);
    });
    planet.act(20s, 1, [&](node::Running& node) -> Task<void> {
        Talk talk(planet, node.world);
        EXPECT_EQ(co_await talk.say(0, "CONSISTENCY WRITE strong, MULTI, INCR a, INCR b, EXEC"),
                  "[1, 1]");
        EXPECT_EQ(node.driver.counts().commits, 0U) << "the driver has not timed out";
        EXPECT_EQ(co_await talk.say(0, "MGET a b"), R"(["1", "1"])");
    });
    planet.play();
}

TEST(Attempts, ALeaderWithoutItsLeaseCallsNoAttemptAborted) {
    ThreeNodes planet(1, 60s);
    planet.act(12s, 1, [&](node::Running& node) -> Task<void> {
        const directory::State& state = node.directory.state();
        partition::TxnCall call{.keyspace = {1},
                                .policy_version = state.find(KeyspaceId{1})->policy_version,
                                .attempt = {9, 9, 9},
                                .step = partition::Inquire()};
        while (!node.host.is_current(*state.branch_of({1}, call.slot))) {
            ++call.slot.value;
        }
        const GroupId group = *state.branch_of({1}, call.slot);
        EXPECT_TRUE(co_await node.partitions.participant.serve(group, call));
        isolate(planet.planet(), {1}, kServers, 1h);
        while (node.world.mono_now() < node.host.find(group)->core.lease_until()) {
            co_await node.world.sleep_for(1ms);
        }
        EXPECT_TRUE(node.partitions.replicas.lead_now(group));
        EXPECT_FALSE(co_await world::with_deadline(node.world.scheduler(),
                                                   node.world.mono_now() + 5s,
                                                   node.partitions.participant.serve(group, call)));
    });
    planet.play();
}

}  // namespace
}  // namespace distkv::scenario::test
