// Bounds by versions, the age of a client's cache, and hot partitions, on whole nodes.
#include <gtest/gtest-spi.h>

#include "scenario/regions/visitor_test.h"
#include "scenario/swarm_test.h"
#include "workloads/support/own_replica.h"

namespace distkv::scenario::test {
namespace {

// Without a standby, nothing else holds writes or reads back.
Task<void> allow_three_versions(Visitor& visitor) {
    const KeyspaceId id{1};
    auto command = directory::set_policy(id, *visitor.node.directory.state().find(id),
                                         &directory::Policy::versions_behind, std::uint64_t{3});
    command.policy.protection.acknowledge = directory::Acknowledge::kAsync;
    co_await ThreeNodes::submit(visitor.node, command);
    co_await visitor.node.world.sleep_for(5s);
}

// Node 1 is the home, 2 the standby, and 3 is in Tokyo.
void visit_three_continents(const Visits& story) {
    ThreeNodes planet(1, 120s, three_continents(), true);
    planet.keep_defaults();
    visit_from(planet, kServers, 1, story);
}

// ---- By versions

// Asks the replica on that node, without the delay of a network.
std::optional<std::int64_t> within_versions(Visitor& visitor, std::uint64_t node,
                                            std::uint64_t versions) {
    return workloads::count_at_own_replica(
        *visitor.planet.running(node),
        {.keyspace = {1}, .level = model::Level::kBounded, .versions_max = versions}, "k");
}

TEST(Versions, TheHomeWaitsForABranchThatItHasPromisedButNotForLong) {
    visit_three_continents([](Visitor& visitor) -> Task<void> {
        EXPECT_SAYS(co_await visitor.last(3, "WITH bounded 3 versions ONLAG fail GET k"),
                    "versions_behind");
        co_await allow_three_versions(visitor);
        EXPECT_SAYS(co_await visitor.last(3, "WITH bounded 2 versions CERTIFICATE GET k"),
                    "us-east");
        EXPECT_SAYS(co_await visitor.last(3, "WITH bounded 3 versions CERTIFICATE GET k"),
                    "asia-pac");
        std::int64_t most = 0;
        for (int i = 0; i < 20; ++i) {
            const std::int64_t value = std::stoll(co_await visitor.last(1, "INCR k"));
            most = std::max(most, value - within_versions(visitor, 3, 3).value_or(-100));
        }
        EXPECT_EQ(most, 3);

        isolate(visitor.planet.planet(), {3}, kServers, 1h);
        const MonoTime began = visitor.node.world.mono_now();
        for (int i = 0; i < 20; ++i) {
            const std::int64_t value = std::stoll(co_await visitor.last(1, "INCR k"));
            EXPECT_GE(within_versions(visitor, 3, 3).value_or(value), value - 3);
        }
        EXPECT_LT(visitor.node.world.mono_now() - began, 2s);
    });
}

TEST(Versions, NewsThroughARelayPromiseNothing) {
    visit_three_continents([](Visitor& visitor) -> Task<void> {
        co_await allow_three_versions(visitor);
        visitor.planet.set_delay({1}, {3}, 1500ms);
        co_await visitor.node.world.sleep_for(8s);
        EXPECT_TRUE(visitor.planet.running(3)->coordinator.get_now(
            {.keyspace = {1}, .level = model::Level::kBounded, .age_max_ms = 1000},
            model::slot_of("k"), "k"));
        EXPECT_FALSE(within_versions(visitor, 3, 3));
    });
}

TEST(Versions, OnlyTheLeaderOfABranchAnswersAndOnlyWithItsLease) {
    on_nine_nodes(1, [](Visitor& visitor) -> Task<void> {
        co_await allow_three_versions(visitor);
        co_await visitor.last(1, "INCR k");
        std::vector<std::uint64_t> answering;
        for (std::uint64_t node = kInTokyo; node <= 9; ++node) {
            EXPECT_EQ(
                co_await visitor.last(node, "GET k, WITH bounded 3 versions ONLAG fail GET k"),
                "1");
            if (within_versions(visitor, node, 3)) {
                answering.push_back(node);
            }
        }
        EXPECT_EQ(answering.size(), 1U);
        const std::uint64_t leader = answering.at(0);
        for (std::uint64_t node = kInTokyo; node <= 9; ++node) {
            if (node != leader) {
                visitor.planet.cut({leader}, {node});
            }
        }
        node::Running& there = *visitor.planet.running(leader);
        const directory::State& state = there.directory.state();
        const GroupId branch =
            *state.branch_of({1}, model::slot_of("k"), *state.region_named("asia-pac"));
        while (there.host.lease_index(branch)) {
            co_await visitor.node.world.sleep_for(1ms);
        }
        EXPECT_TRUE(there.partitions.replicas.lead_now(branch));
        EXPECT_FALSE(within_versions(visitor, leader, 3));
    });
}

// ---- CLIENT FRESH

// A client beside the visitor that has cached one key.
class NearCache {
public:
    explicit NearCache(Visitor& visitor) : world_(visitor.node.world), client_(world_) {}

