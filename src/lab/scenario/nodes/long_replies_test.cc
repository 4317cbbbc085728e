// Retries of writes whose replies are too long for a partition's record.
#include "model/slot.h"
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

TEST(LongReplies, ARetryGetsALongReplyUntilLaterOnesDisplaceIt) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& node = *talk.planet.running(1);
        for (const std::string large : {"{a}2", "b"}) {  // In one partition, and in two.
            co_await talk.say(0, "DEL a, SETRANGE " + large + " 5000 x");
            MonoTime began = talk.world.mono_now();
            model::Request request{
                .context = {.keyspace = node.directory.state().keyspace_named("default").value(),
                            .budget = time::Budget::starting(began, 5s)},
                .id = {9, 9, node.clock.stamp_now()->word},
                .ops = {{"a", model::Increment{1}}, {large, model::Get{}}}};
            const auto first = co_await node.coordinator.execute(request);
            request.is_repeated = true;
            const auto kept = co_await node.coordinator.execute(request);
            EXPECT_TRUE(first && kept && kept->answers == first->answers) << large;

            for (int n = 0; n < 9; ++n) {
                co_await talk.script(0, "redis.call('INCR', KEYS[1]) return ('x'):rep(4e6)",
                                     "{a}3");
            }
            began = talk.world.mono_now();
            request.context.budget = time::Budget::starting(began, 5s);
            const auto again = co_await node.coordinator.execute(request);
            EXPECT_TRUE(!again && again.error().code == Errc::kUnknown) << large;
            EXPECT_SAYS(again ? "" : again.error().detail, "too large to keep");
            EXPECT_LT(talk.world.mono_now() - began, 1s);
            EXPECT_EQ(co_await talk.say(1, "GET a"), "\"1\"");
        }
    });
}

TEST(LongReplies, AWriteThatWaitsForSlowDisksGetsItsLongReply) {
    talk([](Talk& talk) -> Task<void> {
        for (std::size_t client = 0; client < kServers; ++client) {
            co_await talk.say(client, "SETRANGE a 5000 end");
            for (std::uint64_t node = 1; node <= kServers; ++node) {
                talk.planet.planet().node({node}).disk().hang_for(1100ms);
            }
            EXPECT_SAYS(co_await talk.say(client, "GETDEL a"), "end\"");
        }
    });
}

// Within a region Raft elects the next leader. With branches, another region becomes the home.
TEST(LongReplies, APopThatIsRetriedAtTheNextLeaderGetsItsElement) {
    for (const bool has_branches : {false, true}) {
        ThreeNodes planet(1, 60s, has_branches ? three_continents() : Regions(), has_branches);
        planet.keep_defaults();
        planet.act(12s, 3, [&](node::Running& node) -> Task<void> {
            const directory::State& state = node.directory.state();
            const KeyspaceId keyspace = state.keyspace_named("default").value();
            std::string key;
            do {
                key += 'k';
            } while (node.probes.leader_of(*state.branch_of(keyspace, model::slot_of(key))) !=
                     kVirginia);
            Talk talk(planet, node.world);
            EXPECT_EQ(co_await talk.say(2, "RPUSH " + key + " " + std::string(300'000, 'x') + " y"),
                      "2");
            const ByteView words[] = {"lpop", key};
            model::Request request{
                .context = {.keyspace = keyspace,
                            .budget = time::Budget::starting(node.world.mono_now(), 30s)},
                .id = {9, 9, node.clock.stamp_now()->word},
                .ops = {commands::call_of(words, commands::flag::kWrite, commands::kOneKey,
                                          wire::RespVersion::k2)}};
            const auto first = co_await node.coordinator.execute(request);
            planet.at(0s, [](ThreeNodes& its) { its.planet().node(kVirginia).crash(); });
            co_await node.world.sleep_for(1ms);
            request.is_repeated = true;
            const auto again = co_await node.coordinator.execute(request);
            EXPECT_TRUE(first && again && again->answers == first->answers)
                << (again ? "" : again.error().detail);
            EXPECT_EQ(co_await talk.say(2, "LPOP " + key), R"("y")");
        });
        planet.play();
    }
}

TEST(LongRepliesLong, OneThatDoesNotFitBesideItsChangesDoesNotFailTheWrite) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SETRANGE a 9000000 end");
        EXPECT_TRUE((co_await talk.ask(0, {"GETSET", "a", std::string(9'000'000, 'x')}))
                        .ends_with("end\""));
    });
}

}  // namespace
}  // namespace distkv::scenario::test
