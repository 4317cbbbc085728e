// What the steps of a transaction wait for, and who waits for them.
#include "model/slot.h"
#include "partition/txn/participant_test.h"
#include "world/deadline.h"

namespace distkv::partition::test {
namespace {

constexpr GroupId kPlayedStandby{2};

template <class T>
Task<bool> keeps_waiting(Leader& leader, Task<Result<T>> task) {
    const MonoTime due = leader.world.mono_now() + 100ms;
    static_cast<void>(
        co_await world::with_deadline(leader.world.scheduler(), due, std::move(task)));
    co_return leader.world.mono_now() >= due;
}

Task<bool> step_waits(const PlayedAttempt& attempt, decltype(TxnCall::step) step) {
    const TxnCall call = attempt.call_of(std::move(step));
    Leader& leader = attempt.leader;
    co_return co_await keeps_waiting(leader, leader.partitions.participant.serve(kGroup, call));
}

// Returns the stamp of the decision, once it is applied.
Task<Hlc> decide_for(PlayedAttempt& attempt, Decide decide) {
    co_await attempt.lock("first");
    const TxnCall call = attempt.call_of(Inquire{});
    decide.decision = {.attempt = call.attempt, .owners = {{5}}};
    Participant& participant = attempt.leader.partitions.participant;
    EXPECT_TRUE(co_await participant.decide(kGroup, call, attempt.fetched.hold, decide));
    co_await attempt.leader.world.sleep_for(100ms);
    co_return decide.decision.at;
}

// The standby reports that it has all that is applied.
void standby_catches_up(Leader& leader) {
    const Record& record = leader.store.find(kGroup)->now();
    leader.partitions.standbys.take_receipt(kGroup,
                                            {.epoch = record.state.epoch,
                                             .follower = kPlayedStandby,
                                             .newest = record.seen.newest(),
                                             .permits_until = leader.world.mono_now() + 1h});
}

Task<void> add_standby(Leader& leader) {
    GroupState state = state_of(0, model::kSlots);
    state.has_branches = state.has_standbys = true;
    state.standbys = {kPlayedStandby};
    EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
    standby_catches_up(leader);
}

// The first fetch comes again, and its new lock has the number of the old one.
TEST(TxnSteps, ALockOfAnEarlierTermOrEpochIsLost) {
    on_one_node([](World& world) -> Task<void> {
        Hold old;
        const auto lock_again = [&old](Leader& leader) -> Task<void> {
            PlayedAttempt attempt{leader, 1};
            co_await attempt.lock("k");
            if (old != Hold()) {
                EXPECT_EQ(attempt.fetched.hold.number, old.number);
                EXPECT_EQ((co_await attempt.ask(Fetch{{1}, old, {{"k", {}}}})).status,
                          Status::kLost);
                EXPECT_EQ((co_await attempt.ask(Prepare{.hold = old})).status, Status::kLost);
            }
            old = attempt.fetched.hold;
        };
        co_await lead(world, lock_again);
        co_await lead(world, [&](Leader& leader) -> Task<void> {
            co_await lock_again(leader);
            GroupState state = state_of(0, model::kSlots);
            ++state.epoch;
            EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
            co_await lock_again(leader);
        });
    });
}

TEST(TxnSteps, ALapsedLockIsLostIfItsOwnPrepareEvicts) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.limit = {.bytes = 1000, .eviction = model::Eviction::kAllkeysRandom};
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        const std::string value(600, 'v');
        co_await served(leader, request_of({op_of("SET k " + value)}));
        co_await served(leader, request_of({op_of("SET other " + value)}));
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        const Prepare prepare = attempt.setting("k", "5");
        co_await leader.world.sleep_for(2 * kLockLapse);
        EXPECT_EQ((co_await attempt.ask(prepare)).status, Status::kLost);
        EXPECT_TRUE(transactions_at(leader).intents().empty());
    });
}

TEST(TxnSteps, AStepAtTheEndOfAllStampsIsRefused) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        Prepare prepare = attempt.setting("k", "5");
        prepare.committed_until = time::kHlcMax;
        const TxnCall call = attempt.call_of(prepare);
        const Result<TxnReply> reply = co_await leader.partitions.participant.serve(kGroup, call);
        EXPECT_TRUE(!reply && reply.error().code == Errc::kInvalid);
    });
}

