// Lists of keys on a planet, as a client in Tokyo sees them. The home is in Virginia.

#include <gtest/gtest.h>

#include "admin/keyspaces/new_keyspace.h"
#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

using wire::RespValue;

constexpr Duration kListsBegin = 8s;
constexpr Duration kListTimeout = 30s;
constexpr Duration kWayToTokyo = 75ms;
constexpr Duration kLocal = 20ms;

struct Lister {
    World& world;
    RespClient client{world};
    Duration took{};

    Task<RespValue> ask(std::vector<std::string> words) {
        const MonoTime began = world.mono_now();
        const auto reply = co_await client.ask(std::move(words), kListTimeout);
        took = world.mono_now() - began;
        EXPECT_TRUE(reply.has_value()) << reply.error().detail;
        co_return reply.value_or(RespValue());
    }

    Task<void> fill(const std::string& stem, int keys) {
        std::vector<std::string> words = {"MSET"};
        for (int n = 0; n < keys; ++n) {
            words.insert(words.end(), {stem + std::to_string(n), "v"});
        }
        co_await ask(std::move(words));
    }
};

// The keyspace has 64 partitions and no other clients.
Task<void> make_shop(node::Running& running) {
    const directory::State& state = running.directory.state();
    admin::NewKeyspace wanted{.name = "shop", .partitions = 64, .replication = 1};
    for (const std::string_view name : three_continents()) {
        wanted.regions.push_back(state.region_named(name).value());
    }
    co_await ThreeNodes::submit(
        running, admin::planned(std::move(wanted), running.clock, state, running.probes).value(),
        kListTimeout);
    co_await running.world.sleep_for(8s);
}

void in_tokyo(const std::function<Task<void>(Lister&)>& story) {
    ThreeNodes planet(1, kListsBegin + 16s, three_continents(), true);
    planet.set_delay({1}, {3}, kWayToTokyo);
    planet.act(kListsBegin, 3, [&](node::Running& tokyo) -> Task<void> {
        co_await make_shop(tokyo);
        Lister lister{tokyo.world};
        EXPECT_TRUE((co_await lister.client.connect("node-3:6379", kListTimeout)).has_value());
        co_await lister.ask({"SELECT", "shop"});
        co_await story(lister);
    });
    planet.run();
}

Task<void> list_seven_keys(Lister& lister, std::string level, Duration bound) {
    SCOPED_TRACE(level);
    co_await lister.ask({"CONSISTENCY", level});
    EXPECT_EQ((co_await lister.ask({"KEYS", "*"})).items.size(), 7U);
    EXPECT_LT(lister.took, bound);
    const RespValue page = co_await lister.ask({"SCAN", "0"});
    EXPECT_EQ(page.items.at(0).text, "0");
    EXPECT_EQ(page.items.at(1).items.size(), 7U);
    EXPECT_LT(lister.took, bound);
    EXPECT_EQ((co_await lister.ask({"DBSIZE"})).integer, 7);
    EXPECT_LT(lister.took, bound);
    EXPECT_TRUE((co_await lister.ask({"RANDOMKEY"})).text.starts_with("key"));
    EXPECT_LT(lister.took, bound);
    EXPECT_EQ(lister.took > kLocal, level == "strong");
    const MonoTime began = lister.world.mono_now();
    const auto said = co_await ask_http(
        lister.world, 3, {.target = "/v1/keyspaces/shop/keys?level=" + level}, kListTimeout);
    EXPECT_TRUE(said.body.contains("key6") && said.body.contains(R"("next":null)"));
    EXPECT_LT(lister.world.mono_now() - began, bound);
}

Task<void> list_few_keys(Lister& lister) {
    co_await lister.ask({"CONSISTENCY", "session"});
    co_await lister.fill("key", 7);
    EXPECT_EQ((co_await lister.ask({"KEYS", "*"})).items.size(), 7U) << "its own writes";
    co_await lister.world.sleep_for(2s);
    co_await list_seven_keys(lister, "eventual", kLocal);
    co_await list_seven_keys(lister, "session", kLocal);
    co_await list_seven_keys(lister, "strong", 3 * kWayToTokyo);
    co_await lister.ask({"FLUSHDB"});
    EXPECT_LT(lister.took, 6 * kWayToTokyo);
    EXPECT_EQ((co_await lister.ask({"RANDOMKEY"})).text, "");
    EXPECT_LT(lister.took, 3 * kWayToTokyo);
    co_await lister.fill("{a}", 7);  // Too many for a late partition to read them in advance.
    const RespValue page = co_await lister.ask({"SCAN", "0"});
    EXPECT_EQ(page.items.at(0).text, "0");
    EXPECT_EQ(page.items.at(1).items.size(), 7U);
    co_await lister.ask({"FLUSHDB"});
}

// Each key comes once. One slot has more bytes than a partition's share of a page.
Task<void> list_many_keys(Lister& lister) {
    co_await lister.fill("key", 1500);
    co_await lister.fill("{tag}" + std::string(1000, 'x'), 100);
    co_await lister.world.sleep_for(2s);
    co_await lister.ask({"CONSISTENCY", "eventual"});
    for (const char* const cursor : {"7", "9223372036854775807"}) {
        const auto page = co_await lister.client.ask({"SCAN", cursor}, kListTimeout);
        EXPECT_EQ(page ? "" : page.error().detail, "ERR invalid cursor");
    }
    EXPECT_EQ(
        (co_await ask_http(lister.world, 3, {.target = "/v1/keyspaces/shop/keys?after=7"}, 5s))
            .status,
        400);
    EXPECT_EQ((co_await lister.ask({"KEYS", "*"})).items.size(), 1600U);
    for (const char* const count : {"10", "100", "5000"}) {
        std::multiset<std::string> seen;
        std::string cursor = "0";
        do {
            const RespValue page = co_await lister.ask({"SCAN", cursor, "COUNT", count});
            cursor = page.items.at(0).text;
            EXPECT_LT(std::stoull(cursor), std::uint64_t{1} << 46);
            for (const RespValue& key : page.items.at(1).items) {
                seen.insert(key.text);
            }
        } while (cursor != "0");
        EXPECT_EQ(seen.size(), 1600U) << count;
        EXPECT_EQ(std::set(seen.begin(), seen.end()).size(), 1600U) << count;
    }
}

TEST(KeyLists, TakeOneRoundTripAndNoneAtALocalLevel) {
    in_tokyo([](Lister& lister) -> Task<void> {
        co_await list_few_keys(lister);
        co_await list_many_keys(lister);
    });
}

}  // namespace
}  // namespace distkv::scenario::test
