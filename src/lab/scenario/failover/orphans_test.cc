// Each lost write is listed once and takes effect once, whatever happens in between.
#include <gtest/gtest.h>

#include "admin/keyspaces/new_keyspace.h"
#include "node/assembly.h"
#include "orphans/resolve.h"
#include "scenario/failover/split_brain_test.h"
#include "world/deadline.h"

namespace distkv::scenario::test {
namespace {

using directory::Acknowledge;
using directory::OrphanRule;
using Split = SplitBrain;
constexpr Duration kResolved = Split::kSettled + 20s;

void lose_five(SplitBrain& shop) {
    shop.expect(Split::kSplit, Split::kOldHome, {"n", model::Increment{5}}, "5");
}

// Plays, and returns the counter and the list.
std::string ending_of(SplitBrain& shop, Duration when = Split::kSettled) {
    std::string ending;
    shop.act(when, Split::kThird, [&](Shopper clerk) -> Task<void> {
        ending = co_await clerk.get("n");
        ending += " | " + co_await clerk.orphans({"by", "state"});
    });
    shop.play();
    return ending;
}

// The second increment makes the new home drop the answer to the first.
std::string retried_at_the_new_home() {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    shop.expect(Split::kBefore, Split::kNewHome, {"n", model::Get()}, "nil");
    shop.act(Split::kSplit, Split::kNewHome, [](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.ask("n", model::Increment{5}, 30s), "5");
        EXPECT_EQ(co_await one.add("n", 1), "6");
    });
    return ending_of(shop);
}

std::string retried_after_the_listing() {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    model::Request request{.ops = {{"n", model::Increment{5}}}};
    const auto send = [&request](Shopper one) -> Task<void> {
        if (request.id.sequence == 0) {
            request.id = {Split::kOldHome, 77, one.node.clock.stamp_now().value().word};
        }
        request.context = one.context();
        static_cast<void>(co_await one.node.coordinator.execute(request));
    };
    shop.act(Split::kSplit, Split::kOldHome, send);
    shop.act(Split::kSettled - 3s, Split::kOldHome, send);
    return ending_of(shop);
}

// Attempts overlap, and each is cancelled at a different step, as by a crash. The last one is not.
Task<void> interrupt_resolving(Shopper clerk, Duration longest, bool& has_finished) {
    const orphans::Parts parts = node::orphan_parts(clerk.node);
    const auto lists = orphans::List::all(parts);
    const auto list = std::ranges::find(lists, clerk.context().keyspace, &orphans::List::keyspace);
    const auto attempt = [&](Duration lasts) -> Task<void> {
        const auto resolved = co_await world::with_deadline(
            parts.world.scheduler(), parts.world.mono_now() + lasts,
            orphans::resolve(parts, *list, {.rule = OrphanRule::kSum}));
        has_finished = has_finished || (resolved && resolved->applied > 0);
    };
    world::Scope all(parts.world.scheduler());
    for (Duration lasts = longest; lasts > 0s; lasts -= 50ms) {
        all.spawn("attempt", attempt(lasts));
        co_await parts.world.sleep_for(30ms);
    }
    co_await all.join();
    EXPECT_TRUE(co_await orphans::resolve(parts, *list, {.rule = OrphanRule::kSum}));
}

// How long a resolution takes depends on the code, so each play allows more time, until one ends.
std::set<std::string> endings_with_interruptions(const std::function<void(SplitBrain&)>& lose) {
    std::set<std::string> endings;
    bool has_finished = false;
    for (Duration longest = 100ms; !has_finished && longest <= 10s; longest += 100ms) {
        SplitBrain shop(Acknowledge::kAsync, OrphanRule::kReview);
        lose(shop);
        shop.act(Split::kSettled, Split::kThird,
                 [&](Shopper clerk) { return interrupt_resolving(clerk, longest, has_finished); });
        endings.insert(ending_of(shop, kResolved));
    }
    EXPECT_TRUE(has_finished) << "no attempt had the time for all steps";
    return endings;
}

// Requests that are under way together may run in any order, so each has its own `turn`.
void lose_request(SplitBrain& shop, const std::vector<model::Op>& ops, int turn = 0) {
    shop.act(Split::kSplit + turn * 200ms, Split::kOldHome, [ops](Shopper one) -> Task<void> {
        EXPECT_TRUE(co_await one.node.coordinator.execute({.context = one.context(), .ops = ops}));
    });
}

TEST(Orphans, ARetriedRequestIsNoOrphan) {
    EXPECT_EQ(retried_at_the_new_home(), "6 | ");
}

TEST(OrphansLong, ALateRetryIsRefused) {
    EXPECT_EQ(retried_after_the_listing(), "5 | 5 applied");
}

TEST(OrphansLong, InterruptedResolutionsWriteOnce) {
    EXPECT_EQ(endings_with_interruptions(lose_five), std::set<std::string>{"5 | 5 applied"});
}

// The operator is far from the list, so its leader often finishes the repair first.
TEST(Orphans, AnOperatorHearsTheOutcomeWhoeverFinishes) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kReview);
    static constexpr int kKeys = 8;
    shop.act(Split::kSplit, Split::kOldHome, [](Shopper one) -> Task<void> {
        for (int i = 0; i < kKeys; ++i) {
            EXPECT_EQ(co_await one.add("n" + std::to_string(i), 5), "5");
        }
    });
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        const auto all = (co_await orphans::list_all(node::orphan_parts(clerk.node))).value();
        EXPECT_EQ(all.size(), kKeys);
        for (const orphans::Listed& one : all) {
            const std::string said =
                co_await clerk.resolve(R"({"rule":"sum","id":")" + one.id() + "\"}");
            EXPECT_TRUE(said.contains(R"("applied":1)")) << said;
            co_await clerk.node.world.sleep_for(70ms);
        }
    });
    shop.play();
}

