// What the tests of splits share.
#pragma once

#include <gtest/gtest.h>

#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {

// The operator of `shop`.
struct Grower : Globetrotter {
    Task<void> open(std::string members = "", std::string partitions = "1") {
        EXPECT_EQ(co_await call("POST", "/v1/keyspaces",
                                R"({"name":"shop","partitions":)" + partitions + members + "}"),
                  "OK");
        co_await settle();
    }
    [[nodiscard]] KeyspaceId id() const { return *state().keyspace_named("shop"); }
    [[nodiscard]] const directory::Keyspace& shop() const { return *state().find(id()); }
    [[nodiscard]] GroupId first_home() const { return state().branches_in(id()).front(); }
    [[nodiscard]] bool is_growing() const { return shop().partitions < shop().partitions_wanted; }

    Task<void> raise(std::uint64_t number) {
        EXPECT_EQ(co_await try_set("partitions", std::to_string(number), "shop"), "OK");
    }
    Task<void> until(std::function<bool()> holds) {
        while (!holds()) {
            co_await node.world.sleep_for(1ms);
        }
    }
    Task<void> grown() {
        return until([this] { return !is_growing(); });
    }
    Task<std::string> in_shop(std::uint64_t other, std::string lines) {
        return at(other, "SELECT shop," + lines);
    }
    Task<void> connect(RespClient& to, std::uint64_t other) const {
        EXPECT_TRUE(co_await to.connect(fmt::format("node-{}:6379", other), 1s));
        EXPECT_TRUE(co_await to.ask(workloads::split("SELECT shop"), 5s));
    }
};

inline void tell_grower(ThreeNodes& planet, const std::function<Task<void>(Grower&)>& story,
                        std::uint64_t node = 1) {
    planet.act(Globe::kBegins, node, [&story](node::Running& running) -> Task<void> {
        Grower here{{running}};
        co_await story(here);
    });
    planet.play();
}

}  // namespace distkv::scenario::test
