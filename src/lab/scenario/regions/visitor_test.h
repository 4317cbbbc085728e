// A client that visits the nodes of a planet one after the other.
#pragma once

#include "model/slot.h"
#include "scenario/nodes/talk_test.h"
#include "workloads/support/application.h"

namespace distkv::scenario::test {

using workloads::split;

// Each visit is a new connection. Its commands are separated by commas, and sent as one pipeline.
struct Visitor {
    Task<std::vector<std::string>> all(std::uint64_t at, std::string lines) const {
        RespClient client(node.world);
        EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", at), 1s));
        std::vector<TxnWords> commands;
        for (const std::string& line : split(lines, ',')) {
            commands.push_back(split(line));
        }
        std::vector<std::string> said;
        const auto replies = co_await client.ask_all(std::move(commands), patience);
        for (const auto& reply : replies) {
            said.push_back(reply ? to_string(*reply) : "failed: " + reply.error().detail);
            std::erase(said.back(), '"');
        }
        co_return said;
    }
    Task<std::string> last(std::uint64_t at, std::string lines) const {
        co_return (co_await all(at, std::move(lines))).back();
    }

    [[nodiscard]] GroupId home_of(const std::string& key) const {
        return *node.directory.state().branch_of({1}, model::slot_of(key));
    }
    // Returns a new key whose home that node leads.
    std::string key_led_by(std::uint64_t leader) {
        for (;;) {
            std::string key = fmt::format("new{}", ++keys);
            CHECK(keys < 10'000);
            if (planet.running(leader)->host.is_current(home_of(key))) {
                return key;
            }
        }
    }

    ThreeNodes& planet;
    node::Running& node;
    Duration patience = 10s;
    std::uint64_t keys = 0;
};

using Visits = std::function<Task<void>(Visitor&)>;

inline void visit_from(ThreeNodes& planet, std::uint64_t servers, std::uint64_t beside,
                       const Visits& story) {
    for (std::uint64_t other = servers + 1; other <= 2 * servers; ++other) {  // Other clients.
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    planet.act(30s, beside, [&](node::Running& node) -> Task<void> {
        Visitor visitor{planet, node};
        co_await story(visitor);
    });
    planet.play();
}

// Nodes 1 to 3 are in Virginia, the home. 4 to 6 are in Ireland, the standby. 7 to 9 are in Tokyo.
inline constexpr std::uint64_t kInTokyo = 7;
inline void on_nine_nodes(std::uint64_t beside, const Visits& story) {
    ThreeNodes planet(1, 600s, regions_of(3), true);
    planet.keep_defaults();
    visit_from(planet, 9, beside, story);
}

}  // namespace distkv::scenario::test