TEST(Orphans, NoReadSeesHalfOfARestoredRequest) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    static constexpr int kKeys = 40;  // More than are resolved side by side.
    std::vector<model::Op> writes;
    std::vector<model::Op> reads;
    for (int i = 0; i < kKeys; ++i) {
        writes.push_back({std::to_string(i), model::Set{.value = std::string(2000, 'x')}});
        reads.push_back({std::to_string(i), model::Get()});
    }
    lose_request(shop, writes);
    std::ptrdiff_t restored = 0;
    shop.act(Split::kReturns, Split::kNewHome, [&](Shopper one) -> Task<void> {
        const auto is_there = [](const model::OpReply& read) {
            return std::get<model::MaybeBytes>(read.answer).has_value();
        };
        for (; restored == 0; co_await one.node.world.sleep_for(10ms)) {
            const auto read =
                co_await one.node.coordinator.execute({.context = one.context(), .ops = reads});
            restored = read ? std::ranges::count_if(read->answers, is_there) : 0;
        }
    });
    shop.play();
    EXPECT_EQ(restored, kKeys);
}

TEST(Orphans, ARequestStaysOpenWhileOneOfItsKeysDoes) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    lose_request(shop, {{"a", model::Set{.value = "lost"}}, {"n", model::Increment{5}}});
    shop.expect(Split::kTakenOver, Split::kNewHome, {"a", model::Set{.value = "new"}}, "ok");
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        const auto all = (co_await orphans::list_all(node::orphan_parts(clerk.node))).value();
        EXPECT_TRUE(all.at(1).note.ends_with("first resolve the open orphan " + all.at(0).id()));
        const std::string said = co_await clerk.resolve(R"({"id":")" + all.at(1).id() + "\"}");
        EXPECT_TRUE(said.contains(R"("open":2)")) << said;
        EXPECT_EQ(co_await clerk.get("n"), "nil");
        co_await clerk.resolve(R"({"rule":"discard","id":")" + all.at(0).id() + "\"}");
    });
    EXPECT_EQ(ending_of(shop, Split::kSettled + 10s), "5 | discarded; 5 applied");
}

