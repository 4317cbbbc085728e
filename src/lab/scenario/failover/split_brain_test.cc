// The three stories of docs/operate/orphans.md, each in async, semi-sync and sync.
#include "scenario/failover/split_brain_test.h"

#include <gtest/gtest.h>

#include "admin/keyspaces/new_keyspace.h"
#include "commands/coordination/guard.h"
#include "wire/json.h"

namespace distkv::scenario::test {

using directory::Acknowledge;
using directory::OrphanRule;

model::Context Shopper::context(Duration timeout) const {
    return {.keyspace = node.directory.state().keyspace_named("shop").value(),
            .client = {.name = "till-" + to_string(node.world.node())},
            .budget = time::Budget::starting(node.world.mono_now(), timeout)};
}

Task<std::string> Shopper::ask(std::string key, model::Action action, Duration timeout) const {
    const bool sets = std::holds_alternative<model::Set>(action);
    std::vector<model::Op> ops{{std::move(key), std::move(action)}};
    const auto reply =
        co_await node.coordinator.execute({.context = context(timeout), .ops = std::move(ops)});
    if (!reply) {
        co_return reply.error().code == Errc::kUnknown ? "unknown" : "failed";
    }
    const model::OpReply& done = reply->answers.front();
    if (const auto* number = std::get_if<std::int64_t>(&done.answer)) {
        co_return std::to_string(*number);
    }
    co_return std::get<model::MaybeBytes>(done.answer)
        .value_or(sets && !done.did_nothing ? "ok" : "nil");
}

Task<std::string> Shopper::orphans(std::vector<std::string> members) const {
    const admin::HttpQuestion question{.target = "/v1/orphans?keyspace=shop"};
    const std::string body =
        (co_await ask_http(node.world, node.world.node().value, question, 10s)).body;
    const auto json = wire::parse_json(body);
    if (!json || json->find("orphans") == nullptr) {
        co_return body;
    }
    std::string text;
    for (const wire::Json& one : *json->find("orphans")->items()) {
        text += text.empty() ? "" : ";";
        for (const std::string& name : members) {
            if (const wire::Json* const member = one.find(name)) {
                text += text.empty() ? "" : " ";
                text += member->text() == nullptr ? member->line() : *member->text();
            }
        }
    }
    co_return text;
}

Task<std::string> Shopper::resolve(std::string json) const {
    const admin::HttpQuestion question{.method = "POST",
                                       .target = "/v1/orphans/resolve",
                                       .body = std::move(json),
                                       .is_json = true};
    co_return (co_await ask_http(node.world, node.world.node().value, question, 10s)).body;
}

SplitBrain::SplitBrain(Acknowledge acknowledge, OrphanRule rule, std::uint64_t regions,
                       std::uint64_t partitions, const std::string& prefix)
    : ThreeNodes(1, 200s, three_continents(), true) {
    for (std::uint64_t node = kServers + 1; node <= 2 * kServers; ++node) {
        at(5s, [node](ThreeNodes& its) { its.planet().node({node}).kill(); });  // Other clients.
    }
    act(10s, kOldHome, [=](Shopper here) -> Task<void> {
        node::Running& its = here.node;
        admin::NewKeyspace shop{.name = "shop", .partitions = partitions};
        for (const std::string_view name : first_regions(regions)) {
            shop.regions.push_back(its.directory.state().region_named(name).value());
        }
        auto create = admin::planned(shop, its.clock, its.directory.state(), its.probes).value();
        create.policy.protection = {.acknowledge = acknowledge,
                                    .failover = directory::FailoverRule::kAlways,
                                    .orphans = rule};
        if (rule == OrphanRule::kSaga) {
            create.policy.compensation = "return redis.call('APPEND', KEYS[1], ARGV[1] .. ARGV[2])";
        }
        if (!prefix.empty()) {
            create.policy.parent = its.directory.state().keyspace_named("default").value();
            create.policy.prefix = prefix;
        }
        co_await submit(its, create, 5s);
    });
    // Requests still reach Virginia for a moment, but their answers do not come back.
    for (const std::uint64_t other : {kNewHome, kThird}) {
        sim::Fabric& fabric = planet().fabric();
        at(kSplit - 1ms, [&fabric, other](ThreeNodes&) { fabric.cut({kOldHome}, {other}); });
        at(kSplit + 300ms, [&fabric, other](ThreeNodes&) { fabric.cut({other}, {kOldHome}); });
    }
    at(kReturns, [](ThreeNodes& its) { its.planet().fabric().mend_everything(); });
}

void SplitBrain::act(Duration when, std::uint64_t node, std::function<Task<void>(Shopper)> what) {
    ThreeNodes::act(when, node,
                    [what = std::move(what)](node::Running& here) { return what({here}); });
}

void SplitBrain::expect(Duration when, std::uint64_t node, const model::Op& op,
                        const std::string& answer) {
    act(when, node, [=](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.ask(op.key, op.action), answer) << op.key << " at " << when / 1ms;
    });
}

