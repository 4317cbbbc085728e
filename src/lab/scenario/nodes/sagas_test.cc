// Sagas on three nodes. Keys a, b and c are in three partitions.

#include <gtest/gtest.h>

#include "commands/scripts.h"
#include "model/slot.h"
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

using commands::Saga;
namespace saga_move = commands::saga_move;

Task<std::string> ask_about_sagas(World& world, std::uint64_t node, std::string line) {
    std::vector<std::string> words;
    for (const auto word : std::views::split(line, ' ')) {
        words.emplace_back(word.begin(), word.end());
    }
    RespClient client(world);
    EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", node), 1s));
    const auto reply = co_await client.ask(std::move(words), 40s);
    co_return reply ? to_string(*reply) : reply.error().detail;
}

model::Context context_for_sagas(node::Running& node, Duration timeout = 5s) {
    return {.keyspace = node.service.cluster().topology().find_keyspace("default").value().id,
            .budget = time::Budget::starting(node.world.mono_now(), timeout)};
}

// Begins a saga that increments these keys, and leaves it.
Task<Saga> begin_increments(node::Running& node, std::string id, std::vector<std::string> keys,
                            std::string user = "default") {
    std::vector<commands::SagaStep> steps;
    for (const std::string& key : keys) {
        const ByteView words[] = {"incr", key};
        steps.push_back({commands::call_of(words, commands::flag::kWrite, commands::kOneKey,
                                           wire::RespVersion::k2),
                         {}});
    }
    model::Context context = context_for_sagas(node);
    model::Op begin = saga_move::begin(id, "digest", user, std::move(steps));
    co_return (co_await node.service.sagas().send(context, std::move(begin))).value().saga;
}

std::uint64_t leader_of_saga(node::Running& node, ByteView id) {
    const auto all =
        node.service.cluster().topology().slot_map(context_for_sagas(node).keyspace).value();
    const auto its = std::ranges::find_if(
        all, [id](const auto& each) { return model::slot_of(id) < each.slots.until; });
    return its->members.front().id.value;
}

// Returns an id whose partition that node leads.
std::string saga_led_by(node::Running& node, std::uint64_t leader) {
    for (int n = 0;; ++n) {
        if (std::string id = fmt::format("s{}", n); leader_of_saga(node, id) == leader) {
            return id;
        }
    }
}

void tell_of_sagas(const std::function<Task<void>(ThreeNodes&, node::Running&)>& story) {
    ThreeNodes planet(1, 120s);
    planet.act(12s, 1, [&](node::Running& node) { return story(planet, node); });
    planet.play();
}

TEST(SagasOnNodes, GoOnWhenTheirNodeAndTheirLeaderDie) {
    tell_of_sagas([](ThreeNodes& planet, node::Running& node) -> Task<void> {
        const std::string id = saga_led_by(node, 2);
        const std::vector<std::string> keys{"a", "b", "c"};
        const Saga begun = co_await begin_increments(node, id, keys);
        model::Context context = context_for_sagas(node);
        EXPECT_TRUE(co_await node.service.sagas().send(context, saga_move::advance(id, begun)));
        const admin::HttpQuestion metrics{.method = "GET", .target = "/metrics"};
        EXPECT_TRUE((co_await ask_http(node.world, 2, metrics, 1s))
                        .body.contains("\ndistkv_sagas_running 1\n"));
        planet.at(0s, [](ThreeNodes& its) { its.planet().node({2}).crash(); });
        co_await node.world.sleep_for(10s);
        EXPECT_EQ(co_await ask_about_sagas(node.world, 3, "MGET a b c"), R"(["1", "1", "1"])");
        EXPECT_EQ(co_await ask_about_sagas(node.world, 3, "SAGA LIST"),
                  fmt::format(R"(["0", [["name", "{}", "state", "done", "step", 3, "steps", 3, )"
                              R"("error", (nil)]]])",
                              id));
        const std::string all =
            (co_await ask_http(node.world, leader_of_saga(node, id), metrics, 1s)).body;
        for (const char* line : {"running 0", "done_total 1", "resumed_total 1"}) {
            EXPECT_TRUE(all.contains(fmt::format("\ndistkv_sagas_{}\n", line))) << line;
        }
    });
}

