// What operators see of transactions: while they hold keys, and after a failover has lost them.
#include <gtest/gtest.h>

#include "admin/api/failover.h"
#include "admin/api/orphans.h"
#include "admin/api/transactions.h"
#include "model/slot.h"
#include "scenario/failover/split_brain_test.h"
#include "scenario/nodes/talk_test.h"
#include "wire/base64.h"

namespace distkv::scenario::test {
namespace {

using directory::Acknowledge;

// Its accounts "a" and "b" are in different partitions.
class TwoAccounts : public SplitBrain {
public:
    explicit TwoAccounts(Acknowledge acknowledge, std::uint64_t regions = 3)
        : SplitBrain(acknowledge, directory::OrphanRule::kSum, regions, 2) {}

    // For stories that need more time than there is before the split.
    static constexpr Duration kMended = kSplit + 3s;
    void mend_the_split() {
        at(kSplit + 301ms, [](ThreeNodes& its) { its.planet().fabric().mend_everything(); });
    }

    static Task<bool> transfer(Shopper one, model::WriteLevel level = {}) {
        const std::vector<model::Op> ops{{"a", model::Increment{-5}}, {"b", model::Increment{5}}};
        model::Context context = one.context();
        context.write_level = level;
        const auto reply = co_await one.node.coordinator.execute({.context = context, .ops = ops});
        co_return reply.has_value();
    }

    // Takes step 1 for an attempt of node 7, which has no driver. Returns its call for step 3.
    static Task<partition::TxnCall> lock(Shopper one, Bytes key, Hlc began) {
        partition::Fetch fetch{.age = began};
        fetch.keys.try_emplace(key);
        const model::Context context = one.context();
        partition::TxnCall call{.keyspace = context.keyspace,
                                .slot = model::slot_of(key),
                                .attempt = {7, 7, began.word},
                                .step = fetch};
        const auto reply = co_await one.node.coordinator.ask_partition(call, context.budget);
        call.step = partition::Prepare{.hold = reply.value().fetched.hold};
        co_return call;
    }

    // Takes step 3 too. A lock at the primary keeps the attempt alive. Returns the intent's stamp.
    static Task<std::pair<partition::TxnCall, Hlc>> prepare(Shopper one, Bytes key) {
        const Hlc began = one.node.clock.stamp_now().value();
        co_await lock(one, "{a}" + key, began);
        partition::TxnCall call = co_await lock(one, key, began);
        partition::Outcome changes{.request = call.attempt};
        changes.set.keys.push_back(
            {.name = {.slot = call.slot, .key = key},
             .effects = {{.cell = {.dot = {began, {{1}, 1}}, .kind = crdt::Kind::kValue}}}});
        std::get<partition::Prepare>(call.step).intent = {.attempt = call.attempt,
                                                          .request = call.attempt,
                                                          .decider = model::slot_of("a"),
                                                          .keys = {.all = {{key}}},
                                                          .changes = encode(changes)};
        const auto reply = co_await one.node.coordinator.ask_partition(call, one.context().budget);
        co_return std::pair(call, reply.value().at);
    }

    static Task<std::string> get(Shopper one, std::string target, std::string login = "") {
        admin::HttpQuestion question{.target = std::move(target)};
        if (!login.empty()) {
            question.fields.push_back({"Authorization", "Basic " + wire::to_base64(login)});
        }
        co_return (co_await ask_http(one.node.world, one.node.world.node().value, question, 10s))
            .body;
    }

    // Returns the values of those metrics of transactions: "1 0".
    static Task<std::string> metrics(Shopper one, std::vector<std::string> names) {
        const std::string all = co_await get(one, "/metrics");
        std::string values;
        for (const std::string& name : names) {
            const std::size_t from = all.find(' ', all.find("\ndistkv_txn_" + name + " "));
            values += all.substr(from, all.find('\n', from) - from);
        }
        co_return values.substr(1);
    }

    static Task<void> await_any(Shopper one, std::string metric) {
        while (co_await metrics(one, {metric}) == "0") {
            co_await one.node.world.sleep_for(5ms);
        }
    }

