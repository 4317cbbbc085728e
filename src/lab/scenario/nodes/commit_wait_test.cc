// Commit-wait on three nodes whose clocks are 80 ms ahead, 80 ms behind and right. Each declares
// 100 ms.
#include <gtest/gtest.h>

#include "model/slot.h"
#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kClockBound = 100ms;
constexpr Duration kClockSkew = 80ms;

class SkewedNodes {
public:
    using Story = std::function<Task<void>(SkewedNodes&)>;

    // The story runs beside node 3.
    static void play(const Story& story, Regions regions = {}) {
        SkewedNodes nodes(std::move(regions));
        nodes.planet.act(15s, 3, [&](node::Running&) -> Task<void> {
            EXPECT_EQ((co_await nodes.set_commit_wait(true)).status, 200);
            co_await story(nodes);
        });
        nodes.planet.play();
    }

    node::Running& node(std::uint64_t number) { return *planet.running(number); }
    WallTime true_time() { return sim::true_wall(planet.planet().stage().now()); }
    World::Sleep let_pass(Duration span) { return node(3).world.sleep_for(span); }

    Task<admin::HttpCallResult> set_commit_wait(bool is_on) {
        const auto said = co_await ask_http(
            node(3).world, 3,
            {.method = "PUT",
             .target = "/v1/keyspaces/default/commit_wait",
             .body = is_on ? R"({"commit_wait":true})" : R"({"commit_wait":false})"},
            5s);
        co_await let_pass(3s);  // The partitions take it over.
        co_return said;
    }

    // Each call has a new connection, so no session orders them. Returns the last reply.
    Task<std::string> say(std::uint64_t through, std::vector<std::vector<std::string>> commands) {
        RespClient client(node(3).world);
        EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", through), 1s));
        const auto replies = co_await client.ask_all(std::move(commands), 60s);
        co_return replies.back() ? to_string(*replies.back()) : replies.back().error().detail;
    }

    Task<Result<model::Reply>> run(std::vector<model::Op> ops, model::ProposalId id = {}) {
        return node(3).coordinator.execute({.context = context(), .id = id, .ops = std::move(ops)});
    }
    model::Context context() {
        return {.keyspace = {1}, .budget = time::Budget::starting(node(3).world.mono_now(), 10s)};
    }

    // Returns a key whose partition that node leads.
    std::string key_led_by(std::uint64_t leader) {
        for (int n = 0; n < 1000; ++n) {
            std::string key = fmt::format("key{}", n);
            const auto group = node(3).directory.state().branch_of({1}, model::slot_of(key));
            if (node(3).probes.leader_of(*group).value == leader) {
                return key;
            }
        }
        ADD_FAILURE() << "node " << leader << " leads nothing";
        return "";
    }

    ThreeNodes planet;
    bool has_bounds = true;

private:
    explicit SkewedNodes(Regions regions) : planet(1, 200s, regions, !regions.empty()) {
        planet.keep_defaults();
        planet.planet().node({1}).clock().jump(kClockSkew);
        planet.planet().node({2}).clock().jump(-kClockSkew);
        planet.configure = [this](node::AssemblyOptions& options) {
            options.read_clock_bound = [this](World& world) { return read_bound(world); };
        };
    }

    Task<Result<time::Epsilon>> read_bound(World& world) {
        co_return time::Epsilon{
            .bound = has_bounds ? kClockBound : 1s, .as_of = world.mono_now(), .limit = 250ms};
    }
};

model::Op set_of(std::string key) {
    return {std::move(key), model::Set{.value = "v"}};
}