// The saga's id is a key too, so the transactions on that key share the batches of its moves.
TEST(SagasOnNodes, AFailedStepDropsItsWritesButNotThoseOfItsBatch) {
    tell_of_sagas([](ThreeNodes&, node::Running& node) -> Task<void> {
        constexpr int kClients = 12;
        const auto use = [&node](int n) -> Task<void> {
            co_await node.world.sleep_for(n * 1ms);
            const std::string saga = co_await ask_about_sagas(
                node.world, 1 + (n % 3),
                "SAGA RUN s STEP 2 INCR a UNDO 3 INCRBY a 10 "
                "STEP 3 EVAL redis.call('incr','b');redis.call('incr','c');error('no') 0");
            EXPECT_TRUE(saga.contains("compensated")) << saga;
        };
        const auto count = [&node](int n) -> Task<void> {
            for (int i = 0; i < 5; ++i) {
                co_await ask_about_sagas(node.world, 1 + (n % 3),
                                         "EVAL redis.call('incr','s');redis.call('incr','b') 1 s");
            }
        };
        world::Scope all(node.world.scheduler());
        for (int n = 0; n < kClients; ++n) {
            all.spawn("use", use(n));
            all.spawn("count", count(n));
        }
        co_await all.join();
        EXPECT_EQ(co_await ask_about_sagas(node.world, 1, "MGET s a b c"),
                  R"(["60", "11", "60", (nil)])");
    });
}

TEST(SagasOnNodes, AStepDoesNotFailOnAWriteThatNeverCommits) {
    tell_of_sagas([](ThreeNodes& planet, node::Running& node) -> Task<void> {
        const std::string id = saga_led_by(node, 1);
        const std::vector<std::string> keys{"{" + id + "}n"};
        const Saga begun = co_await begin_increments(node, id, keys);
        planet.cut({1}, {2});
        planet.cut({1}, {3});
        std::vector<model::Op> spoils{{keys[0], model::Set{.value = "no number"}}};
        EXPECT_FALSE(co_await node.service.cluster().keys().run(context_for_sagas(node, 20ms),
                                                                std::move(spoils), {}));
        model::Context context = context_for_sagas(node, 3s);
        const auto ran = co_await node.service.sagas().send(context, saga_move::advance(id, begun));
        EXPECT_TRUE(!ran && ran.error().code != Errc::kInvalid);
        planet.mend({1}, {2});
        planet.mend({1}, {3});
        co_await node.world.sleep_for(5s);
        EXPECT_EQ(co_await ask_about_sagas(node.world, 2, "GET " + keys[0]), "\"1\"");
    });
}

TEST(SagasOnNodes, KeepTheirErrorsFromOtherUsers) {
    talk([](Talk& talk) -> Task<void> {
        const std::string run = "SAGA RUN app:1 STEP 3 EVAL error(redis.call('get','sec')) 0";
        co_await talk.say(0,
                          "SET sec hush, ACL SETUSER eve on >pw ~app:* +@all, "
                          "ACL SETUSER ann on >pw ~app:* ~sec +@all");
        EXPECT_SAYS(co_await talk.say(0, "AUTH ann pw, " + run), "hush");
        for (const char* line : {"SAGA SHOW app:1", "SAGA LIST", run.c_str()}) {
            for (const std::string_view user : {"ann", "eve", "default"}) {
                const std::string said =
                    co_await talk.say(0, fmt::format("AUTH {} pw, {}", user, line));
                EXPECT_SAYS(said, "step 1: ");
                EXPECT_EQ(said.contains("hush"), user != "eve") << line << ": " << said;
            }
        }
    });
}