TEST(TxnSteps, ALockLastsUntilItsEntryIsApplied) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        leader.held_up = true;
        EXPECT_TRUE(co_await step_waits(attempt, attempt.setting("k", "5")));
        Bystander write(leader, request_of({op_of("INCR k")}));
        co_await leader.world.sleep_for(2 * kLockLapse);
        leader.held_up = false;
        co_await attempt.ask(Finish{});
        EXPECT_TRUE(co_await write.is_answered());
        EXPECT_EQ(write.value(), ":6\r\n");
    });
}

TEST(TxnSteps, ADecisionCountsOnlyForItsOwnAttemptOfTheRequest) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt aborted{leader, 1};
        PlayedAttempt decided{leader, 2};
        co_await aborted.prepare("a", "v");
        co_await decided.prepare("b", "v");
        PlayedAttempt at_its_decider{leader, 2};
        co_await decided.ask(Finish{co_await decide_for(at_its_decider, {})});
        EXPECT_NE(transactions_at(leader).intent_on("a"), nullptr);
        EXPECT_EQ(transactions_at(leader).intent_on("b"), nullptr);
        EXPECT_EQ((co_await aborted.ask(Inquire{})).status, Status::kLost);
    });
}

TEST(TxnSteps, EachIsStampedAboveTheOneBefore) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        attempt.fetched.floor = Hlc::at(leader.world.wall_now() + 10s);
        const Hlc prepared = (co_await attempt.ask(attempt.setting("k", "v"))).at;
        EXPECT_GT(prepared, attempt.commit_stamp());
        PlayedAttempt decider{leader, 2};
        const Hlc decided = co_await decide_for(decider, {.above = prepared.ahead_by(10s)});
        EXPECT_GT(decided, prepared.ahead_by(10s));
        const std::vector<AttemptId> finished{{9, 9, 2}};
        EXPECT_TRUE(leader.partitions.participant.forget(kGroup, finished, decided.ahead_by(10s)));
        co_await leader.world.sleep_for(100ms);
        EXPECT_GT(leader.store.find(kGroup)->now().seen.newest(), decided.ahead_by(10s));
    });
}

// ---- Standbys

// The second call finds the intent, or that there is no such intent any more.
TEST(TxnSteps, WaitForTheStandbysAlsoWhenRepeated) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await add_standby(leader);
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        const std::vector<decltype(TxnCall::step)> steps{attempt.setting("k", "v"), Finish{}};
        for (const auto& step : steps) {
            EXPECT_TRUE(co_await step_waits(attempt, step));
            EXPECT_TRUE(co_await step_waits(attempt, step));
            standby_catches_up(leader);
            EXPECT_EQ((co_await attempt.ask(step)).status, Status::kDone);
        }
    });
}

TEST(TxnSteps, AConfirmAndAnInquiryWaitUntilTheStandbysHaveWhatTheyRestOn) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await add_standby(leader);
        Bystander write(leader, request_of({{"k", Set{.value = "v"}}}));
        EXPECT_FALSE(co_await write.is_answered());
        PlayedAttempt reader{leader, 1};
        co_await reader.lock("k");
        EXPECT_TRUE(co_await step_waits(reader, Prepare{.hold = reader.fetched.hold}));
        standby_catches_up(leader);

        PlayedAttempt decided{leader, 2};
        co_await decide_for(decided, {});
        EXPECT_TRUE(co_await step_waits(decided, Inquire{}));
        standby_catches_up(leader);
        EXPECT_EQ((co_await decided.ask(Inquire{})).status, Status::kDone);
    });
}

TEST(TxnSteps, ARetryWaitsUntilTheStandbysHaveTheDecisionEvenAtQuorum) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await add_standby(leader);
        Request request = request_of({{"first", Set{.value = "v"}}}, 1);
        request.context.write_level = model::WriteLevel::kQuorum;
        Reply reply{.answers = {{.answer = MaybeBytes("decided")}}};
        PlayedAttempt attempt{leader, 1};
        co_await decide_for(attempt, {.answers = {{&request, &reply}}});
        Bystander retry(leader, request);
        EXPECT_FALSE(co_await retry.is_answered());
        standby_catches_up(leader);
        EXPECT_TRUE(co_await retry.is_answered());
        EXPECT_EQ(retry.value(), "decided");
    });
}