// Returns whether each write was stamped between its true beginning and its true end. The second
// SET of a key takes the shortcut for plain ones.
bool stamps_follow_true_time() {
    bool follow = true;
    SkewedNodes::play([&](SkewedNodes& nodes) -> Task<void> {
        const model::Op fast = set_of(nodes.key_led_by(1));
        const model::Op slow = set_of(nodes.key_led_by(2));
        const std::vector<std::vector<model::Op>> requests{{fast}, {slow},       {fast},
                                                           {slow}, {fast, slow}, {slow, fast}};
        for (const std::vector<model::Op>& ops : requests) {
            const WallTime began = nodes.true_time();
            const model::Reply reply = (co_await nodes.run(ops)).value();
            follow = follow && began < reply.answers.at(0).version.hlc.physical() &&
                     reply.at.physical() < nodes.true_time();
        }
    });
    return follow;
}

TEST(CommitWait, AWriteIsStampedBetweenItsBeginningAndItsAnswer) {
    EXPECT_TRUE(stamps_follow_true_time());
}

#if DISTKV_MUTANTS
TEST(CommitWait, AnAnswerThatDoesNotWaitIsNoticed) {
    const base::PlantedBug bug("txn_skips_commit_wait");
    EXPECT_FALSE(stamps_follow_true_time());
}
#endif

TEST(CommitWait, EveryAnswerThatShowsAWriteWaits) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        const std::string key = nodes.key_led_by(1);
        const std::string other = nodes.key_led_by(2);
        const std::vector<std::vector<std::string>> reads[] = {
            {{"GET", key}},
            {{"STRLEN", key}},
            {{"KEYS", key}},
            {{"MULTI"}, {"GET", other}, {"GET", key}, {"EXEC"}},
            {{"BEGIN", "READONLY"}, {"GET", key}},
            {{"WITH", "eventual", "GET", key}}};
        for (const auto& read : reads) {
            WallTime stamp;
            const auto write = [&]() -> Task<void> {
                stamp = (co_await nodes.run({set_of(key)})).value().at.physical();
            };
            world::Scope writer(nodes.node(3).world.scheduler());
            writer.spawn("write", write());
            co_await nodes.let_pass(50ms);  // It is committed, and not answered.
            const std::string said = co_await nodes.say(1, read);
            const WallTime answered = nodes.true_time();
            co_await writer.join();
            EXPECT_EQ(answered > stamp, read[0][0] != "WITH") << read[0][0] << ": " << said;
        }
    });
}

// The retry finds the remembered answer at a new leader, which has not stamped it.
TEST(CommitWait, ARetryAtAnotherLeaderWaits) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        const std::string key = nodes.key_led_by(1);
        model::Request request{.context = nodes.context(), .ops = {{key, model::Increment{1}}}};
        // The session pushes the stamp beyond the time that an election takes.
        request.context.seen = Hlc::at(nodes.true_time() + 2s);
        nodes.planet.at(50ms, [](ThreeNodes& its) { its.planet().node({1}).stop(); });
        const model::Reply reply = (co_await nodes.node(3).coordinator.execute(request)).value();
        EXPECT_EQ(std::get<std::int64_t>(reply.answers.at(0).answer), 1);
        EXPECT_GT(reply.at, request.context.seen);
        EXPECT_LT(reply.at.physical(), nodes.true_time());
    });
}

TEST(CommitWait, ASnapshotOnASlowClockHasWhatWasAnswered) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        const std::string key = nodes.key_led_by(1);
        EXPECT_EQ(co_await nodes.say(1, {{"SET", key, "new"}}), "OK");
        EXPECT_EQ(co_await nodes.say(2, {{"BEGIN", "READONLY"}, {"GET", key}}), "\"new\"");
    });
}

