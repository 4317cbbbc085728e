// For tests of a node's HTTP answers: a cluster of one node, with a client beside it.
#pragma once

#include <gtest/gtest.h>

#include "memory_engine/memory_engine.h"
#include "node/assembly.h"
#include "node/joining/joining.h"
#include "sim/one_node.h"

namespace distkv::node::test {

inline constexpr const char* kHttp = "node-1:8009";
inline constexpr const char* kResp = "node-1:6379";

inline AssemblyOptions founder(const std::string& secret) {
    AssemblyOptions options;
    options.enrolment = {.incarnation = {.bytes = {1}},
                         .region = "here",
                         .info = {.endpoints = {.peer = "node-1:7400", .resp = {}, .http = kHttp},
                                  .software = "1",
                                  .feature_level = model::kFeatureLevelKnown},
                         .founds = directory::Bootstrap{.cluster = {7},
                                                        .name = "small",
                                                        .feature_level = model::kFeatureLevelKnown,
                                                        .partitions = 4}};
    options.admission = {.secrets = {.secret = secret}};
    options.meeting = {.cluster = {7}, .endpoints = {}};
    options.contacts = {{.node = {1}, .replica = {}, .endpoint = "node-1:7400"}};
    options.open_engine = [](World& world) {
        return []([[maybe_unused]] World& its) -> Task<Result<std::unique_ptr<storage::Engine>>> {
            co_return CO_TRY(co_await memory_engine::MemoryEngine::open(its, {}));
        }(world);
    };
    options.http.endpoint = kHttp;
    options.resp.endpoint = kResp;
    return options;
}

// Runs `talk` once the node is a member, and then stops the node.
inline void beside(AssemblyOptions node, std::function<Task<void>(World&)> talk,
                   Duration lasts = std::chrono::minutes(2)) {
    bool talked = false;
    sim::Planet planet(sim::one_calm_node(lasts), [&](World& world) -> Task<void> {
        world::Scope scope(world.scheduler());
        scope.spawn("node", [](World& its, AssemblyOptions options) -> Task<void> {
            static_cast<void>(co_await run(its, std::move(options), nullptr));
        }(world, node));
        co_await world.sleep_for(std::chrono::seconds(10));
        co_await talk(world);
        talked = true;
        co_await world.sleep_for(std::chrono::hours(1));
    });
    planet.run([&talked] { return talked; });
    EXPECT_TRUE(talked) << "it did not come to an end";
}

inline void beside_a_node(const std::string& secret, std::function<Task<void>(World&)> talk) {
    beside(founder(secret), std::move(talk));
}

}  // namespace distkv::node::test