// Sends the commands to the old home at once. The new home then writes the key "a".
std::string ending_of_lost(const std::vector<std::vector<std::string>>& commands) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    shop.act(Split::kSplit, Split::kOldHome, [&](Shopper one) -> Task<void> {
        RespClient client(one.node.world);
        EXPECT_TRUE(co_await client.connect("node-1:6379", 1s));
        EXPECT_TRUE(co_await client.ask({"SELECT", "shop"}, 1s));
        EXPECT_TRUE((co_await client.ask_all(commands, 1s)).back());
    });
    shop.expect(Split::kTakenOver, Split::kNewHome, {"a", model::Set{.value = "new"}}, "ok");
    return ending_of(shop);
}

TEST(Orphans, APipelineIsResolvedOneByOneButAnMsetIsNot) {
    EXPECT_EQ(ending_of_lost({{"SET", "a", "x"}, {"SET", "n", "5"}}), "5 | open; applied");
    EXPECT_EQ(ending_of_lost({{"MSET", "a", "x", "n", "5"}}), "nil | open; open");
}

TEST(Orphans, APipelineKeepsItsMarkOnItsWayToAnotherNode) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    shop.expect(Split::kBefore, Split::kThird, {"n", model::Get()}, "nil");
    shop.act(Split::kSplit, Split::kThird, [](Shopper one) -> Task<void> {
        const model::Op ops[] = {{"a", model::Set{.value = "lost"}}, {"n", model::Increment{5}}};
        model::Context context = one.context();
        context.is_pipeline = true;
        EXPECT_FALSE((co_await one.node.coordinator.execute_each(context, ops)).back());
    });
    shop.expect(Split::kTakenOver, Split::kNewHome, {"a", model::Set{.value = "new"}}, "ok");
    EXPECT_EQ(ending_of(shop), "5 | open; 5 applied");
}

TEST(Orphans, BelowFeatureLevel2ARequestOfSeveralKeysStaysOpen) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    shop.stay_at_feature_level_1();
    lose_request(shop, {{"l", model::Increment{1}}, {"m", model::Increment{2}}});
    shop.expect(Split::kSplit + 1s, Split::kOldHome, {"n", model::Increment{5}}, "5");
    EXPECT_EQ(ending_of(shop), "5 | 1 open; 2 open; 5 applied");
}

TEST(Orphans, ARequestStaysOpenIfAChildHasTakenOneOfItsKeys) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    lose_request(shop, {{"m", model::Increment{2}}, {"n", model::Increment{5}}});
    shop.act(Split::kTakenOver, Split::kNewHome, [](Shopper one) -> Task<void> {
        node::Running& its = one.node;
        const directory::State& state = its.directory.state();
        const admin::NewKeyspace child{
            .name = "child", .partitions = 1, .regions = {state.region_named("eu-west").value()}};
        auto create = admin::planned(child, its.clock, state, its.probes).value();
        create.policy.protection.acknowledge = Acknowledge::kAsync;
        create.policy.parent = one.context().keyspace;
        create.policy.prefix = "m";
        co_await ThreeNodes::submit(its, create);
    });
    EXPECT_EQ(ending_of(shop), "nil | 2 open; 5 open");
}

// To restore the one account and discard the write to the other would destroy money.
TEST(Orphans, ARuleDoesNotDiscardHalfOfARequest) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kNewest);
    lose_request(shop, {{"n", model::Increment{-50}}, {"m", model::Increment{50}}});
    shop.expect(Split::kTakenOver, Split::kNewHome, {"m", model::Increment{1}}, "1");
    EXPECT_EQ(ending_of(shop), "nil | -50 open; 50 open");
}

// The large values make each request a step of its own.
TEST(OrphansLong, ARuleKnowsItsOwnEarlierRepairs) {
    const model::Set large{.value = std::string(2 << 20, 'x')};
    const std::pair<OrphanRule, model::Action> cases[] = {
        {OrphanRule::kMinimum, model::Increment{1}}, {OrphanRule::kSum, model::Set{.value = "3"}}};
    for (const auto& [rule, last] : cases) {
        SplitBrain shop(Acknowledge::kAsync, rule);
        lose_request(shop, {{"n", model::Increment{1}}, {"a", large}});
        lose_request(shop, {{"n", model::Increment{1}}, {"b", large}}, 1);
        lose_request(shop, {{"n", last}, {"c", large}}, 2);
        const std::string ending = ending_of(shop, Split::kSettled + 20s);
        EXPECT_TRUE(ending.starts_with("3 |") && !ending.contains("open")) << ending;
    }
}