    // Returns "driver state waiters: key waiters key waiters; " for each attempt.
    static std::string held_in(const admin::TransactionList& list) {
        std::string text;
        for (const admin::TransactionInfo& one : list.transactions) {
            text += to_string(one.driver) + " " + admin::plain_text(admin::to_json(one.state)) +
                    " " + std::to_string(one.waiters) + ":";
            for (const admin::TransactionPart& part : one.partitions) {
                for (const admin::HeldKey& held : part.keys) {
                    text += " " + held.key.value() + " " + std::to_string(held.waiters);
                }
                text += part.waits_for ? " waits for " + part.waits_for->substr(0, 3) : "";
            }
            text += "; ";
        }
        return text + (list.truncated ? "more" : "all");
    }
    static Task<admin::TransactionList> held(Shopper one, std::string query = "",
                                             std::string login = "") {
        const std::string body = co_await get(one, "/v1/transactions" + query, login);
        const auto list = admin::from_json<admin::TransactionList>(body);
        EXPECT_TRUE(list.has_value()) << body;
        co_return list.value_or(admin::TransactionList());
    }
};

TEST(HeldKeys, AnyNodeTellsWhoHoldsAndWhoWaits) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(14s, Shop::kThird, [](Shopper clerk) -> Task<void> {
        const admin::HttpQuestion add_user{
            .method = "POST",
            .target = "/v1/commands/shop",
            .body = R"({"command":["ACL","SETUSER","u","on",">pw","~a","+get","+admin|keyspace"]})",
            .is_json = true};
        EXPECT_EQ((co_await ask_http(clerk.node.world, Shop::kThird, add_user, 3s)).status, 200);
    });
    shop.act(Shop::kBefore, Shop::kOldHome, [](Shopper one) -> Task<void> {
        co_await Shop::lock(one, "b", one.node.clock.stamp_now().value());
        EXPECT_TRUE(co_await Shop::transfer(one)) << "the lock lapses";
        EXPECT_EQ(co_await Shop::metrics(one, {"requests_total", "commits_total", "waiters"}),
                  "1 1 0");
        EXPECT_GT(std::stod(co_await Shop::metrics(one, {"lock_wait_seconds_total"})), 1.9);
    });
    shop.act(Shop::kBefore + 130ms, Shop::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await Shop::metrics(one, {"locks", "waiters", "intents"}), "2 1 0");
    });
    shop.act(Shop::kBefore + 130ms, Shop::kThird, [](Shopper clerk) -> Task<void> {
        const admin::TransactionList list = co_await Shop::held(clerk);
        EXPECT_EQ(Shop::held_in(list), "7 locking 1: b 1; 1 locking 0: waits for 7-7 a 0; all");
        EXPECT_TRUE(list.unanswered.empty());
        EXPECT_GE(list.transactions.at(0).age_ms, 130);
        EXPECT_EQ(
            Shop::held_in(co_await Shop::held(clerk, "?attempt=" + list.transactions[0].attempt)),
            "7 locking 1: b 1; all");
        EXPECT_EQ(Shop::held_in(co_await Shop::held(clerk, "?limit=1")), "7 locking 1: b 1; more");
        EXPECT_EQ(Shop::held_in(co_await Shop::held(clerk, "?keyspace=default")), "all");
        EXPECT_EQ(Shop::held_in(co_await Shop::held(clerk, "", "u:pw")),
                  "7 locking 1:; 1 locking 0: waits for 7-7 a 0; all");
    });
    shop.play();
}

TEST(HttpTransactionsOfNodes, AnotherNodeNamesTheRightOne) {
    TwoAccounts shop(Acknowledge::kAsync);
    shop.act(TwoAccounts::kBefore, TwoAccounts::kThird, [](Shopper one) -> Task<void> {
        World& world = one.node.world;
        admin::HttpQuestion question{.method = "POST", .target = "/v1/txn/shop/begin"};
        admin::HttpCallResult said = co_await ask_http(world, 1, question, 1s);
        question.target =
            "/v1/txn/shop/" + *wire::parse_json(said.body)->find("id")->text() + "/commit";
        said = co_await ask_http(world, 3, question, 1s);
        EXPECT_EQ(said.status, 421);
        EXPECT_EQ(said.problem(), "the transaction began at node 1; send its requests there");
        EXPECT_EQ((co_await ask_http(world, 1, question, 1s)).status, 204);
    });
    shop.play();
}

