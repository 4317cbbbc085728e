#include "node/joining/joining.h"

#include "admin/http_call.h"
#include "node/running_node_test.h"

namespace distkv::node {
namespace {

using base::Errc;
using world::Task;
using world::World;
using namespace std::chrono_literals;

JoinAsk ask_of(std::uint8_t incarnation, std::string secret) {
    return {.secret = std::move(secret),
            .incarnation = {.bytes = {incarnation, 0xab}},
            .region = "here",
            .info = {.endpoints = {.peer = "node-2:7400", .resp = "node-2:6379", .http = "n:1"},
                     .rack = "r\"1",
                     .weight = 70,
                     .software = "1",
                     .feature_level = model::kFeatureLevelKnown}};
}

time::Budget budget(World& world) {
    return time::Budget::starting(world.mono_now(), 20s);
}

TEST(Joining, WhatIsSaidIsReadAsItWasMeant) {
    JoinAsk ask = ask_of(9, "secret\n");
    EXPECT_EQ(decode_join_ask(encode(ask)).value(), ask);
    ask.peers_speak_tls = true;
    EXPECT_EQ(decode_join_ask(encode(ask)).value(), ask);
    const Membership membership{
        .cluster = {~std::uint64_t{0}},  // Too large for a JSON number.
        .cluster_name = "shop",
        .node = {4},
        .region = "here",
        .seats = {{.node = {1}, .replica = {2}, .endpoint = "10.0.0.1:7400"}}};
    EXPECT_EQ(decode_membership(encode(membership)).value(), membership);
}

TEST(Joining, WhatIsMissingIsNamed) {
    const std::string whole = encode(ask_of(9, "s"));
    for (const std::string name : {"secret", "incarnation", "region", "rack", "weight", "software",
                                   "feature_level", "peer", "resp", "http", "cluster"}) {
        std::string without = whole;
        without.replace(without.find("\"" + name + "\":"), 2, "\"_");
        const auto ask = decode_join_ask(without);
        ASSERT_FALSE(ask.has_value()) << name;
        EXPECT_TRUE(ask.error().detail.starts_with(name + ": ")) << ask.error().detail;
    }
    EXPECT_FALSE(decode_join_ask("[]").has_value());
    std::string bad = whole;
    bad.replace(bad.find("09ab"), 2, "0x");
    EXPECT_EQ(decode_join_ask(bad).error().detail, "incarnation: must be 32 hexadecimal digits");
}

TEST(Joining, AnIncarnationIsToldTheSameHoweverOftenItAsks) {
    test::beside_a_node("open", [](World& world) -> Task<void> {
        const std::vector<std::string> endpoints{"node-1:1",
                                                 test::kHttp};  // Nothing listens at the first.
        const auto second =
            co_await ask_to_join(world, endpoints, ask_of(2, "open"), budget(world));
        const auto again = co_await ask_to_join(world, endpoints, ask_of(2, "open"), budget(world));
        const auto third = co_await ask_to_join(world, endpoints, ask_of(3, "open"), budget(world));
        EXPECT_EQ(second->node, base::NodeId{2});
        EXPECT_EQ(second->cluster, directory::ClusterId{7});
        EXPECT_EQ(second->seats.at(0).endpoint, "node-1:7400");
        EXPECT_EQ(again->node, second->node);
        EXPECT_EQ(third->node, base::NodeId{3});
    });
}

TEST(Joining, AWrongSecretOrTlsSettingIsRefused) {
    test::beside_a_node("open", [](World& world) -> Task<void> {
        const time::MonoTime begin = world.mono_now();
        for (const char* secret : {"", "Open", "open "}) {
            const auto said =
                co_await ask_to_join(world, {test::kHttp}, ask_of(2, secret), budget(world));
            EXPECT_EQ(said.error().code, Errc::kInvalid) << "'" << secret << "'";
            EXPECT_TRUE(said.error().detail.contains("cluster.secret_file")) << said.error().detail;
        }
        JoinAsk secured = ask_of(2, "open");
        secured.peers_speak_tls = true;
        const auto said = co_await ask_to_join(world, {test::kHttp}, secured, budget(world));
        EXPECT_TRUE(said.error().detail.contains("speak no TLS")) << said.error().detail;
        EXPECT_LT(world.mono_now() - begin, 5s) << "a refusal is final";
        const auto third =
            co_await ask_to_join(world, {test::kHttp}, ask_of(2, "open"), budget(world));
        EXPECT_EQ(third->node, base::NodeId{2}) << "those who were refused got no number";
    });
}

}  // namespace
}  // namespace distkv::node
