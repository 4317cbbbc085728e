#include "node/joining/joining.h"

#include "admin/api/cluster.h"
#include "admin/http_call.h"
#include "node/joining/token.h"
#include "node/running_node_test.h"

namespace distkv::node {
namespace {

JoinAsk ask_of(std::uint8_t incarnation, std::string token = "") {
    return {.token = std::move(token),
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
    const Admitted admitted{membership, {"secret", "authority\n", "key\n"}};
    EXPECT_EQ(decode_admitted(encode(admitted)).value(), admitted);
}

TEST(Joining, WhatIsMissingIsNamed) {
    const std::string whole = encode(ask_of(9, "s"));
    for (const std::string name : {"token", "incarnation", "region", "rack", "weight", "software",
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
        const auto second = co_await ask_to_join(world, endpoints, ask_of(2), budget(world));
        const auto again = co_await ask_to_join(world, endpoints, ask_of(2), budget(world));
        const auto third = co_await ask_to_join(world, endpoints, ask_of(3), budget(world));
        EXPECT_EQ(second->member.node, NodeId{2});
        EXPECT_EQ(second->member.cluster, directory::ClusterId{7});
        EXPECT_EQ(second->member.seats.at(0).endpoint, "node-1:7400");
        EXPECT_EQ(second->secrets.secret, "open");
        EXPECT_EQ(again->member.node, second->member.node);
        EXPECT_EQ(third->member.node, NodeId{3});
    });
}

Task<std::string> refusal_of(World& world, JoinAsk ask) {
    const auto said = co_await ask_to_join(world, {test::kHttp}, std::move(ask), budget(world));
    co_return !said && said.error().code == Errc::kInvalid ? said.error().detail : "no refusal";
}

TEST(Joining, AWrongTokenOrTlsSettingIsRefused) {
    test::beside_a_node("ours", [](World& world) -> Task<void> {
        const MonoTime begin = world.mono_now();
        const JoinToken valid{"", world.wall_now() + 1h};
        for (const std::string& token :
             {std::string("ours"), valid.signed_with("theirs"), valid.signed_with("ours") + "A"}) {
            const std::string why = co_await refusal_of(world, ask_of(2, token));
            EXPECT_TRUE(why.contains("belongs to another cluster")) << why;
        }
        JoinAsk secured = ask_of(2);
        secured.peers_speak_tls = true;
        EXPECT_TRUE((co_await refusal_of(world, secured)).contains("speak no TLS"));
        EXPECT_LT(world.mono_now() - begin, 5s) << "a refusal is final";
        const auto third = co_await ask_to_join(world, {test::kHttp}, ask_of(2), budget(world));
        EXPECT_EQ(third->member.node, NodeId{2}) << "those who were refused got no number";
    });
}

template <class Request, class Answer>
Task<Result<Answer>> ask_node(World& world, admin::Operation<Request, Answer> operation,
                              std::type_identity_t<Request> request) {
    const admin::HttpQuestion question = admin::question_for(operation, request, test::kHttp);
    const admin::HttpCallResult said =
        CO_TRY(co_await admin::http_call(world, question, budget(world)));
    co_return admin::answer_in(operation, said);
}

TEST(Joining, ATokenAdmitsAsManyNodesAsItSaysUntilItIsRevoked) {
    test::beside_a_node("ours", [](World& world) -> Task<void> {
        const auto joins = [&world](std::uint8_t node, std::string token) {
            return refusal_of(world, ask_of(node, std::move(token)));
        };
        const auto one = co_await ask_node(world, admin::kInviteNode, {});
        const auto two = co_await ask_node(world, admin::kInviteNode, {.uses = 2});
        EXPECT_EQ(co_await joins(2, one->token), "no refusal");
        EXPECT_EQ(co_await joins(2, one->token), "no refusal") << "a retry uses nothing up";
        EXPECT_TRUE((co_await joins(3, one->token)).contains("as many nodes as it may"));
        EXPECT_EQ(co_await joins(3, two->token), "no refusal");
        const admin::RevokeJoinToken second{*two->id};
        EXPECT_TRUE((co_await ask_node(world, admin::kRevokeJoinToken, second))->changed);
        EXPECT_TRUE((co_await joins(4, two->token)).contains("revoked"));

        const std::string of_init =
            JoinToken{"", world.wall_now() + 1h, 1, "a"}.signed_with("ours");
        admin::RevokeJoinToken unused{id_of_token(of_init)};
        EXPECT_FALSE(co_await ask_node(world, admin::kRevokeJoinToken, unused));
        unused.unlisted = true;
        EXPECT_TRUE(co_await ask_node(world, admin::kRevokeJoinToken, unused));
        EXPECT_TRUE((co_await joins(4, of_init)).contains("revoked"));
        const std::string of_1_0 = JoinToken{"", world.wall_now() + 1h}.signed_with("ours");
        EXPECT_EQ(co_await joins(4, of_1_0), "no refusal");
        EXPECT_TRUE((co_await joins(5, of_1_0)).contains("as many nodes as it may"));
        EXPECT_EQ((co_await ask_node(world, admin::kListJoinTokens, {}))->tokens.size(), 4U);
    });
}

TEST(Joining, AReplacementOfSecretsEndsAllTokens) {
    test::beside_a_node("ours", [](World& world) -> Task<void> {
        const auto before = co_await ask_node(world, admin::kInviteNode, {});
        EXPECT_TRUE(co_await ask_node(world, admin::kReplaceSecrets, {}));
        co_await world.sleep_for(5s);
        EXPECT_EQ((co_await ask_node(world, admin::kSecretsStatus, {}))->step,
                  admin::SecretsStep::kDone);
        EXPECT_TRUE((co_await refusal_of(world, ask_of(2, before->token))).contains("older than"));
        const auto after = co_await ask_node(world, admin::kInviteNode, {});
        const JoinAsk ask = ask_of(2, after->token);
        const std::vector<std::string> endpoints{test::kHttp};
        const auto admitted = co_await ask_to_join(world, endpoints, ask, budget(world));
        EXPECT_EQ((co_await world.disk().read_all(kSecretFile, 100)).value(),
                  admitted->secrets.secret + "\n");
    });
}

TEST(Joining, ATokenExpires) {
    test::beside_a_node("ours", [](World& world) -> Task<void> {
        const auto said = co_await admin::http_call(
            world, admin::question_for(admin::kInviteNode, {.seconds = 10}, test::kHttp),
            budget(world));
        const admin::Invitation invited = admin::answer_in(admin::kInviteNode, *said).value();
        EXPECT_TRUE(
            co_await ask_to_join(world, invited.join, ask_of(2, invited.token), budget(world)));
        co_await world.sleep_for(11s);
        const std::string why = co_await refusal_of(world, ask_of(3, invited.token));
        EXPECT_TRUE(why.contains("cluster.token expired")) << why;
    });
}

}  // namespace
}  // namespace distkv::node
