// Tests calls over a network that loses, duplicates and delays frames.
#include "peer/calls.h"

#include <gtest/gtest.h>

#include "sim/planet.h"

namespace distkv::peer {
namespace {

using world::Address;

constexpr Address kAsker{{1}, {0}};
constexpr Address kAsked{{2}, {0}};

// Node 2 serves calls while node 1 runs the script.
struct Pair {
    using Script = std::function<Task<void>(World&, Calls&)>;

    Calls::Handler handler;
    std::uint64_t seed = 1;
    sim::Weather weather = sim::Weather::calm();

    void run(const Script& script) {
        bool ended = false;
        const auto main = [&](World& world) -> Task<void> {
            world::Switchboard switchboard(world);
            Calls calls(world, switchboard);
            if (world.node() == kAsked.node) {
                calls.serve(Service::kPartitions, handler);
            }
            world::Scope scope(world.scheduler());
            scope.spawn("frames", switchboard.run());
            if (world.node() == kAsker.node) {
                co_await script(world, calls);
                ended = true;
            } else {
                co_await world.sleep_for(1h);
            }
        };
        sim::Planet planet({.seed = seed,
                            .sites = {{"here", {}}, {"there", {40, 20}}},
                            .length = 100s,
                            .heal_percent = 99,
                            .weather = weather,
                            .reactors_per_node = 1},
                           main);
        planet.run([&] { return ended; });
        EXPECT_TRUE(ended);
    }
};

Task<Result<Bytes>> echo(Call&, Bytes question) {
    co_return "heard " + question;
}

TEST(Calls, AnAnswerComesBack) {
    Pair pair{.handler = echo};
    pair.run([](World&, Calls& calls) -> Task<void> {
        const auto answer = co_await calls.ask(kAsked, Service::kPartitions, "a", 1s);
        EXPECT_EQ(answer.value(), "heard a");
        EXPECT_EQ(calls.counts().asked, 1U);
    });
}

// Each of four reactors calls each of four on another node. Returns the pairs that have talked.
std::size_t connections_used(bool shares) {
    constexpr std::uint64_t kReactors = 4;
    std::set<std::pair<Address, Address>> pairs;
    std::size_t answers = 0;
    const auto main = [&](World& world) -> Task<void> {
        world::Switchboard switchboard(world);
        Calls calls(world, switchboard);
        calls.set_shares_connections(shares);
        calls.serve(Service::kPartitions, [&](Call& call, Bytes question) {
            pairs.insert({call.from, world.address()});
            return echo(call, std::move(question));
        });
        world::Scope scope(world.scheduler());
        scope.spawn("frames", switchboard.run());
        co_await world.sleep_for(1s);
        for (std::uint64_t to = 0; world.node() == kAsker.node && to < kReactors; ++to) {
            const Bytes question = to_string(world.address());
            const auto answer =
                co_await calls.ask({kAsked.node, {to}}, Service::kPartitions, question, 1s);
            answers += answer && *answer == "heard " + question ? 1 : 0;
        }
        co_await world.sleep_for(1h);
    };
    sim::Planet({.sites = {{"here", {}}, {"there", {}}},
                 .length = 10s,
                 .weather = sim::Weather::calm(),
                 .reactors_per_node = kReactors},
                main)
        .run();
    EXPECT_EQ(answers, kReactors * kReactors);
    return pairs.size();
}

TEST(Calls, InALargeClusterOneLeavesThroughTheReactorWithItsTargetsNumber) {
    EXPECT_EQ(connections_used(false), 16U);
    EXPECT_EQ(connections_used(true), 4U);
}

TEST(Calls, AnErrorIsAnAnswer) {
    Pair pair{.handler = [](Call&, Bytes) -> Task<Result<Bytes>> {
        co_return fail(Errc::kRedirect, "replica 3 leads");
    }};
    pair.run([](World&, Calls& calls) -> Task<void> {
        const auto answer = co_await calls.ask(kAsked, Service::kPartitions, "a", 1s);
        EXPECT_EQ(answer.error(), (Error{Errc::kRedirect, "replica 3 leads"}));
    });
}

TEST(Calls, WhoeverHearsNothingKnowsNothing) {
    bool ended_by_budget = true;
    Pair pair{.handler = [&](Call& call, Bytes) -> Task<Result<Bytes>> {
        EXPECT_FALSE(call.budget.deadline() == MonoTime{});
        co_await std::suspend_always{};
        ended_by_budget = false;
        co_return "never";
    }};
    pair.run([](World& world, Calls& calls) -> Task<void> {
        const MonoTime begun = world.mono_now();
        const auto answer = co_await calls.ask(kAsked, Service::kPartitions, "a", 700ms);
        EXPECT_EQ(answer.error().code, Errc::kUnknown);
        EXPECT_GE(world.mono_now() - begun, 700ms);
        EXPECT_EQ(calls.counts().unanswered, 1U);
        // A call to a service that is not offered fails at once.
        const auto none = co_await calls.ask(kAsked, Service::kDirectory, "a", 1s);
        EXPECT_EQ(none.error().code, Errc::kRetry);
    });
    EXPECT_TRUE(ended_by_budget);
}

TEST(Calls, NobodyWaitsForANodeThatFellSilent) {
    Pair pair{.handler = [](Call&, Bytes) -> Task<Result<Bytes>> {
        co_await std::suspend_always{};
        co_return "never";
    }};
    pair.run([](World& world, Calls& calls) -> Task<void> {
        const MonoTime begun = world.mono_now();
        world::Scope scope(world.scheduler());
        scope.spawn("silence", [](World& its, Calls& asked) -> Task<void> {
            co_await its.sleep_for(200ms);
            asked.give_up({{3}, {0}});
            co_await its.sleep_for(200ms);
            asked.give_up(kAsked);
        }(world, calls));
        const auto answer = co_await calls.ask(kAsked, Service::kPartitions, "a", 10s);
        EXPECT_EQ(answer.error(), (Error{Errc::kUnknown, "node 2 fell silent"}));
        EXPECT_EQ((world.mono_now() - begun) / 1ms, 400);
    });
}

// Nodes 1 and 2 cannot reach each other, so node 1 asks through node 3, which may not reach node 2
// either. The result has node 1's answer and the number of questions served.
struct GoneRound {
    std::optional<Result<Bytes>> answer;
    int served = 0;
};
GoneRound ask_round(bool third_hears) {
    GoneRound gone;
    constexpr Address kThird{{3}, {0}};
    const auto main = [&](World& world) -> Task<void> {
        world::Switchboard switchboard(world);
        Calls calls(world, switchboard);
        calls.serve(Service::kPartitions, [&](Call& call, Bytes question) -> Task<Result<Bytes>> {
            ++gone.served;
            co_return "node " + to_string(call.from.node) + " asked " + question;
        });
        calls.set_detour([&](Address to, const Calls::MayRelay&) -> std::optional<Address> {
            const bool here = world.node() == kAsker.node && to == kAsked;
            const bool there = world.node() == kThird.node && to == kAsked && !third_hears;
            return here ? std::optional(kThird) : there ? std::optional(kAsker) : std::nullopt;
        });
        world::Scope scope(world.scheduler());
        scope.spawn("frames", switchboard.run());
        if (world.node() == kAsker.node) {
            gone.answer = co_await calls.ask(kAsked, Service::kPartitions, "a", 1s);
        }
        co_await world.sleep_for(1h);
    };
    sim::Planet planet({.seed = 1,
                        .sites = {{"here", {}}, {"there", {}}, {"third", {}}},
                        .length = 10s,
                        .heal_percent = 99,
                        .weather = sim::Weather::calm(),
                        .reactors_per_node = 1},
                       main);
    planet.fabric().cut(kAsker.node, kAsked.node);
    planet.run();
    return gone;
}

TEST(Calls, WhereTheWayIsCutAQuestionGoesRound) {
    const GoneRound gone = ask_round(true);
    ASSERT_TRUE(gone.answer.has_value());
    EXPECT_EQ(gone.answer->value(), "node 1 asked a");
    EXPECT_EQ(gone.served, 1);
}

TEST(Calls, AQuestionGoesRoundByOneNodeAlone) {
    const GoneRound gone = ask_round(false);
    ASSERT_TRUE(gone.answer.has_value());
    EXPECT_EQ(gone.answer->error(), (Error{Errc::kRedirect, "no route to node 2"}));
    EXPECT_EQ(gone.served, 0);
}

// Counts the answers under every weather: those that belong to another question, and all.
struct Answers {
    int wrong = 0;
    int all = 0;
};
Answers ask_under_every_weather() {
    Answers answers;
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
        Pair pair{
            .handler = echo, .seed = seed, .weather = sim::Weather::draw(base::Rng(seed), 100s)};
        int asked = 0;  // Over all lives of the asker, which may crash.
        pair.run([&](World& world, Calls& calls) -> Task<void> {
            while (asked < 60) {
                const Bytes question = std::to_string(asked++);
                const auto answer =
                    co_await calls.ask(kAsked, Service::kPartitions, question, 500ms);
                answers.all += answer ? 1 : 0;
                answers.wrong += answer && *answer != "heard " + question ? 1 : 0;
                if (!answer) {
                    co_await world.sleep_for(10ms);
                }
            }
        });
    }
    return answers;
}

TEST(Calls, AnswersAreNeverMixedUp) {
    const Answers answers = ask_under_every_weather();
    EXPECT_EQ(answers.wrong, 0);
    EXPECT_GT(answers.all, 2000);
}

// Node 1 asks node 2 through node 3. The answer takes a second. At `pinned_at`, node 2 alone learns
// that `outside` may not see the keys. Returns the outcome, and whether the work was begun.
std::pair<Result<Bytes>, bool> ask_around_a_pin(NodeId outside, Duration pinned_at) {
    std::pair<Result<Bytes>, bool> seen;
    const auto main = [&](World& world) -> Task<void> {
        world::Switchboard switchboard(world);
        Calls calls(world, switchboard);
        const MonoTime pinned = world.mono_now() + pinned_at;
        calls.set_guard(
            {.applies = [&](About about) { return !about.empty() && world.mono_now() >= pinned; },
             .check = [&](NodeId node, About) -> Result<void> {
                 return node == outside ? fail(Errc::kInvalid, "PINNED") : Result<void>();
             },
             .note = [](NodeId, Service, About, const Traffic&) {}});
        calls.serve(Service::kPartitions, [&](Call& call, Bytes) -> Task<Result<Bytes>> {
            const GroupId group{7};
            CO_TRY(calls.will_carry(call, {&group, 1}));
            seen.second = true;
            co_await world.sleep_for(1s);
            co_return "secret";
        });
        world::Scope scope(world.scheduler());
        scope.spawn("frames", switchboard.run());
        if (world.node() == kAsker.node) {
            calls.set_detour([](Address, const Calls::MayRelay&) { return Address{{3}, {0}}; });
            co_await world.sleep_for(2s);
            seen.first = co_await calls.ask(kAsked, Service::kPartitions, "", 3s);
        }
        co_await world.sleep_for(1h);
    };
    sim::Planet({.sites = {{"one", {}}, {"two", {}}, {"three", {}}},
                 .length = 10s,
                 .weather = sim::Weather::calm(),
                 .reactors_per_node = 1},
                main)
        .run();
    return seen;
}

TEST(Calls, AnAnswerDoesNotLeaveAPinThatIsYoungerThanItsQuestion) {
    EXPECT_EQ(ask_around_a_pin({4}, 0s).first.value(), "secret");
    for (const NodeId outside : {kAsker.node, NodeId{3}}) {
        const auto [refused, was_begun] = ask_around_a_pin(outside, 1s);
        EXPECT_EQ(refused.error().code, Errc::kRetry);
        EXPECT_FALSE(was_begun);
        const auto [held_back, was_done] = ask_around_a_pin(outside, 2500ms);
        EXPECT_EQ(held_back.error().code, Errc::kUnknown);
        EXPECT_TRUE(was_done);
    }
}

// Returns how often a question was served twice, under every weather.
int served_again() {
    std::map<Bytes, int> served;
    const Calls::Handler serve = [&](Call&, Bytes question) -> Task<Result<Bytes>> {
        ++served[question];
        co_return "done";
    };
    int asked = 0;  // Over all lives of the asker.
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
        const int enough = asked + 60;
        Pair pair{
            .handler = serve, .seed = seed, .weather = sim::Weather::draw(base::Rng(seed), 100s)};
        pair.run([&](World& world, Calls& calls) -> Task<void> {
            while (asked < enough) {
                static_cast<void>(co_await calls.ask(kAsked, Service::kPartitions,
                                                     std::to_string(asked++), 500ms));
                co_await world.sleep_for(10ms);
            }
        });
    }
    return static_cast<int>(
        std::ranges::count_if(served, [](const auto& each) { return each.second > 1; }));
}

TEST(Calls, AQuestionIsServedOnce) {
    EXPECT_EQ(served_again(), 0);
}

#if DISTKV_MUTANTS
TEST(Calls, ACopyThatIsServedIsNoticed) {
    const base::PlantedBug bug("calls_serve_copies");
    EXPECT_GT(served_again(), 0);
}
TEST(Calls, AnAnswerToAnEarlierStartIsNoticed) {
    const base::PlantedBug bug("calls_number_from_one");
    EXPECT_GT(ask_under_every_weather().wrong, 0);
}
#endif

}  // namespace
}  // namespace distkv::peer