// Tokyo fetches the key from Virginia, which takes a while.
TEST(HttpTransactionsOfNodes, ServeOneRequestAtATime) {
    TwoAccounts shop(Acknowledge::kAsync);
    admin::HttpQuestion question{.method = "POST", .target = "/v1/txn/shop/begin"};
    shop.act(TwoAccounts::kBefore, TwoAccounts::kThird, [&](Shopper one) -> Task<void> {
        World& world = one.node.world;
        const admin::HttpCallResult said = co_await ask_http(world, 3, question, 1s);
        question.target = "/v1/txn/shop/" + *wire::parse_json(said.body)->find("id")->text();
        admin::HttpQuestion write = question;
        write.body = R"({"command":["INCR","a"]})";
        question.target += "/commit";
        EXPECT_EQ((co_await ask_http(world, 3, write, 1s)).status, 200);
        EXPECT_EQ((co_await ask_http(world, 3, question, 1s)).status, 204);
    });
    shop.act(TwoAccounts::kBefore + 50ms, TwoAccounts::kThird, [&](Shopper one) -> Task<void> {
        const admin::HttpCallResult said = co_await ask_http(one.node.world, 3, question, 1s);
        EXPECT_TRUE(said.is_problem(http::Problem::kTransactionBusy)) << said.body;
    });
    shop.play();
}

// The prepare waits for a standby that is cut off.
TEST(HeldKeys, AnIntentShowsAndSoDoSilentNodes) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kSync);
    shop.act(Shop::kSplit, Shop::kOldHome,
             [](Shopper one) -> Task<void> { EXPECT_FALSE(co_await Shop::transfer(one)); });
    shop.act(Shop::kSplit + 100ms, Shop::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await Shop::metrics(one, {"locks", "intents", "decisions"}), "1 1 0");
        const admin::TransactionList list = co_await Shop::held(one);
        EXPECT_EQ(Shop::held_in(list), "1 prepared 0: b 0 a 0; all");
        EXPECT_EQ(admin::to_json(list.unanswered).line(), "[2,3]");
    });
    shop.play();
}

TEST(StepsOfTransactions, WaitForTheStandbysEvenAtQuorum) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kSync, 2);
    shop.act(Shop::kBefore, Shop::kOldHome, [](Shopper one) -> Task<void> {
        World& world = one.node.world;
        const MonoTime began = world.mono_now();
        EXPECT_EQ(co_await one.add("c", 1), "1");
        const Duration round_trip = world.mono_now() - began;
        EXPECT_TRUE(co_await Shop::transfer(one, model::WriteLevel::kQuorum));
        EXPECT_GT(world.mono_now() - began - round_trip, round_trip * 3 / 2);
    });
    shop.play();
}

TEST(StepsOfTransactions, ANewLeaderEndsWhatTheDriverHasLeft) {
    using Shop = TwoAccounts;
    for (const bool is_decided : {false, true}) {
        Shop shop(Acknowledge::kSync, 2);
        shop.mend_the_split();
        shop.spawn_at(Shop::kMended, Shop::kOldHome,
                      [](node::Running& node) -> Task<void> { co_await Shop::transfer({node}); });
        shop.act(Shop::kMended, Shop::kOldHome, [&](Shopper one) -> Task<void> {
            co_await Shop::await_any(one, is_decided ? "decisions" : "intents");
            shop.crash(1ms, Shop::kOldHome);
        });
        shop.act(Shop::kMended + 10s, Shop::kOldHome, [&](Shopper one) -> Task<void> {
            EXPECT_EQ(co_await Shop::metrics(one, {"intents", "decisions"}), "0 0");
            EXPECT_EQ(co_await one.get("b"), is_decided ? "5" : "nil");
        });
        shop.play();
    }
}

