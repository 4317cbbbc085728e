// The order of a connection's writes and messages over several partitions (decision 72).
#include "scenario/nodes/talk_test.h"
#include "workloads/support/application.h"

namespace distkv::scenario::test {
namespace {

// Sends commands that are separated by commas at once. Returns the first word of each reply.
Task<std::string> pipelined(World& world, std::uint64_t node, std::string lines) {
    RespClient client(world);
    EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", node), 1s));
    // The network cuts a stream anywhere. While the first command blocks, all the others arrive.
    std::vector<TxnWords> requests{workloads::split("BLPOP nothing 0.2")};
    for (const std::string& line : workloads::split(lines, ',')) {
        requests.push_back(workloads::split(line));
    }
    std::string said;
    const auto replies = co_await client.ask_all(std::move(requests), 70s);
    for (const auto& reply : std::span(replies).subspan(1)) {
        said += said.empty() ? "" : " ";
        said += workloads::split(reply ? to_string(*reply) : reply.error().detail).at(0);
    }
    co_return said;
}

std::string key_led_by(Talk& talk, std::uint64_t node, KeyspaceId keyspace = {1}) {
    for (int n = 0;; ++n) {
        std::string key = fmt::format("key{}", n);
        CHECK(n < 1000, "the node leads no partition");
        if (talk.planet.running(node)->coordinator.led_here(keyspace, model::slot_of(key))) {
            return key;
        }
    }
}

Task<Hlc> version_after(Talk& talk, model::Op op, Hlc seen = {}) {
    const auto budget = time::Budget::starting(talk.world.mono_now(), 5s);
    const auto reply = co_await talk.planet.running(1)->coordinator.execute(
        {.context = {.keyspace = {1}, .seen = seen, .budget = budget}, .ops = {std::move(op)}});
    co_return reply.value().answers.at(0).version.hlc;
}

// The partition of the job stamps a second ahead of that of the queue.
TEST(PipelineOrder, AStageIsStampedAboveTheOneBefore) {
    talk([](Talk& talk) -> Task<void> {
        const Hlc now = talk.planet.running(1)->clock.stamp_now().value();
        co_await version_after(talk, {"{a}ahead", model::Set{}}, now.ahead_by(1s));
        EXPECT_EQ(co_await pipelined(talk.world, 2, "HSET a f v,LPUSH b a"), "1 1");
        const Hlc job = co_await version_after(talk, {"a", model::Look{}});
        EXPECT_GT(co_await version_after(talk, {"b", model::Look{}}), job);
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::requests), 0U);
    });
}

TEST(PipelineOrder, NoLaterStageIsSentAfterOneThatMayYetHappen) {
    talk([](Talk& talk) -> Task<void> {
        const admin::HttpQuestion create{
            .method = "POST",
            .target = "/v1/keyspaces",
            .body = R"({"name":"frail","partitions":8,"replication":1})",
            .is_json = true};
        const admin::HttpCallResult created = co_await ask_http(talk.world, 1, create, 20s);
        EXPECT_EQ(created.status / 100, 2) << created.body;
        const directory::State& state = talk.planet.running(1)->directory.state();
        co_await talk.world.sleep_for(5s);
        const std::string job = key_led_by(talk, 3, state.keyspace_named("frail").value());
        const std::string queue = key_led_by(talk, 2, state.keyspace_named("frail").value());
        talk.planet.planet().node({3}).crash();
        const std::string said = co_await pipelined(
            talk.world, 1,
            fmt::format("SELECT frail,HSET {0} f v,LPUSH {1} {0},LLEN {1}", job, queue));
        EXPECT_TRUE(said == "OK UNKNOWN TRYAGAIN 0" || said == "OK TRYAGAIN TRYAGAIN 0") << said;
    });
}

TEST(PipelineOrder, ATransactionThatIsRefusedGoesOnInStages) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& first = *talk.planet.running(1);
        co_await ThreeNodes::submit(
            first, directory::set_policy({1}, *first.directory.state().find(KeyspaceId{1}),
                                         &directory::Policy::is_atomic, true));
        co_await talk.world.sleep_for(3s);
        EXPECT_EQ(
            co_await pipelined(talk.world, 2, "INCR a,SADD b m,LPUSH c v,SETRANGE d 9000000 x"),
            "1 1 1 9000001");
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::requests), 1U) << "it is not tried again";
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::commits), 0U);

        EXPECT_EQ(co_await talk.say(0, "CONFIG SET maxmemory 16mb"), "OK");
        co_await talk.world.sleep_for(3s);
        EXPECT_EQ(co_await pipelined(talk.world, 2, "INCR a,APPEND d x,SADD b n,LPUSH c v"),
                  "2 OOM 1 2");
    });
}

// The subscriber's node leads the partition of the later messages, and is far from the other one.
std::string heard_from_two_partitions(bool is_upgraded, std::string_view lines) {
    std::string heard;
    ThreeNodes planet(1, 120s);
    if (!is_upgraded) {
        planet.stay_at_feature_level_1();
    }
    planet.act(12s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        const auto leads_channels = [&](std::uint64_t node) {
            return planet.running(node)->coordinator.led_here({1}, model::slot_of(""));
        };
        const std::uint64_t far = leads_channels(1) ? 1 : leads_channels(2) ? 2 : 3;
        const std::uint64_t near = far == 3 ? 2 : 3;
        RespClient subscriber(running.world);
        EXPECT_TRUE(co_await subscriber.connect(fmt::format("node-{}:6379", near), 1s));
        co_await subscriber.ask_all({{"HELLO", "3"}, {"SUBSCRIBE", "news"}}, 5s);
        subscriber.on_push = [&](const wire::RespValue& push) { heard += push.items.back().text; };
        planet.set_delay({far}, {near}, 100ms);
        RespClient publisher(running.world);
        EXPECT_TRUE(co_await publisher.connect(fmt::format("node-{}:6379", 6 - far - near), 1s));
        for (const std::string& batch : workloads::split(lines, ';')) {
            std::vector<TxnWords> requests;
            for (const std::string& line : workloads::split(batch, ',')) {
                TxnWords& words = requests.emplace_back(workloads::split(line));
                if (words[0] == "far" || words[0] == "near") {
                    words = {"EVAL", "redis.call('publish', 'news', ARGV[1])", "1",
                             key_led_by(talk, words[0] == "far" ? far : near), words[1]};
                }
                std::ranges::replace(words, std::string("$"), key_led_by(talk, near));
            }
            co_await publisher.ask_all(std::move(requests), 5s);
        }
        for (int n = 0; n < 6; ++n) {
            co_await subscriber.listen(1s);
        }
    });
    planet.play();
    return heard;
}

TEST(MessageOrder, AMessageComesAfterThePreviousOneOfItsConnection) {
    EXPECT_EQ(heard_from_two_partitions(true, "far 1;near 2;PUBLISH news 3;near 4,PUBLISH news 5"),
              "12345");
}

// The last message would otherwise leave through the partition of its transaction.
TEST(MessageOrder, PublishKeepsItsOrderDuringAnUpgrade) {
    EXPECT_EQ(heard_from_two_partitions(false, "PUBLISH news 1;SORT $ STORE $,PUBLISH news 2"),
              "12");
}

}  // namespace
}  // namespace distkv::scenario::test