TEST(Orphans, ARequestThatIsTooLargeForOneRepairStaysOpen) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    const model::Set large{.value = std::string(2 << 20, 'x')};
    lose_request(shop, {{"a", large}, {"b", large}});
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "state", "retried"}),
                  "a open maybe; b open maybe");
    });
    shop.play();
}

// The counter ties all requests together, and they are too many for one repair.
TEST(OrphansLong, ManyTiedRequestsAreRepairedInOrder) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    for (int request = 0; request < 8; ++request) {
        std::vector<model::Op> ops{{"n", model::Increment{1}}};
        for (int i = 0; i < 400; ++i) {
            ops.push_back({fmt::format("{}:{}", request, i), model::Set{.value = "x"}});
        }
        lose_request(shop, ops, request);
    }
    shop.expect(Split::kTakenOver, Split::kNewHome, {"0:0", model::Set{.value = "new"}}, "ok");
    shop.act(Split::kSettled + 10s, Split::kThird, [](Shopper clerk) -> Task<void> {
        const orphans::Parts parts = node::orphan_parts(clerk.node);
        auto all = (co_await orphans::list_all(parts)).value();
        EXPECT_EQ(std::ranges::count(all, orphans::State::kOpen, &orphans::Orphan::state), 3208);
        const std::string id = std::ranges::find(all, "0:0", &orphans::Orphan::key)->id();
        co_await clerk.resolve(R"({"rule":"discard","id":")" + id + "\"}");
        co_await parts.world.sleep_for(10s);
        all = (co_await orphans::list_all(parts)).value();
        EXPECT_EQ(std::ranges::count(all, orphans::State::kApplied, &orphans::Orphan::state), 3207);
        EXPECT_EQ(co_await clerk.get("n"), "8");
        EXPECT_EQ(co_await clerk.get("7:399"), "x");
    });
    shop.play();
}

TEST(OrphansLong, InterruptedResolutionsWriteEachKeyOfARequestOnce) {
    const auto endings = endings_with_interruptions([](SplitBrain& shop) {
        lose_request(shop, {{"m", model::Increment{2}}, {"n", model::Increment{5}}});
        shop.expect(kResolved, Split::kThird, {"m", model::Get()}, "2");
    });
    EXPECT_EQ(endings, std::set<std::string>{"5 | 2 applied; 5 applied"});
}

TEST(Orphans, ASagaCompensatesALostWriteOnce) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSaga);
    lose_five(shop);
    shop.crash(Split::kReturns + 6s, Split::kNewHome);
    EXPECT_EQ(ending_of(shop, Split::kSettled + 20s), "increment5 | 5 discarded");
}

TEST(Orphans, ASagaCompensatesALostWriteOfAChild) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSaga, 3, 1, "n");
    lose_five(shop);
    EXPECT_EQ(ending_of(shop, Split::kSettled + 20s), "increment5 | 5 discarded");
}

TEST(OrphansLong, CrashesLoseNothingAndRepeatNothing) {
    for (Duration later = 4s; later < 9s; later += 1s) {
        SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
        lose_five(shop);
        shop.crash(Split::kReturns + later, Split::kOldHome);
        shop.crash(Split::kReturns + later + 700ms, Split::kNewHome);
        EXPECT_EQ(ending_of(shop, Split::kSettled + 10s), "5 | 5 applied") << later / 1s;
    }
}

// The new home dies for good just after it has become the home of the list.
TEST(OrphansLong, AListThatHasNoStandbyYetFailsOver) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    lose_five(shop);
    shop.act(Split::kReturns, Split::kThird, [&shop](Shopper clerk) -> Task<void> {
        const orphans::Parts parts = node::orphan_parts(clerk.node);
        while (orphans::List::all(parts).empty()) {
            co_await clerk.node.world.sleep_for(10ms);
        }
        shop.at(0s, [](ThreeNodes& its) { its.planet().node({Split::kNewHome}).crash(); });
    });
    EXPECT_EQ(ending_of(shop, Split::kSettled + 25s), "5 | 5 applied");
}