Task<std::string> parked_sagas(Talk& talk) {
    const admin::HttpQuestion question{.target = "/v1/parked-sagas"};
    co_return (co_await ask_http(talk.world, 1, question, 5s)).body;
}

TEST(SagasOnNodes, RunOnlyWithTheRightsThatTheirUserHasNow) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& node = *talk.planet.running(1);
        co_await talk.say(0, "ACL SETUSER eve on >pw ~* +@all");
        const std::string id = saga_led_by(node, 2);
        const std::vector<std::string> keys{"a", "b"};
        co_await begin_increments(node, id, keys, "eve");
        const lua::Script script{.code = "redis.call('incr', 'c')"};
        std::vector<commands::SagaStep> steps{
            {commands::call_of(script, 0, wire::RespVersion::k2), {}}};
        model::Context context = context_for_sagas(node);
        EXPECT_TRUE(co_await node.service.sagas().send(
            context, saga_move::begin("script", "digest", "eve", steps)));
        co_await talk.say(0, "ACL DELUSER eve");
        co_await talk.world.sleep_for(4s);
        EXPECT_EQ(co_await talk.say(0, "EXISTS a b c"), "0");
        EXPECT_SAYS(co_await parked_sagas(talk), (id + R"(","why":"its user)").c_str());
        EXPECT_SAYS((co_await ask_http(talk.world, 1, {.target = "/v1/cluster"}, 5s)).body,
                    "is parked: its user");

        co_await talk.say(0, "ACL SETUSER default resetkeys ~?");
        EXPECT_SAYS(co_await parked_sagas(talk), R"({"keyspace":"default","why")");

        co_await talk.say(0, "ACL SETUSER default ~*, ACL SETUSER eve on >pw ~a +@all");
        co_await talk.world.sleep_for(5s);
        EXPECT_EQ(co_await talk.say(0, "MGET a b c"), R"(["1", (nil), (nil)])");
        EXPECT_SAYS(co_await talk.say(0, "SAGA SHOW " + id), "step 2: NOPERM");
        EXPECT_SAYS(co_await parked_sagas(talk), R"("sagas":[])");
    });
}

// Each attempt leaves another error, so the test can count the sagas that were tried.
TEST(SagasOnNodes, FailingCompensationsTakeTurns) {
    talk([](Talk& talk) -> Task<void> {
        constexpr int kSagas = 20;
        node::Running& node = *talk.planet.running(1);
        const auto call = [](ByteView code) {
            return commands::call_of(lua::Script{.code = code}, 0, wire::RespVersion::k2);
        };
        const std::vector<commands::SagaStep> steps{
            {call("return 1"), call("assert(redis.call('get', 'mended'), redis.call('time')[2])")},
            {call("error('no')"), {}}};
        for (int n = 0; n < kSagas; ++n) {
            model::Context context = context_for_sagas(node);
            EXPECT_TRUE(co_await node.service.sagas().send(
                context, saga_move::begin(fmt::format("{{s}}{}", n), "digest", "default", steps)));
        }
        std::set<std::string> shown;
        for (int round = 0; round < 2; ++round) {
            co_await talk.world.sleep_for(4s);
            for (int n = 0; n < kSagas; ++n) {
                shown.insert(co_await talk.say(0, fmt::format("SAGA SHOW {{s}}{}", n)));
            }
        }
        EXPECT_LE(shown.size() - kSagas, 4U);
        EXPECT_SAYS(co_await parked_sagas(talk), R"("id":"{s}7")");
        co_await talk.say(0, "SET mended 1");
        co_await talk.world.sleep_for(6s);
        EXPECT_FALSE((co_await talk.say(0, "SAGA LIST 0 COUNT 100")).contains("compensating"));
    });
}

}  // namespace
}  // namespace distkv::scenario::test