// The standby has everything up to the moment, so a read of another key does not wait.
TEST(TxnSteps, ASnapshotWaitsUntilTheStandbysHaveTheEntriesThatItShows) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        PlayedAttempt attempt{leader, 1};
        co_await attempt.prepare("k", "new");
        co_await serve_op(leader, {"later", Set{.value = "v"}});
        co_await add_standby(leader);
        EXPECT_TRUE(co_await step_waits(attempt, Finish{}));

        const Hlc moment = attempt.commit_stamp().end_of_micro();
        const PlayedAttempt reader{leader, 2};
        EXPECT_FALSE(co_await step_waits(reader, FetchPast{moment, {{"other", {}}}}));
        EXPECT_TRUE(co_await step_waits(reader, FetchPast{moment, {{"k", {}}}}));
        Request request = request_of({{"k", Get{}}});
        request.context.as_of = moment;
        Bystander read(leader, request);
        EXPECT_FALSE(co_await read.is_answered());
        standby_catches_up(leader);
        EXPECT_TRUE(co_await read.is_answered());
        EXPECT_EQ(read.value(), "new");
    });
}

// ---- Reads

TEST(TxnSteps, APlainGetTakesTheLongWayAtALockOrAnIntent) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto is_quick = [&leader] {
            const model::Context context{.keyspace = {1}};
            Reads& reads = leader.partitions.reads;
            return reads.get_now(kGroup, 1, 0, context, model::slot_of("k"), "k").has_value();
        };
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        EXPECT_TRUE(is_quick());
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        EXPECT_FALSE(is_quick());
        co_await attempt.ask(attempt.setting("k", "new"));
        EXPECT_FALSE(is_quick());
        co_await attempt.ask(Abort{});
        EXPECT_TRUE(is_quick());
    });
}

TEST(TxnSteps, ACountOfKeysWaitsOnlyForTheIntentsThatItFinds) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt found{leader, 1};
        PlayedAttempt later{leader, 2};
        co_await found.prepare("a", "v");
        bool is_counted = false;
        const auto count = [&]() -> Task<void> {
            const model::Scan scan{.context = {.keyspace = {1}}, .policy_version = 1};
            is_counted = (co_await leader.partitions.reads.scan(kGroup, scan)).has_value();
        };
        world::Scope counting(leader.world.scheduler());
        counting.spawn("count", count());
        co_await leader.world.sleep_for(50ms);
        co_await later.prepare("b", "v");
        EXPECT_FALSE(is_counted);
        co_await found.ask(Finish{});
        co_await leader.world.sleep_for(50ms);
        EXPECT_TRUE(is_counted);
    });
}

// Else the WATCH would begin after the commit stamp, and miss a key that comes and expires.
TEST(TxnSteps, AWatchOfAMissingKeyWaitsForALaterHolderToo) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt first{leader, 2};
        PlayedAttempt later{leader, 1};
        co_await first.lock("k");
        Bystander watch(leader, request_of({{"k", model::Look{}}}));
        EXPECT_FALSE(co_await watch.is_answered());
        co_await later.prepare("k", "v");
        EXPECT_FALSE(co_await watch.is_answered());
        co_await later.ask(Finish{});
        EXPECT_TRUE(co_await watch.is_answered());
    });
}

// A home answers a session as a strong read only while it has its permission.
TEST(TxnSteps, ASessionWaitsForAnIntentWhileThePermissionComesAndGoes) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        PlayedAttempt attempt{leader, 1};
        Request request = request_of({{"k", Get{}}});
        request.context.level = model::Level::kSession;
        request.context.seen = (co_await attempt.prepare("k", "new")).at;
        Bystander read(leader, request);
        for (const bool is_permitted : {true, false, true}) {
            leader.permitted = is_permitted;
            // The read looks again every 100 ms. If the permission ended in the middle of that, the
            // read would rightly be refused.
            co_await leader.world.sleep_for(230ms);
        }
        co_await attempt.ask(Finish{request.context.seen});
        EXPECT_TRUE(co_await read.is_answered());
        EXPECT_EQ(read.value(), "new");
    });
}

}  // namespace
}  // namespace distkv::partition::test