// The new home takes no writes until the old one is its standby. The old one must first list its
// orphans.
TEST(OrphansLong, SyncInTwoRegionsGoesOn) {
    SplitBrain shop(Acknowledge::kSync, OrphanRule::kSum, 2);
    shop.act(Split::kSplit, Split::kOldHome, [](Shopper one) -> Task<void> {
        model::Context alone = one.context();
        alone.write_level = model::WriteLevel::kQuorum;
        std::vector<model::Op> add{{"n", model::Increment{2}}};
        EXPECT_TRUE(
            (co_await one.node.coordinator.execute({.context = alone, .ops = add})).has_value());
        EXPECT_EQ(co_await one.add("n", 5), "unknown");
    });
    EXPECT_EQ(ending_of(shop), "2 | 2 applied; 5 discarded");
}

TEST(Orphans, ValuesDeletionsAndLifetimesComeBack) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kNewest);
    const std::string large(5000, 'x');
    shop.act(Split::kBefore, Split::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.set("text", "a"), "ok");
        EXPECT_EQ(co_await one.add("count", 1), "1");
    });
    shop.act(Split::kSplit, Split::kOldHome, [&](Shopper one) -> Task<void> {
        const model::Expire hour{.lifetime = {model::Lifetime::Kind::kFor, 3'600'000}};
        EXPECT_EQ(co_await one.ask("text", model::Remove()), "1");
        EXPECT_EQ(co_await one.ask("count", model::Remove()), "1");
        EXPECT_EQ(co_await one.set("large", large), "ok");
        EXPECT_EQ(co_await one.ask("large", hour), "1");
    });
    shop.act(Split::kSettled, Split::kThird, [&](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"write", "key", "value_bytes"}),
                  "delete text; delete count; set large 5000; expire large");
        EXPECT_EQ(co_await clerk.get("text"), "nil");
        EXPECT_EQ(co_await clerk.get("count"), "nil");
        EXPECT_EQ(co_await clerk.get("large"), large);
        EXPECT_GT(std::stoll(co_await clerk.ask("large", model::GetTimeLeft())), 3'000'000);
        directory::DropKeyspace drop{clerk.context().keyspace};
        const std::string list = "_orphans." + to_string(drop.keyspace);
        EXPECT_TRUE(clerk.node.directory.state().keyspace_named(list));
        EXPECT_FALSE(clerk.node.service.cluster().topology().find_keyspace(list))
            << "clients could spoil it";
        const admin::HttpQuestion evict{.method = "PUT",
                                        .target = "/v1/keyspaces/" + list + "/maxmemory",
                                        .body = R"({"maxmemory":1})",
                                        .is_json = true};
        const auto said = co_await ask_http(clerk.node.world, Split::kThird, evict, 10s);
        EXPECT_TRUE(said.body.contains("is a list of orphans")) << said.body;
        EXPECT_TRUE(
            (co_await clerk.node.directory.submit(drop, clerk.context().budget)).has_value());
        while (clerk.node.directory.state().keyspace_named(list)) {
            co_await clerk.node.world.sleep_for(1s);
        }
    });
    shop.play();
}

TEST(Orphans, LostElementsAreListedAndNoRuleTouchesTheirKeys) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kNewest);
    const auto call = [](Shopper one, model::CallWords words) -> Task<void> {
        const Bytes key(words[1]);
        static_cast<void>(co_await one.ask(key, model::Call{.words = words, .writes = true}));
    };
    shop.act(Split::kBefore, Split::kOldHome, [&](Shopper one) -> Task<void> {
        co_await call(one, {"HSET", "h", "a", "1", "b", "2"});
        co_await call(one, {"SADD", "s", "x", "y"});
    });
    shop.act(Split::kSplit, Split::kOldHome, [&](Shopper one) -> Task<void> {
        co_await call(one, {"HSET", "h", "c", "3"});
        co_await call(one, {"HDEL", "h", "a"});
        co_await call(one, {"ZADD", "z", "1.5", "m"});
        EXPECT_EQ(co_await one.ask("s", model::Remove()), "1");
        EXPECT_EQ(co_await one.set("text", "t"), "ok");
    });
    shop.act(Split::kSettled, Split::kThird, [&](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"write", "key", "value", "state"}),
                  R"(elements h hash: set "c" "3" open; elements h hash: remove "a" open; )"
                  R"(elements z zset: set "m" 1.5 open; delete s open; set text t applied)");
        EXPECT_EQ(co_await clerk.ask("h", model::Call{.words = {"HLEN", "h"}}), ":2\r\n");
    });
    shop.play();
}

