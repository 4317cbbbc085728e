// Tests when Redis databases are created on a cluster of three nodes, and who sees them.

#include <gtest/gtest.h>

#include "scenario/places.h"
#include "scenario/simulated_node.h"
#include "sim/planet.h"
#include "workloads/support/resp_client.h"

namespace distkv::scenario {
namespace {

using workloads::RespClient;

constexpr std::size_t kServers = 3;
constexpr Duration kTimeout = 40s;  // Longer than a node's budget for a request.

node::AssemblyOptions database_node(const World& world) {
    return simulated_node(
        world.node(), "here", 1,
        {.cluster = {7}, .name = "small", .partitions = 4, .replication_factor = 3});
}

// Three servers that know each other, as the client's test sees them.
struct Stage {
    World& world;
    std::array<node::Running*, kServers>& servers;

    [[nodiscard]] const directory::State& directory(std::size_t server) const {
        return servers.at(server)->directory.state();
    }
    // Returns a client of server `at` (0 to 2), in that database.
    [[nodiscard]] Task<RespClient> client(std::size_t at, std::string database) const {
        RespClient client(world);
        EXPECT_TRUE(co_await client.connect("node-" + std::to_string(at + 1) + ":6379", 1s));
        EXPECT_EQ(co_await say(client, {"SELECT", std::move(database)}), "OK");
        co_return client;
    }
    static Task<std::string> say(RespClient& client, std::vector<std::string> words) {
        const auto reply = co_await client.ask(std::move(words), kTimeout);
        co_return reply ? to_string(*reply) : reply.error().detail;
    }
};

bool is_complete(const std::array<node::Running*, kServers>& servers) {
    return std::ranges::all_of(servers, [](const node::Running* each) {
        if (each == nullptr || each->directory.state().contents().members.size() < kServers) {
            return false;
        }
        const directory::Contents& contents = each->directory.state().contents();
        return std::ranges::all_of(contents.branches, [&](const auto& partition) {
            return partition.second.replicas.size() == kServers &&
                   each->probes.leader_of(partition.first) != NodeId{};
        });
    });
}

// Nodes 1 to 3 are the servers. Node 4 runs the story.
void play(const std::function<Task<void>(Stage)>& story) {
    std::array<node::Running*, kServers> servers{};
    bool played = false;
    sim::Planet planet(
        {.seed = 1,
         .sites = sites_in({}, kServers + 1),
         .length = 10min,
         .weather = sim::Weather::calm(),
         .reactors_per_node = 1},
        [&](World& world) -> Task<void> {
            if (world.node().value <= kServers) {
                // Start one by one, so that the directory gives each node its simulated id.
                co_await world.sleep_for(3s * world.node().value);
                static_cast<void>(co_await node::run(
                    world, database_node(world), [&](node::Running& running) -> Task<void> {
                        servers.at(running.world.node().value - 1) = &running;
                        co_await running.world.sleep_for(1h);
                    }));
                co_return;
            }
            while (!is_complete(servers)) {
                co_await world.sleep_for(100ms);
            }
            co_await story({world, servers});
            played = true;
        });
    planet.run([&played] { return played; });
    EXPECT_TRUE(played) << "it did not come to an end";
}

TEST(Databases, SettingsAndLimitsAreTheSameOnEveryNode) {
    play([](Stage stage) -> Task<void> {
        RespClient one = co_await stage.client(1, "0");
        RespClient other = co_await stage.client(2, "0");
        const std::vector<std::string> set{"CONFIG",
                                           "SET",
                                           "maxmemory",
                                           "8000",
                                           "maxmemory-policy",
                                           "allkeys-lru",
                                           "notify-keyspace-events",
                                           "xE"};
        EXPECT_EQ(co_await Stage::say(one, set), "OK");
        EXPECT_EQ(stage.directory(1).contents().settings.texts.at("notify-keyspace-events"), "xE");
        for (int i = 1000; i < 1300; ++i) {
            EXPECT_EQ(co_await Stage::say(one, {"SET", std::to_string(i), std::string(96, 'v')}),
                      "OK");
        }
        EXPECT_EQ(co_await Stage::say(one, {"WAIT", "2", "0"}), "1");
        const int keys = std::stoi(co_await Stage::say(other, {"DBSIZE"}));
        EXPECT_GE(keys, 4 * 20);
        EXPECT_LE(keys, 4 * 21);
        const std::string info = co_await Stage::say(other, {"INFO"});
        EXPECT_TRUE(info.contains("used_memory:" + std::to_string(100 * keys) + "\r")) << info;
        EXPECT_TRUE(info.contains("evicted_keys:" + std::to_string(300 - keys) + "\r")) << info;
        EXPECT_TRUE(info.contains("maxmemory:8000\r")) << info;

        RespClient third = co_await stage.client(0, "5");
        EXPECT_EQ(co_await Stage::say(third, {"SET", "only", "1"}), "OK");
        EXPECT_EQ(co_await Stage::say(third, {"RANDOMKEY"}), "\"only\"");
        EXPECT_EQ(co_await Stage::say(other, {"FLUSHALL"}), "OK");
        EXPECT_EQ(co_await Stage::say(third, {"RANDOMKEY"}), "(nil)");
        EXPECT_EQ(co_await Stage::say(one, {"DBSIZE"}), "0");
    });
}

TEST(Databases, ReadsAndRemovalsGoOnBesideAWriteThatFindsNoRoom) {
    play([](Stage stage) -> Task<void> {
        for (std::size_t at = 0; at < kServers; ++at) {
            RespClient client = co_await stage.client(at, std::to_string(1 + at));
            EXPECT_EQ(co_await Stage::say(client, {"MSET", "a", "old", "b", "stays"}), "OK");
            EXPECT_EQ(co_await Stage::say(client, {"CONFIG", "SET", "maxmemory", "1"}), "OK");
            co_await stage.world.sleep_for(5s);
            const std::vector<std::vector<std::string>> pipeline{
                {"SET", "a", "new"}, {"GET", "a"}, {"DEL", "a"}, {"INCR", "a"}, {"GET", "a"}};
            std::string said;
            const auto replies = co_await client.ask_all(pipeline, kTimeout);
            for (const auto& reply : replies) {
                const std::string text = reply ? to_string(*reply) : reply.error().detail;
                said += (text.contains("OOM") ? "OOM" : text) + " ";
            }
            EXPECT_EQ(said, "OOM \"old\" 1 OOM (nil) ");
        }
    });
}

TEST(Databases, FirstWritesOnAllNodesMakeOneKeyspace) {
    play([](Stage stage) -> Task<void> {
        world::Scope all(stage.world.scheduler());
        const auto write = [&](std::size_t at) -> Task<void> {
            RespClient client = co_await stage.client(at, "1");
            for (int i = 0; i < 10; ++i) {
                EXPECT_FALSE((co_await Stage::say(client, {"INCR", "n"})).contains(' '));
            }
        };
        for (std::size_t at = 0; at < kServers; ++at) {
            all.spawn("client", write(at));
            all.spawn("client", write(at));
        }
        co_await all.join();
        for (std::size_t at = 0; at < kServers; ++at) {
            RespClient client = co_await stage.client(at, "1");
            EXPECT_EQ(co_await Stage::say(client, {"GET", "n"}), "\"60\"");
            EXPECT_EQ(co_await Stage::say(client, {"DBSIZE"}), "1");
        }
        const directory::State& directory = stage.directory(0);
        EXPECT_EQ(directory.contents().keyspaces.size(), 2U);
        const auto made = directory.keyspace_named("db1");
        EXPECT_TRUE(made.has_value());
        EXPECT_EQ(directory.branches_in(made.value_or(KeyspaceId())).size(), 1U);
        EXPECT_EQ(directory.find(*made)->replication_factor, 3U);
    });
}

// Another node's copy of the directory may be older than the write.
TEST(Databases, WhatWasAcknowledgedIsSeenOnAnyNode) {
    play([](Stage stage) -> Task<void> {
        for (std::uint64_t number = 1; number < 12; ++number) {
            const std::string database = std::to_string(number);
            RespClient writer = co_await stage.client(number % kServers, database);
            RespClient reader = co_await stage.client((number + 1) % kServers, database);
            EXPECT_EQ(co_await Stage::say(reader, {"GET", "a"}), "(nil)");
            EXPECT_EQ(co_await Stage::say(writer, {"SET", "a", "1"}), "OK");
            EXPECT_EQ(co_await Stage::say(reader, {"GET", "a"}), "\"1\"") << database;
        }
    });
}

TEST(Databases, WhatChangesNothingMakesNone) {
    play([](Stage stage) -> Task<void> {
        RespClient client = co_await stage.client(1, "7");
        const std::vector<std::pair<std::vector<std::string>, std::string>> dialogue = {
            {{"GET", "a"}, "(nil)"},
            {{"MGET", "a", "b"}, "[(nil), (nil)]"},
            {{"EXISTS", "a", "b"}, "0"},
            {{"DEL", "a", "b"}, "0"},
            {{"EXPIRE", "a", "10"}, "0"},
            {{"SET", "a", "1", "XX"}, "(nil)"},
            {{"INCR", "a", "b"}, "ERR wrong number of arguments for 'incr' command"},
            {{"DBSIZE"}, "0"},
            {{"SCAN", "0"}, "[\"0\", []]"},
            {{"KEYS", "*"}, "[]"},
            {{"FLUSHDB"}, "OK"},
            {{"WATCH", "a"}, "OK"},
            {{"MULTI"}, "OK"},
            {{"GETDEL", "a"}, "QUEUED"},
            {{"EXEC"}, "[(nil)]"},
        };
        for (const auto& [words, answer] : dialogue) {
            EXPECT_EQ(co_await Stage::say(client, words), answer) << words[0];
        }
        EXPECT_EQ(stage.directory(1).contents().keyspaces.size(), 1U);
        EXPECT_EQ(co_await Stage::say(client, {"MSETNX", "a", "1", "b", "2"}), "1");
        EXPECT_EQ(stage.directory(1).contents().keyspaces.size(), 2U);
        RespClient other = co_await stage.client(1, "0");
        EXPECT_EQ(co_await Stage::say(other, {"SET", "a", "zero"}), "OK");
        EXPECT_EQ(co_await Stage::say(client, {"FLUSHDB"}), "OK");
        EXPECT_EQ(co_await Stage::say(other, {"GET", "a"}), "\"zero\"");
    });
}

// This holds even if nothing was written before: in a new cluster, and in a database that is
// created meanwhile.
TEST(Databases, AWatchedKeyThatCameAndWentStopsATransaction) {
    play([](Stage stage) -> Task<void> {
        for (const std::string database : {"0", "1"}) {
            for (int round = 0; round < 2; ++round) {
                RespClient watcher = co_await stage.client(0, database);
                RespClient other = co_await stage.client(1, database);
                EXPECT_EQ(co_await Stage::say(watcher, {"WATCH", "a"}), "OK");
                EXPECT_EQ(co_await Stage::say(other, {"SET", "a", "1"}), "OK");
                EXPECT_EQ(co_await Stage::say(other, {"DEL", "a"}), "1");
                co_await stage.world.sleep_for(1min);
                for (const char* outcome : {"(nil)", "[OK, 1]"}) {
                    EXPECT_EQ(co_await Stage::say(watcher, {"MULTI"}), "OK");
                    EXPECT_EQ(co_await Stage::say(watcher, {"SET", "a", "mine"}), "QUEUED");
                    EXPECT_EQ(co_await Stage::say(watcher, {"DEL", "a"}), "QUEUED");
                    EXPECT_EQ(co_await Stage::say(watcher, {"EXEC"}), outcome) << database;
                }
            }
        }
    });
}

TEST(Databases, WithoutADirectoryNothingHappensAndTheClientMayTryAgain) {
    play([](Stage stage) -> Task<void> {
        RespClient client = co_await stage.client(0, "1");
        stage.servers[1]->world.ask_to_stop();
        stage.servers[2]->world.ask_to_stop();
        co_await stage.world.sleep_for(10s);
        const MonoTime began = stage.world.mono_now();
        const std::string refused = co_await Stage::say(client, {"SET", "a", "1"});
        EXPECT_GE(stage.world.mono_now() - began, 20s) << "somebody might have come to lead it";
        EXPECT_TRUE(refused.starts_with("TRYAGAIN nothing happened, try again later: ")) << refused;
        EXPECT_EQ(stage.directory(0).contents().keyspaces.size(), 1U);
    });
}

}  // namespace
}  // namespace distkv::scenario
