// A failover with loss leaves a keyspace as it was at one moment.
#include <gtest/gtest.h>

#include "scenario/failover/split_brain_test.h"

namespace distkv::scenario::test {
namespace {

// One of two partitions is written until the split. Its later writes are stamped ahead of the
// other one's closed time, so it must take them back.
class BusyShop : public SplitBrain {
public:
    explicit BusyShop(std::uint64_t regions = 3, model::WriteLevel level = {})
        : SplitBrain(directory::Acknowledge::kAsync, directory::OrphanRule::kReview, regions, 2) {
        act(kSplit - 300ms, kOldHome, [this, level](Shopper one) -> Task<void> {
            world::Scope sales(one.node.world.scheduler());
            for (int i = 0; i < kSales; ++i) {
                sales.spawn("sale", sell(one, i, level));
                sales.spawn("neighbour", sell_nothing(one));
                co_await one.node.world.sleep_for(3ms);
            }
            co_await sales.join();
        });
    }

    // Returns what is wrong with the keys in the clerk's region.
    Task<std::string> audit(Shopper clerk) const {
        const directory::Failover failover = last_failover(clerk);
        // A restart of the new home may begin a further failover, which loses nothing.
        const auto has_loss = [](const directory::Failover& one) {
            return one.lossy > 0 || one.cause == directory::FailoverCause::kOldDisk;
        };
        const directory::Keyspace& shop =
            *clerk.node.directory.state().find(clerk.context().keyspace);
        EXPECT_EQ(std::ranges::count_if(shop.failovers, has_loss), 1)
            << "what a cut takes back is no loss to an old disk";
        const auto kept =
            std::ranges::count_if(stamps_, [&](Hlc at) { return at <= failover.kept_until; });
        model::Context context = clerk.context();
        context.level = model::Level::kEventual;
        const std::vector<model::Op> gets{
            {"{a}sold", model::Get{}}, {item(kept - 1), model::Get{}}, {item(kept), model::Get{}}};
        const model::Reply reply =
            (co_await clerk.node.coordinator.execute({.context = context, .ops = gets})).value();
        std::string seen = failover.is_cut ? "cut" : "not cut";
        for (const model::OpReply& each : reply.answers) {
            seen += ", " + std::get<model::MaybeBytes>(each.answer).value_or("nil");
        }
        for (const auto& [group, machine] : clerk.node.store.machines()) {
            const partition::Record& record = machine->now();
            if (record.state.keyspace == context.keyspace && record.counts.keys > 0) {
                seen += ", " + std::to_string(record.counts.keys) + " keys";
            }
        }
        co_return seen == "cut, " + std::to_string(kept) + ", held, nil, 2 keys" ? "" : seen;
    }

    // The restart empties the buffer pool, long after replaced rows were removed.
    std::string ending() {
        std::string wrong;
        const auto look = [&](Shopper clerk) -> Task<void> { wrong += co_await audit(clerk); };
        act(kReturns - 1s, kNewHome, look);
        crash(kSettled - 6s, kNewHome);
        act(kSettled, kNewHome, look);
        act(kSettled, kOldHome, look);
        play();
        return wrong;
    }

    static directory::Failover last_failover(const Shopper& clerk) {
        return clerk.node.directory.state().find(clerk.context().keyspace)->failovers.at(0);
    }
    std::uint64_t taken_back() {
        return planet().marks_at_the_end()[std::to_underlying(world::Mark::kWritesTakenBack)];
    }

    static constexpr int kSales = 110;

private:
    static std::string item(std::int64_t number) { return "{a}" + std::to_string(number); }

    Task<void> sell(Shopper one, int number, model::WriteLevel level) {
        model::Context context = one.context();
        context.write_level = level;
        if (number >= kSales / 2) {
            context.seen = Hlc::at(one.node.clock.stamping_wall() + 300ms);
        }
        const model::Set hold{.value = "held",
                              .lifetime = {model::Lifetime::Kind::kFor, 3'600'000}};
        const std::vector<model::Op> ops{{"{a}sold", model::Increment{1}},
                                         {item(number - 1), model::Remove{}},
                                         {item(number), hold}};
        if (const auto reply =
                co_await one.node.coordinator.execute({.context = context, .ops = ops})) {
            stamps_.push_back(reply->at);
        }
    }

    // This write shares a log entry with a sale.
    static Task<void> sell_nothing(Shopper one) {
        const std::vector<model::Op> ops{{"{a}sold", model::Increment{0}}};
        static_cast<void>(
            co_await one.node.coordinator.execute({.context = one.context(), .ops = ops}));
    }

