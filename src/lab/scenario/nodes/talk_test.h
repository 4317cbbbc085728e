// Clients that talk to three nodes. Keys a, b, c and d are in four partitions.
#pragma once

#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {

using TxnWords = std::vector<std::string>;

// Three clients, each at a node of its own.
class Talk {
public:
    Talk(ThreeNodes& its_planet, World& its_world)
        : planet(its_planet),
          world(its_world),
          clients_{RespClient(world), RespClient(world), RespClient(world)} {}

    // Returns the reply as text, or why there is none.
    Task<std::string> ask(std::size_t client, TxnWords words) {
        if (!clients_.at(client).is_connected()) {
            const std::string endpoint = fmt::format("node-{}:6379", client + 1);
            EXPECT_TRUE(co_await clients_.at(client).connect(endpoint, 1s));
        }
        const auto reply = co_await clients_.at(client).ask(std::move(words), 40s);
        co_return reply ? to_string(*reply) : reply.error().detail;
    }
    // Sends commands that are separated by commas, and returns the last reply.
    Task<std::string> say(std::size_t client, std::string lines) {
        std::string last;
        for (const auto line : std::views::split(lines, std::string_view(", "))) {
            TxnWords words;
            for (const auto word : std::views::split(line, ' ')) {
                words.emplace_back(word.begin(), word.end());
            }
            last = co_await ask(client, std::move(words));
        }
        co_return last;
    }
    Task<std::string> script(std::size_t client, std::string text, std::string key) {
        return ask(client, {"EVAL", std::move(text), "1", std::move(key)});
    }

    ThreeNodes& planet;
    World& world;

private:
    std::array<RespClient, kServers> clients_;
};

inline void talk(const std::function<Task<void>(Talk&)>& story) {
    ThreeNodes planet(1, 120s);
    planet.act(12s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        co_await story(talk);
    });
    planet.play();
}

#define EXPECT_SAYS(said, part)                                                                   \
    EXPECT_PRED2([](const std::string& all, const char* one) { return all.contains(one); }, said, \
                 part)

inline std::uint64_t sum_of(ThreeNodes& planet, std::uint64_t txn::Counts::* count) {
    std::uint64_t sum = 0;
    for (std::uint64_t node = 1; node <= kServers; ++node) {
        sum += planet.running(node)->driver.counts().*count;
    }
    return sum;
}

}  // namespace distkv::scenario::test