TEST(StepsOfTransactions, AReadAtABranchWaitsForNoLaterIntent) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(Shop::kBefore, Shop::kNewHome, [](Shopper one) -> Task<void> {
        World& world = one.node.world;
        auto [found, at] = co_await Shop::prepare(one, "{b}1");
        co_await world.sleep_for(100ms);
        int answered = 0;
        const auto read = [&](model::Level level, Hlc seen) -> Task<void> {
            model::Request request{.context = one.context(),
                                   .ops = {{"{b}1", model::Get()}, {"{b}2", model::Get()}}};
            request.context.level = level;
            request.context.age_max_ms = 5000;
            request.context.seen = seen;
            answered += (co_await one.node.coordinator.execute(request)) ? 1 : 0;
        };
        world::Scope readers(world.scheduler());
        readers.spawn("bounded", read(model::Level::kBounded, {}));
        readers.spawn("session", read(model::Level::kSession, at));
        co_await Shop::prepare(one, "{b}2");
        EXPECT_EQ(answered, 0);
        found.step = partition::Abort();
        EXPECT_TRUE(co_await one.node.coordinator.ask_partition(found, one.context().budget));
        co_await world.sleep_for(100ms);
        EXPECT_EQ(answered, 2);
    });
    shop.play();
}

// The client's region is paused, so its branches have nothing of the transaction.
TEST(StepsOfTransactions, CountAsTheirClientsOwnWritesInEveryPartition) {
    ThreeNodes planet(1, 60s, three_continents(), true);
    planet.act(12s, 3, [&planet](node::Running& node) -> Task<void> {
        co_await ThreeNodes::pause(node, "asia-pac");
        co_await node.world.sleep_for(1s);
        Talk talk(planet, node.world);
        EXPECT_EQ(co_await talk.say(2, "CONSISTENCY session"), "OK");
        EXPECT_EQ(co_await talk.say(2, "MULTI, SET a 1, SET b 1, EXEC, GET b"), "\"1\"");
        EXPECT_EQ(co_await talk.say(2, "WITH eventual GET b"), "(nil)");
    });
    planet.play();
}

TEST(StepsOfTransactions, CountAsTheWritesOfTheirRequestInTheRpo) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(Shop::kSplit, Shop::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_TRUE(co_await Shop::transfer(one));
        co_await one.node.world.sleep_for(100ms);
        const std::string shown = co_await Shop::get(one, "/metrics");
        EXPECT_TRUE(shown.contains("distkv_rpo_writes{keyspace=\"shop\"} 2\n"))
            << shown.substr(shown.find("distkv_rpo"), 600);
    });
    shop.play();
}

// Each step waits for a standby, so some transaction is between two steps at any time.
TEST(StepsOfTransactions, GoOnWhenTheHomeMoves) {
    ThreeNodes planet(1, 60s, three_continents(), true);
    planet.act(12s, 1, [](node::Running& node) {
        return ThreeNodes::protect(node, Acknowledge::kSync, 5s);
    });
    planet.set_regions_at(22s, 3, {"eu-west", "us-east", "asia-pac"});
    planet.act(20s, 3, [](node::Running& node) -> Task<void> {
        const directory::State& state = node.directory.state();
        const KeyspaceId keyspace = state.keyspace_named("default").value();
        const MonoTime until = node.world.mono_now() + 10s;
        const auto count = [&](std::string own) -> Task<void> {
            const std::vector<model::Op> ops{{"{a}" + own, model::Increment{1}},
                                             {"{b}" + own, model::Increment{1}}};
            for (std::int64_t n = 1; node.world.mono_now() < until; ++n) {
                const auto budget = time::Budget::starting(node.world.mono_now(), 5s);
                const auto reply = co_await node.coordinator.execute(
                    {.context = {.keyspace = keyspace, .budget = budget}, .ops = ops});
                EXPECT_EQ(std::get<std::int64_t>(reply.value().answers[0].answer), n);
                EXPECT_EQ(std::get<std::int64_t>(reply.value().answers[1].answer), n);
            }
        };
        world::Scope clients(node.world.scheduler());
        for (int i = 0; i < 8; ++i, co_await node.world.sleep_for(37ms)) {
            clients.spawn("client", count(std::to_string(i)));
        }
        co_await clients.join();
        const directory::State& after = node.directory.state();
        EXPECT_EQ(after.find(after.branch_of(keyspace, model::slot_of("b")).value())->region,
                  after.region_named("eu-west"));
    });
    planet.play();
}