    std::vector<Hlc> stamps_;
};

TEST(Cut, SurvivorsTakeBackWhatTheyHaveAboveIt) {
    BusyShop shop;
    shop.act(BusyShop::kReturns - 1s, BusyShop::kThird, [&](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await shop.audit(clerk), "");
        EXPECT_TRUE((co_await clerk.orphans({"key", "by"})).contains("{a}sold 1"));
    });
    shop.act(BusyShop::kSettled + 2s, BusyShop::kThird, [](Shopper clerk) -> Task<void> {
        static_cast<void>(co_await clerk.resolve(R"({"keyspace":"shop","rule":"sum"})"));
        EXPECT_EQ(co_await clerk.get("{a}sold"), std::to_string(BusyShop::kSales));
    });
    EXPECT_EQ(shop.ending(), "");
    EXPECT_EQ(shop.taken_back(), 2);
}

TEST(CutLong, ARetryOfAWriteThatWasTakenBackHappensOnce) {
    BusyShop shop(2);
    model::Request request{.ops = {{"{a}retried", model::Increment{1}}}};
    shop.act(BusyShop::kSplit - 100ms, BusyShop::kOldHome, [&](Shopper one) -> Task<void> {
        request.id = {BusyShop::kOldHome, 77, one.node.clock.stamp_now().value().word};
        request.context = one.context();
        EXPECT_TRUE((co_await one.node.coordinator.execute(request)).has_value());
    });
    shop.act(BusyShop::kSplit + 5s, BusyShop::kNewHome, [&](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.ask("{a}retried", model::Get{}, 30s), "nil");
        co_await one.node.world.sleep_for(2s);
        request.context = one.context();
        EXPECT_TRUE((co_await one.node.coordinator.execute(request)).has_value());
    });
    // The old home has not listed its orphans yet. It may list the write again, as unsure.
    shop.act(BusyShop::kReturns + 2s, BusyShop::kNewHome, [](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.get("{a}retried"), "1");
        const std::string listed = co_await clerk.orphans({"key"});
        EXPECT_TRUE(listed.contains("sold") && !listed.contains("retried")) << listed;
    });
    shop.play();
}

TEST(CutLong, TheOnlySurvivorMakesItAfterARestart) {
    BusyShop shop(2);
    shop.crash(BusyShop::kSplit + 3s, BusyShop::kNewHome);
    EXPECT_EQ(shop.ending(), "");
    EXPECT_EQ(shop.taken_back(), 1);
}

TEST(CutLong, AStrongWriteIsNeverTakenBack) {
    BusyShop shop(2, model::WriteLevel::kStrong);
    shop.act(BusyShop::kTakenOver, BusyShop::kNewHome, [](Shopper clerk) -> Task<void> {
        EXPECT_NE(co_await clerk.get("{a}sold"), "failed");
        EXPECT_FALSE(BusyShop::last_failover(clerk).is_cut);
    });
    shop.play();
    EXPECT_EQ(shop.taken_back(), 0);
}

TEST(Cut, AStrongWriteThatChangesNothingMakesEarlierOnesFirm) {
    SplitBrain shop(directory::Acknowledge::kAsync, directory::OrphanRule::kReview, 2);
    shop.act(SplitBrain::kBefore, SplitBrain::kOldHome, [&shop](Shopper one) -> Task<void> {
        EXPECT_EQ(co_await one.set("k", "v"), "ok");
        EXPECT_EQ(co_await one.ask("k", model::Remove{}), "1");
        model::Context strong = one.context();
        strong.write_level = model::WriteLevel::kStrong;
        const std::vector<model::Op> again{{"k", model::Remove{}}};
        const Hlc at =
            (co_await one.node.coordinator.execute({.context = strong, .ops = again})).value().at;
        const directory::State& state = one.node.directory.state();
        const GroupId branch =
            *state.followers_of(state.branches_in(strong.keyspace).front()).begin();
        EXPECT_GE(shop.running(SplitBrain::kNewHome)->store.find(branch)->now().cuts.firm, at);
    });
    shop.play();
}

#if DISTKV_MUTANTS
TEST(CutLong, PlantedBugsAreFound) {
    for (const char* name : {"partition_skips_the_cut", "partition_trims_what_shows_again",
                             "partition_trims_before_it_is_firm"}) {
        const base::PlantedBug bug(name);
        EXPECT_NE(BusyShop().ending(), "") << name;
    }
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
