// Tests how a leader stamps writes and closes time. Sessions in other regions rely on both.
#include "partition/leader_test.h"
#include "world/deadline.h"

namespace distkv::partition {
namespace {

using namespace test;

// Returns whether the time that is closed while a write is in flight lies before that write.
bool closes_before_what_is_on_its_way() {
    bool before = false;
    on_a_leader([&](Leader& leader) -> Task<void> {
        std::vector<Result<Reply>> replies;
        co_await ask(leader, request_of({{.key = "a", .action = Set{.value = "1"}}}, 1), replies);
        const Hlc first = leader.partitions.recency.close(test::kGroup).closed;
        co_await leader.world.sleep_for(100ms);  // There is a ceiling now.
        EXPECT_GT(leader.partitions.recency.close(test::kGroup).closed, first)
            << "time goes on where nobody writes";

        leader.held_up = true;
        world::Scope scope(leader.world.scheduler());
        scope.spawn("write", ask(leader, request_of({{.key = "b", .action = Set{.value = "1"}}}, 2),
                                 replies));
        co_await leader.world.sleep_for(10ms);
        const Hlc closed = leader.partitions.recency.close(test::kGroup).closed;
        leader.held_up = false;
        co_await scope.join();
        before = closed < replies.at(1)->at;
    });
    return before;
}

TEST(Stamps, NoTimeIsClosedBehindWhatIsOnItsWay) {
    EXPECT_TRUE(closes_before_what_is_on_its_way());
}

// Returns how far ahead of the clock a write is stamped, if its client has seen `seen_ahead`.
Duration stamped_ahead(Duration seen_ahead) {
    Duration ahead{};
    on_a_leader([&](Leader& leader) -> Task<void> {
        const WallTime now = leader.world.wall_now();
        Request request = request_of({{.key = "a", .action = Set{.value = "1"}}}, 1);
        request.context.seen = Hlc::at(now + seen_ahead);
        ahead = (co_await served(leader, std::move(request))).at.physical() - now;
    });
    return ahead;
}

TEST(Stamps, AWriteComesAfterWhatItsClientHasSeen) {
    EXPECT_LT(stamped_ahead(-1s), 500ms);
    EXPECT_GT(stamped_ahead(1s), 999ms);
}

TEST(Stamps, AWriteWaitsForASessionThatIsFarAheadAndNoSessionDragsTheClock) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Hlc began = Hlc::at(leader.world.wall_now());
        std::vector<Result<Reply>> replies;
        const auto write = [&](Hlc seen) {
            Request request =
                request_of({{.key = "a", .action = Set{.value = "1"}}}, replies.size() + 1);
            request.context.seen = seen;
            return ask(leader, std::move(request), replies);
        };
        const auto code_of = [&](std::size_t n) {
            return replies.at(n) ? std::nullopt : std::optional(replies.at(n).error().code);
        };
        co_await write(began.ahead_by(1h));
        EXPECT_EQ(code_of(0), Errc::kInvalid);
        co_await write(began.ahead_by(1900ms));
        co_await write(began.ahead_by(3800ms));
        EXPECT_EQ(code_of(2), Errc::kRetry) << "small steps do not add up";
        co_await write({});
        EXPECT_LT(replies.at(3).value().at, began.ahead_by(2s));
        co_await leader.world.sleep_for(2s);
        co_await write(began.ahead_by(3800ms));
        EXPECT_GT(replies.at(4).value().at, began.ahead_by(3800ms));
    });
}

// Returns whether a new home stamps its writes above what the former home has promised.
bool stamps_above_the_former_home() {
    bool above = false;
    on_a_leader([&](Leader& leader) -> Task<void> {
        const Hlc promised = Hlc::at(leader.world.wall_now() + 1s);
        GroupState state = state_of(0, model::kSlots);
        state.epoch += 1;
        state.follows = {9};
        EXPECT_TRUE((co_await leader.partitions.writes.configure(test::kGroup, state)).has_value());
        state.epoch += 1;
        state.follows = {};
        state.after = promised;
        EXPECT_TRUE((co_await leader.partitions.writes.configure(test::kGroup, state)).has_value());
        const Reply written =
            co_await serve_op(leader, {.key = "a", .action = Set{.value = "1"}}, 1);
        above = written.at > promised;
    });
    return above;
}