TEST(Orphans, TheStoreTellsWhatTheLogHasLost) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    shop.act(Split::kSplit, Split::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.set("text", "a"), "ok");
        EXPECT_EQ(co_await one.add("n", 5), "5");
        for (int i = 0; i < 200; ++i) {  // Until the store is flushed.
            EXPECT_EQ(co_await one.set("filler", "f"), "ok");
        }
        co_await one.node.world.sleep_for(2s);  // The flush ends.

        one.node.host.set_room(false);  // A full disk cuts all logs.
        one.node.host.set_room(true);
    });
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        const std::string all =
            co_await clerk.orphans({"write", "value", "by", "retried", "state"});
        EXPECT_TRUE(all.starts_with("set a maybe open; increment 5 null maybe open;")) << all;
        EXPECT_TRUE(all.contains("gap maybe open")) << all;
        const std::string id = (co_await clerk.orphans({"id"})).substr(0, 20);
        const std::string done = co_await clerk.resolve(R"({"rule":"newest","id":")" + id + "\"}");
        EXPECT_EQ(co_await clerk.get("text"), "a") << done;
        EXPECT_EQ(co_await clerk.get("n"), "nil");
    });
    shop.play();
}

#if DISTKV_MUTANTS

TEST(OrphansLong, ACopyBeforeTheListingIsCaught) {
    const base::PlantedBug bug("partition_copies_before_listing");
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    lose_five(shop);
    EXPECT_EQ(ending_of(shop), "nil | ");
}

TEST(OrphansLong, AListedRetryIsCaught) {
    const base::PlantedBug bug("partition_forgets_retries");
    EXPECT_EQ(retried_at_the_new_home(), "11 | 5 applied");
}

TEST(OrphansLong, ALateRetryThatCountsIsCaught) {
    const base::PlantedBug bug("partition_takes_listed_requests");
    EXPECT_EQ(retried_after_the_listing(), "10 | 5 applied");
}

TEST(OrphansLong, ASecondRepairIsCaught) {
    const base::PlantedBug bug("orphans_repair_under_a_new_id");
    EXPECT_TRUE(endings_with_interruptions(lose_five).contains("10 | 5 applied"));
}

#endif

// The next home misses a write just before the move. All this is over before the split.
std::string read_after_a_move() {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kReview, 2);
    shop.act(14s, Split::kOldHome, [&shop](Shopper one) -> Task<void> {
        shop.planet().fabric().cut({Split::kOldHome}, {Split::kNewHome});
        EXPECT_EQ(co_await one.add("n", 5), "5");
        const KeyspaceId id = one.context().keyspace;
        const directory::Keyspace& now = *one.node.directory.state().find(id);
        const directory::SetRegions move{id, now.policy_version, {now.regions[1], now.regions[0]}};
        co_await ThreeNodes::submit(one.node, move, 1s);
    });
    shop.at(15500ms, [](ThreeNodes& its) { its.planet().fabric().mend_everything(); });
    std::string read;
    shop.act(18s, Split::kThird, [&](Shopper one) -> Task<void> { read = co_await one.get("n"); });
    shop.play();
    return read;
}

TEST(Orphans, AHomeMovesOnlyOnceTheNextHasAllWrites) {
    EXPECT_EQ(read_after_a_move(), "5");
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, AHomeThatMovesTooEarlyIsNoticed) {
    const base::PlantedBug bug("control_moves_a_home_too_early");
    EXPECT_EQ(read_after_a_move(), "nil");
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