TEST(LostTransactions, AreListedTogetherAndNoRuleAppliesThem) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(Shop::kSplit, Shop::kOldHome, [](Shopper one) -> Task<void> {
        EXPECT_TRUE(co_await Shop::transfer(one));
        EXPECT_EQ(co_await one.add("c", 1), "1");
        EXPECT_EQ(co_await one.add("b", 1), "6");
        EXPECT_EQ(co_await Shop::metrics(one, {"decisions"}), "1");
    });
    shop.act(Shop::kSettled, Shop::kThird, [](Shopper clerk) -> Task<void> {
        // A transaction stands where its finish does, and that races with the write of c.
        const std::string listed = co_await clerk.orphans({"key", "by", "part", "state"});
        EXPECT_TRUE(listed == "c 1 applied; a -5 decided open; b 5 finished open; b 1 open" ||
                    listed == "a -5 decided open; b 5 finished open; c 1 applied; b 1 open")
            << listed;
        EXPECT_EQ(co_await clerk.get("a"), "nil");
        EXPECT_EQ(co_await clerk.get("b"), "nil");
        std::string ids = co_await clerk.orphans({"transaction"});
        ids.erase(0, ids.find_first_of("123456789"));  // The first orphan is of no transaction.
        const auto parts = admin::from_json<admin::OrphanList>(
            co_await Shop::get(clerk, "/v1/orphans?transaction=" + ids.substr(0, ids.find(';'))));
        for (const admin::OrphanInfo& part : parts.value().orphans) {
            co_await clerk.resolve(R"({"rule":"sum","id":")" + part.id + "\"}");
        }
        EXPECT_EQ(co_await clerk.get("a"), "-5");
        EXPECT_EQ(co_await clerk.get("b"), "6") << "the rule has added the later write";
    });
    shop.play();
}

TEST(LostTransactions, APartThatWasOnlyPreparedIsListed) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(Shop::kSplit, Shop::kOldHome, [&shop](Shopper one) -> Task<void> {
        EXPECT_TRUE(co_await Shop::transfer(one));
        shop.at(0s, [](ThreeNodes& its) { its.planet().node({Shop::kOldHome}).crash(); });
    });
    shop.at(Shop::kReturns, [](ThreeNodes& its) { its.planet().node({Shop::kOldHome}).start(); });
    shop.act(Shop::kSettled, Shop::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "by", "part", "acknowledged", "state"}),
                  "b 5 prepared maybe open; a -5 decided maybe open");
    });
    shop.play();
}

// The owner's old home has nothing that the new one lacks, so it lists nothing.
TEST(LostTransactions, ASuccessorListsAnIntentThatLosesItsDecision) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kAsync);
    shop.act(Shop::kSplit - 1s, Shop::kOldHome,
             [](Shopper one) -> Task<void> { co_await Shop::prepare(one, "b"); });
    shop.act(Shop::kReturns - 1s, Shop::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "part", "state"}), "b prepared open");
        const auto report =
            admin::from_json<admin::FailoverList>(co_await Shop::get(clerk, "/v1/failovers"));
        const admin::FailoverInfo& failover =
            *std::ranges::find(report.value().failovers, "shop", &admin::FailoverInfo::keyspace);
        EXPECT_TRUE(failover.cut && !failover.may_be_torn);
    });
    shop.play();
}

// The new home can finish only with the old one as its standby, which must list its orphans first.
TEST(LostTransactions, AFinishThatOnlyTheOldHomeHasIsNoOrphan) {
    using Shop = TwoAccounts;
    Shop shop(Acknowledge::kSync, 2);
    shop.act(Shop::kSplit - 500ms, Shop::kOldHome, [&shop](Shopper one) -> Task<void> {
        EXPECT_TRUE(co_await Shop::transfer(one));
        shop.cut({Shop::kOldHome}, {Shop::kNewHome});
        shop.cut({Shop::kOldHome}, {Shop::kThird});
    });
    shop.act(Shop::kSettled, Shop::kThird, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.get("a"), "-5");
        EXPECT_EQ(co_await clerk.get("b"), "5");
        EXPECT_EQ(co_await clerk.orphans({"key"}), "");
    });
    shop.play();
}

}  // namespace
}  // namespace distkv::scenario::test