void SplitBrain::crash(Duration when, std::uint64_t node) {
    at(when, [this, node](ThreeNodes&) { planet().node({node}).crash(); });
    at(when + 200ms, [this, node](ThreeNodes&) { planet().node({node}).start(); });
}

namespace {

using Split = SplitBrain;

class SplitBrainLong : public testing::TestWithParam<Acknowledge> {
protected:
    // Only async acknowledges a write in the region that is cut off.
    static std::string if_async(const char* then, const char* otherwise) {
        return GetParam() == Acknowledge::kAsync ? then : otherwise;
    }

    // Expects that each region has this value in its own branch at the end.
    static void expect_everywhere(SplitBrain& shop, const char* key, const std::string& value) {
        for (std::uint64_t node = 1; node <= kServers; ++node) {
            shop.act(Split::kSettled + 4s, node, [=](Shopper here) -> Task<void> {
                model::Context context = here.context();
                context.level = model::Level::kEventual;
                const auto found = here.node.coordinator.get_now(context, model::slot_of(key), key);
                EXPECT_EQ(found.value().bytes, value) << "node " << node;
                co_return;
            });
        }
    }
};

// A till charges the card if it can claim the order.
TEST_P(SplitBrainLong, DoubleCharge) {
    SplitBrain shop(GetParam(), OrphanRule::kFirstWrite);
    const auto claim = [](const char* charge) {
        return model::Op{"order:7", model::Set{.value = charge, .when = model::Set::When::kAbsent}};
    };
    shop.expect(Split::kSplit, Split::kOldHome, claim("charge-1"), if_async("ok", "unknown"));
    shop.expect(Split::kTakenOver, Split::kNewHome, claim("charge-2"), "ok");
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(
            co_await clerk.orphans({"key", "value", "client", "state", "note"}),
            "order:7 charge-1 till-1 " + if_async("applied the key is restored; it was 'charge-2'",
                                                  "discarded it was never acknowledged"));
    });
    expect_everywhere(shop, "order:7", if_async("charge-1", "charge-2"));
    shop.play();
}

// A till sells the item if the stock does not fall below zero.
TEST_P(SplitBrainLong, LastItemSoldTwice) {
    SplitBrain shop(GetParam(), OrphanRule::kReview);
    const model::Op sell{"stock", model::Increment{-1}};
    shop.expect(Split::kBefore, Split::kOldHome, {"stock", model::Set{.value = "1"}}, "ok");
    shop.expect(Split::kSplit, Split::kOldHome, sell, if_async("0", "unknown"));
    shop.expect(Split::kTakenOver, Split::kNewHome, sell, "0");
    shop.act(Split::kSettled, Split::kNewHome, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "write", "by", "value", "state", "acknowledged"}),
                  "stock increment -1 0 open " + if_async("maybe", "never"));
        const std::string order = R"({"keyspace":"shop","rule":"sum"})";
        EXPECT_TRUE((co_await clerk.resolve(order))
                        .contains(if_async(R"("applied":1)", R"("discarded":1)")));
        EXPECT_TRUE((co_await clerk.resolve(order)).contains(R"("applied":0,"discarded":0)"));
    });
    expect_everywhere(shop, "stock", if_async("-1", "0"));
    shop.play();
}

TEST_P(SplitBrainLong, DivergedCounters) {
    SplitBrain shop(GetParam(), OrphanRule::kSum);
    const auto views = [](std::int64_t by) { return model::Op{"views", model::Increment{by}}; };
    shop.expect(Split::kBefore, Split::kOldHome, views(100), "100");
    shop.expect(Split::kSplit, Split::kOldHome, views(3), if_async("103", "unknown"));
    shop.expect(Split::kSplit + 200ms, Split::kOldHome, views(4), if_async("107", "unknown"));
    shop.expect(Split::kTakenOver, Split::kNewHome, views(20), "120");
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"by", "state"}),
                  if_async("3 applied; 4 applied", "3 discarded; 4 discarded"));
    });
    expect_everywhere(shop, "views", if_async("127", "120"));
    shop.play();
}