TEST(Stamps, OfANewHomeLieAboveThoseOfTheFormerOne) {
    EXPECT_TRUE(stamps_above_the_former_home());
}

TEST(Stamps, ASealedHomeTakesAndPromisesNothingMore) {
    on_a_leader([](Leader& leader) -> Task<void> {
        EXPECT_FALSE(leader.partitions.writes.promised(test::kGroup).has_value())
            << "it takes writes";
        std::vector<Result<Reply>> replies;
        const Set set{.value = "1"};
        co_await ask(leader, request_of({{.key = "a", .action = set}}, 1), replies);
        const Hlc closed = leader.partitions.recency.close(test::kGroup).closed;
        GroupState state = state_of(0, model::kSlots);
        state.sealed = true;
        EXPECT_TRUE((co_await leader.partitions.writes.configure(test::kGroup, state)).has_value());
        EXPECT_GE(*leader.partitions.writes.promised(test::kGroup), closed);

        Request past = request_of({{.key = "a", .action = Get{}}});
        past.context.as_of = Hlc::at(leader.world.wall_now());
        Request eventual = request_of({{.key = "a", .action = Get{}}});
        eventual.context.level = model::Level::kEventual;
        co_await ask(leader, request_of({{.key = "a", .action = set}}, 2), replies);
        co_await ask(leader, request_of({{.key = "a", .action = Get{}}}), replies);
        co_await ask(leader, std::move(past), replies);
        co_await ask(leader, std::move(eventual), replies);
        for (const std::size_t refused : {1, 2, 3}) {
            EXPECT_EQ(replies.at(refused).error().code, Errc::kRetry);
        }
        EXPECT_TRUE(replies.at(4).has_value());
        const model::Scan scan{.context = {.keyspace = {1}}, .policy_version = 1, .keys_min = 1};
        EXPECT_FALSE((co_await leader.partitions.reads.scan(test::kGroup, scan)).has_value());
    });
}

// The caller stops waiting for a new epoch, and proposes a seal behind it. An audit ends a batch,
// so the epoch is applied without the seal.
TEST(Stamps, AProposedSealStillHoldsWhenANewEpochIsApplied) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        const auto propose = [&]() -> Task<void> {
            const Result<void> decided = co_await world::with_deadline(
                leader.world.scheduler(), leader.world.mono_now() + 50ms,
                leader.partitions.writes.configure(test::kGroup, state));
            EXPECT_FALSE(decided.has_value());
        };
        leader.held_up = true;
        ++state.epoch;
        co_await propose();
        leader.applies_until =
            leader.partitions.replicas.append_control(test::kGroup, Audit{}).value().index;
        state.sealed = true;
        co_await propose();
        leader.held_up = false;
        co_await leader.world.sleep_for(300ms);
        const GroupState applied = leader.store.find(test::kGroup)->now().state;
        EXPECT_EQ(applied.epoch, state.epoch);
        EXPECT_FALSE(applied.sealed);

        const Request request = request_of({op_of("SET a 1")}, 1);
        const Result<Reply> reply =
            co_await world::with_deadline(leader.world.scheduler(), leader.world.mono_now() + 50ms,
                                          run(leader.partitions, request));
        EXPECT_TRUE(!reply && reply.error().detail.contains("is moving"));
    });
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, TimeThatIsClosedTooEarlyIsNoticed) {
    const base::PlantedBug bug("partition_closes_too_early");
    EXPECT_FALSE(closes_before_what_is_on_its_way());
}

TEST(PlantedBugs, AWriteBeforeWhatItsClientHasSeenIsNoticed) {
    const base::PlantedBug bug("partition_ignores_what_writers_saw");
    EXPECT_LT(stamped_ahead(1s), 500ms);
}

TEST(PlantedBugs, ANewHomeThatStampsBelowTheFormerOneIsNoticed) {
    const base::PlantedBug bug("partition_forgets_former_promises");
    EXPECT_FALSE(stamps_above_the_former_home());
}
#endif

}  // namespace
}  // namespace distkv::partition