    Task<void> fill(std::string key) {
        EXPECT_TRUE(co_await client_.connect(fmt::format("node-{}:6379", world_.node()), 1s));
        co_await client_.ask_all(
            {split("HELLO 3"), split("CLIENT TRACKING ON"), split("CLIENT FRESH")}, 5s);
        co_await world_.sleep_for(1s);
        EXPECT_TRUE(co_await client_.ask({"GET", std::move(key)}, 5s));
        client_.on_push = [this](const wire::RespValue&) { is_valid_ = false; };
    }
    // Call this when a write of the key is acknowledged. Returns how long its invalidation took.
    Task<Duration> expect_honest() {
        const MonoTime written = world_.mono_now();
        Duration took{};
        for (;; co_await world_.sleep_for(1ms)) {
            const MonoTime asked = world_.mono_now();
            took = is_valid_ ? asked - written : took;
            const auto age = co_await client_.ask(split("CLIENT FRESH"), 5s);
            if (age.value().kind == wire::RespValue::Kind::kInteger &&
                asked - (age->integer * 1ms) > written) {
                EXPECT_FALSE(is_valid_);
                co_return took;
            }
        }
    }

private:
    World& world_;
    RespClient client_;
    bool is_valid_ = true;
};

void finish_an_intent_late() {
    ThreeNodes planet(1, 60s);
    visit_from(planet, kServers, 2, [](Visitor& visitor) -> Task<void> {
        const std::string key = visitor.key_led_by(1);
        const std::string primary = visitor.key_led_by(3);
        NearCache cache(visitor);
        co_await cache.fill(key);
        visitor.planet.planet().fabric().set_link({3}, {1}, {.delay = 280ms});
        EXPECT_EQ(
            co_await visitor.last(3, fmt::format("MULTI, INCR {}, INCR {}, EXEC", primary, key)),
            "[1, 1]");
        co_await cache.expect_honest();
    });
}

TEST(ClientFresh, CountsFromBeforeAnOpenIntent) {
    finish_an_intent_late();
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, ACacheThatMissesATransactionIsNoticed) {
    const base::PlantedBug bug("listener_ignores_intents");
    EXPECT_NONFATAL_FAILURE(finish_an_intent_late(), "is_valid_");
}
#endif

TEST(ClientFresh, InvalidationsDoNotWaitForTheStandby) {
    visit_three_continents([](Visitor& visitor) -> Task<void> {
        NearCache cache(visitor);
        co_await cache.fill("k");
        visitor.planet.planet().fabric().set_link({1}, {2}, {.delay = 800ms});
        EXPECT_EQ(co_await visitor.last(1, "WITH WRITE quorum INCR k"), "1");
        EXPECT_LT(co_await cache.expect_honest(), 50ms);
    });
}

TEST(ClientFresh, OnlyTheLastPageHasAnAge) {
    visit_three_continents([](Visitor& visitor) -> Task<void> {
        model::EventQuery query{.keyspace = {1}, .slot = model::slot_of("k")};
        query.after = (co_await visitor.node.coordinator.listen(query)).value().until;
        for (int i = 0; i < 6; ++i) {
            co_await visitor.last(1, "INCR {k}" + std::string(60'000, 'x'));
        }
        for (const bool is_last : {false, true}) {
            const model::EventPage page = (co_await visitor.node.coordinator.listen(query)).value();
            EXPECT_EQ(page.coverage.has_value(), is_last);
            query.after = page.until;
        }
    });
}

TEST(ClientFresh, ATrackedBoundedReadStaysInItsRegion) {
    visit_three_continents([](Visitor& visitor) -> Task<void> {
        EXPECT_SAYS(co_await visitor.last(3, "CLIENT FRESH"), "CLIENT TRACKING ON");
        const std::string said = co_await visitor.last(
            3, "CLIENT TRACKING ON, WITH bounded 1s CERTIFICATE GETWITHTTL k");
        EXPECT_SAYS(said, "[[(nil), -2], [level, bounded");
        EXPECT_SAYS(co_await visitor.last(1, "SADD a x, WITH CERTIFICATE RENAME a b"),
                    "regions, [eu-west, us-east]");
    });
}

// ---- Hot partitions

TEST(HotPartitions, ANodeWithoutAReplicaSpreadsTheirReads) {
    ThreeNodes planet(1, 120s, regions_of(3), true);
    planet.keep_defaults();
    visit_from(planet, 9, 4, [](Visitor& visitor) -> Task<void> {
        co_await visitor.last(1, "SET k v");
        std::map<std::uint64_t, int> answers;
        const auto read = [&]() -> Task<void> {
            for (int i = 0; i < 30; ++i) {
                model::Certificate certificate;
                EXPECT_TRUE(co_await visitor.node.coordinator.execute(
                    {.context = {.keyspace = {1},
                                 .level = model::Level::kSession,
                                 .client = {.region = *visitor.node.directory.state().region_named(
                                                "us-east")},
                                 .budget =
                                     time::Budget::starting(visitor.node.world.mono_now(), 5s),
                                 .certificate = &certificate},
                     .ops = {{"k", model::Get{}}}}));
                ++answers[certificate.node.value];
            }
        };
        co_await read();
        EXPECT_EQ(answers.size(), 1U);
        world::Scope readers(visitor.node.world.scheduler());
        for (int i = 0; i < 200; ++i) {
            readers.spawn("reader", read());
        }
        co_await readers.join();
        for (const std::uint64_t node : {1, 2, 3}) {
            EXPECT_GT(answers[node], 1200) << node;
        }
    });
}

}  // namespace
}  // namespace distkv::scenario::test