// The standby is a round trip of more than 50 ms away.
TEST(CommitWait, ReplicationCountsTowardsTheWait) {
    const auto story = [](SkewedNodes& nodes) -> Task<void> {
        model::Explanation how;
        model::Request request{.context = nodes.context(), .ops = {set_of("a")}};
        request.context.explanation = &how;
        EXPECT_TRUE(co_await nodes.node(3).coordinator.execute(std::move(request)));
        std::map<model::StepKind, std::uint64_t> took_us;
        for (const model::Step& step : how.steps) {
            took_us[step.kind] = step.span.micros();
        }
        EXPECT_GT(took_us[model::StepKind::kReplicated], 50'000);
        EXPECT_NEAR(static_cast<double>(took_us[model::StepKind::kCommitted] +
                                        took_us[model::StepKind::kReplicated] +
                                        took_us[model::StepKind::kCommitWait]),
                    time::to_micros(2 * kClockBound), 1000);
        EXPECT_GT(nodes.node(1).partitions.replicas.commit_wait().counts().intervals.most(), 1);
    };
    SkewedNodes::play(story, three_continents());
}

TEST(CommitWait, WithoutABoundWritesAreRefusedAndStatusSaysSo) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        std::string said = co_await nodes.say(1, {{"WITH", "CERTIFICATE", "SET", "a", "1"}});
        EXPECT_TRUE(said.contains("\"epsilon_ms\", 100")) << said;
        EXPECT_TRUE(nodes.planet.verdict_at(3).healthy);
        nodes.has_bounds = false;
        co_await nodes.let_pass(4s);
        const std::vector<std::vector<std::string>> refused[] = {
            {{"SET", "a", "2"}},
            {{"MULTI"}, {"SET", "a", "2"}, {"SET", "b", "2"}, {"EXEC"}},
            {{"FLUSHDB"}},
            {{"BEGIN"}}};
        for (const auto& commands : refused) {
            said = co_await nodes.say(1, commands);
            EXPECT_TRUE(said.starts_with("TRYAGAIN") && said.contains("run chrony")) << said;
        }
        EXPECT_EQ(co_await nodes.say(2, {{"GET", "a"}}), "\"1\"");
        EXPECT_GT(nodes.node(1).partitions.replicas.commit_wait().counts().refusals, 0);
        const admin::Verdict verdict = nodes.planet.verdict_at(3);
        EXPECT_TRUE(!verdict.healthy && verdict.text.contains("nodes 1, 2 and 3")) << verdict.text;

        EXPECT_EQ((co_await nodes.set_commit_wait(false)).status, 200);
        EXPECT_EQ(co_await nodes.say(1, {{"SET", "a", "3"}}), "OK");
        EXPECT_TRUE(nodes.planet.verdict_at(3).healthy);
        said = (co_await nodes.set_commit_wait(true)).body;
        EXPECT_TRUE(said.contains("clock.error_ms")) << said;
    });
}

TEST(CommitWait, WithoutABoundNoClientWaitsForItsTimeout) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        const std::string key = nodes.key_led_by(1);
        const std::string other = nodes.key_led_by(2);
        nodes.has_bounds = false;
        co_await nodes.let_pass(4s);
        const std::vector<std::vector<std::string>> refused[] = {
            {{"SET", key, "1"}},
            {{"SET", other, "1"}},
            {{"MULTI"}, {"SET", key, "1"}, {"SET", other, "1"}, {"EXEC"}}};
        for (const auto& commands : refused) {
            const WallTime began = nodes.true_time();
            const std::string said = co_await nodes.say(1, commands);
            EXPECT_TRUE(said.starts_with("TRYAGAIN") && said.contains("run chrony")) << said;
            EXPECT_LT(nodes.true_time() - began, 2s);
        }
        nodes.has_bounds = true;
        co_await nodes.let_pass(4s);
        EXPECT_EQ(co_await nodes.say(1, {{"EXISTS", key, other}}), "0");
    });
}

TEST(CommitWait, AWallThatJumpsLosesItsBound) {
    SkewedNodes::play([](SkewedNodes& nodes) -> Task<void> {
        clock::DurableClock& clock = nodes.node(3).clock;
        nodes.planet.planet().node({3}).clock().jump(30ms);
        EXPECT_GT(clock.epsilon(), kClockBound + 29ms);
        nodes.planet.planet().node({3}).clock().jump(1h);
        EXPECT_FALSE(clock.epsilon());
        co_await nodes.let_pass(5s);  // The bound is declared again, and the others refute it.
        EXPECT_FALSE(clock.epsilon());
    });
}

}  // namespace
}  // namespace distkv::scenario::test