// Alone, the first would be counted again by its retry, and the second would pass its fence.
TEST(SplitBrainGuardsLong, NoRuleAppliesAGuardedWrite) {
    SplitBrain shop(Acknowledge::kAsync, OrphanRule::kSum);
    std::string token;
    const auto lock = [](const char* name) {
        return model::Call{.words = {"lock", name, "600000"}, .writes = true};
    };
    shop.act(Split::kBefore, Split::kOldHome, [&](Shopper till) -> Task<void> {
        token = (co_await till.ask("job", lock("job"))).substr(5, 16);
    });
    shop.act(Split::kSplit, Split::kOldHome, [&](Shopper till) -> Task<void> {
        const model::Op once =
            commands::guarded({.key = "k"}, {{"paid", model::Increment{1}}}).value();
        const model::Op fenced =
            commands::guarded({.fences = {{"job", token}}}, {{"done", model::Increment{1}}})
                .value();
        co_await till.ask(once.key, once.action);
        co_await till.ask(fenced.key, fenced.action);
        co_await till.ask("other", lock("other"));
        co_await till.add("views", 1);
    });
    shop.act(Split::kSettled, Split::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "write", "value", "state"}),
                  "paid increment 1 open; k idempotency open; done increment 1 open; "
                  "other lock open; views increment 1 applied");
        EXPECT_TRUE((co_await clerk.resolve(R"({"keyspace":"shop","rule":"discard"})"))
                        .contains(R"("discarded":4)"));
    });
    shop.play();
}

// The survivors lose each other just when the old home's permission ends. In one of the two runs,
// the directory's leader then hears only of the branch that lags.
TEST(Successors, ABranchThatMissesOneRoundIsNotPassedOver) {
    for (const std::string_view lagging : {"eu-west", "asia-pac"}) {
        Split shop(Acknowledge::kAsync, OrphanRule::kReview);
        shop.act(Split::kBefore - 2s, Split::kThird, [&](Shopper here) -> Task<void> {
            const directory::State& state = here.node.directory.state();
            const KeyspaceId keyspace = here.context().keyspace;
            co_await Split::submit(
                here.node, directory::PauseRegion{keyspace, *state.region_named(lagging), true});
            while (state.find(*state.branch_of(keyspace, {}))->deposed == directory::Deposed::kNo) {
                co_await here.node.world.sleep_for(20ms);
            }
            co_await here.node.world.sleep_for(control::kDirectoryPermission - 800ms);
            shop.cut({Split::kNewHome}, {Split::kThird});
            co_await here.node.world.sleep_for(1s);
            shop.mend({Split::kNewHome}, {Split::kThird});
        });
        shop.expect(Split::kBefore, Split::kOldHome, {"sold", model::Increment{1}}, "1");
        shop.expect(Split::kTakenOver, Split::kThird, {"sold", model::Get{}}, "1");
        shop.play();
    }
}

// The foremost branch is away from when the home is deposed until the old permission has ended.
// Then it answers, but its disk is slow to log the new epoch.
TEST(Successors, ABranchThatHasJustComeBackIsNotPassedOver) {
    for (const Duration away : {9000ms, 9300ms, 9600ms, 9900ms}) {
        Split shop(Acknowledge::kAsync, OrphanRule::kReview);
        shop.act(Split::kBefore - 2s, Split::kNewHome, [&](Shopper here) -> Task<void> {
            const directory::State& state = here.node.directory.state();
            const KeyspaceId keyspace = here.context().keyspace;
            co_await Split::submit(
                here.node, directory::PauseRegion{keyspace, *state.region_named("eu-west"), true});
            while (state.find(*state.branch_of(keyspace, {}))->deposed == directory::Deposed::kNo) {
                co_await here.node.world.sleep_for(1ms);
            }
            sim::Node& foremost = shop.planet().node({Split::kThird});
            foremost.crash();
            shop.cut({Split::kNewHome}, {Split::kThird});
            co_await here.node.world.sleep_for(1s);
            foremost.start();
            co_await here.node.world.sleep_for(away);
            shop.mend({Split::kNewHome}, {Split::kThird});
            for (int i = 0; i < 5000 && here.node.directory.leads_in_term() == 0; ++i) {
                co_await here.node.world.sleep_for(1ms);
            }
            foremost.disk().hang_for(900ms);
        });
        shop.expect(Split::kBefore, Split::kOldHome, {"sold", model::Increment{1}}, "1");
        shop.expect(Split::kSettled - 5s, Split::kNewHome, {"sold", model::Get{}}, "1");
        shop.play();
    }
}

INSTANTIATE_TEST_SUITE_P(, SplitBrainLong,
                         testing::Values(Acknowledge::kAsync, Acknowledge::kSemiSync,
                                         Acknowledge::kSync),
                         [](const auto& each) {
                             return (std::array{"Async", "SemiSync", "Sync"}).at(each.index);
                         });

}  // namespace
}  // namespace distkv::scenario::test
