// The rules of an owner and of a decider, one by one. The tests play the driver.
#include "partition/txn/participant_test.h"

namespace distkv::partition::test {
namespace {

TEST(Participant, ALockStopsStrongReadsAndWritesButNoEventualRead) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        PlayedAttempt attempt{leader, 1};
        EXPECT_EQ(co_await attempt.lock("k"), Status::kDone);
        Request eventual = request_of({{"k", Get{}}});
        eventual.context.level = model::Level::kEventual;
        Bystander weak(leader, eventual);
        Bystander strong(leader, request_of({{"k", Get{}}}));
        Bystander write(leader, request_of({{"k", Set{.value = "new"}}}));
        EXPECT_TRUE(co_await weak.is_answered());
        EXPECT_FALSE(co_await strong.is_answered());
        EXPECT_FALSE(co_await write.is_answered());
        co_await attempt.ask(Abort{});
        EXPECT_TRUE(co_await strong.is_answered());
        EXPECT_TRUE(co_await write.is_answered());
    });
}

TEST(Participant, ReadersShareAKeyAndAWriteWaitsForAllOfThem) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt younger{.leader = leader, .number = 2, .is_shared = true};
        PlayedAttempt older{.leader = leader, .number = 1, .is_shared = true};
        EXPECT_EQ(co_await younger.lock("k"), Status::kDone);
        EXPECT_EQ(co_await older.lock("k"), Status::kDone);
        Bystander read(leader, request_of({{"k", Get{}}}));
        Bystander write(leader, request_of({{"k", Set{.value = "new"}}}));
        EXPECT_TRUE(co_await read.is_answered());
        for (const PlayedAttempt* const reader : {&younger, &older}) {
            EXPECT_FALSE(co_await write.is_answered());
            EXPECT_EQ((co_await reader->ask(Prepare{.hold = reader->fetched.hold})).status,
                      Status::kDone);
        }
        EXPECT_TRUE(co_await write.is_answered());
    });
}

TEST(Participant, AWriterWaitsOnlyForOlderReaders) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt older{.leader = leader, .number = 1, .is_shared = true};
        PlayedAttempt writer{leader, 2};
        PlayedAttempt younger{.leader = leader, .number = 3, .is_shared = true};
        PlayedAttempt youngest{.leader = leader, .number = 4, .is_shared = true};
        EXPECT_EQ(co_await older.lock("k"), Status::kDone);
        EXPECT_EQ(co_await writer.lock("k"), Status::kBusy);
        EXPECT_EQ(co_await younger.lock("k"), Status::kDone);
        co_await older.ask(Abort{});
        EXPECT_EQ(co_await writer.lock("k"), Status::kDone);
        EXPECT_EQ((co_await younger.ask(Prepare{.hold = younger.fetched.hold})).status,
                  Status::kLost);
        EXPECT_EQ(co_await youngest.lock("k"), Status::kBusy);
    });
}

TEST(Participant, AnIntentKeepsItsKeyUntilTheFinishAndOutlastsALapse) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        PlayedAttempt attempt{leader, 1};
        const TxnReply prepared = co_await attempt.prepare("k", "new");
        EXPECT_GT(prepared.at, attempt.commit_stamp());
        Bystander read(leader, request_of({{"k", Get{}}}));
        co_await leader.world.sleep_for(2 * kLockLapse);
        EXPECT_FALSE(co_await read.is_answered());

        const Hlc decided = prepared.at.ahead_by(1min);  // Far above a session's cap.
        const TxnReply finished = co_await attempt.ask(Finish{decided});
        EXPECT_GT(finished.at, decided);
        EXPECT_TRUE(co_await read.is_answered());
        EXPECT_EQ(read.value(), "new");
        const Reply reply = co_await serve_op(leader, {"k", Get{}});
        EXPECT_EQ(reply.answers[0].version.hlc, attempt.commit_stamp());
        EXPECT_EQ(reply.transacted, finished.at);
        EXPECT_TRUE(leader.store.find(kGroup)->now().seen.covers(reply.answers[0].version));
    });
}

TEST(Participant, AFetchSeesThePendingWrite) {
    on_a_leader([](Leader& leader) -> Task<void> {
        leader.held_up = true;
        Bystander write(leader, request_of({{"k", Set{.value = "pending"}}}));
        EXPECT_FALSE(co_await write.is_answered());
        leader.held_up = false;
        PlayedAttempt attempt{leader, 1};
        EXPECT_EQ(co_await attempt.lock("k"), Status::kDone);
        EXPECT_FALSE(attempt.fetched.keys.at("k").core->empty());
    });
}

TEST(Participant, ATrialIsStampedAboveAKeyThatWasLockedLater) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await serve_op(leader, op_of("RPUSH later oldest"));
        co_await attempt.lock("first");
        co_await serve_op(leader, op_of("RPUSH later older"));
        co_await serve_op(leader, op_of("RPUSH later old"));
        co_await attempt.lock("later");
        const Wanted trial{.has_core = true, .trials = {op_of("RPUSH later new")}};
        const TxnReply reply =
            co_await attempt.ask(Fetch{{1}, attempt.fetched.hold, {{"later", trial}}});
        EXPECT_FALSE(reply.fetched.keys.at("later").elements.empty());
    });
}

TEST(Participant, TheOlderTakesALooseLockAndTheYoungerWaits) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt oldest{leader, 1};
        PlayedAttempt middle{leader, 2};
        PlayedAttempt youngest{leader, 3};
        EXPECT_EQ(co_await middle.lock("k"), Status::kDone);
        EXPECT_EQ(co_await youngest.lock("k"), Status::kBusy);
        EXPECT_EQ(co_await oldest.lock("k"), Status::kDone);
        const Prepare late = middle.setting("k", "v");
        EXPECT_EQ((co_await middle.ask(late)).status, Status::kLost);

        // A first fetch that comes twice takes a new lock, which is not the one that was lost.
        co_await oldest.ask(Abort{});
        EXPECT_EQ(co_await (PlayedAttempt{leader, 2}).lock("k"), Status::kDone);
        EXPECT_EQ((co_await middle.ask(late)).status, Status::kLost);
    });
}

TEST(Participant, AFirmLockIsNotTakenAndALooseOneLapses) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt old{leader, 1};
        PlayedAttempt firm{leader, 2};
        PlayedAttempt loose{leader, 3};
        co_await firm.lock("firm");
        co_await loose.lock("loose");
        EXPECT_TRUE(leader.partitions.participant.hold_firm(kGroup, {9, 9, 2}, firm.fetched.hold));
        co_await leader.world.sleep_for(kLockLapse);
        EXPECT_EQ(co_await old.lock("firm"), Status::kBusy);
        co_await serve_op(leader, {"loose", Set{.value = "v"}});
        EXPECT_EQ(co_await loose.lock("other"), Status::kLost);
    });
}

TEST(Participant, RepeatedStepsTakeEffectOnce) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        const Prepare prepare = attempt.setting("k", "first");
        const TxnReply prepared = co_await attempt.ask(prepare);
        EXPECT_EQ(co_await attempt.ask(prepare), prepared);
        co_await attempt.ask(Finish{prepared.at});
        co_await serve_op(leader, {"k", Set{.value = "second"}});
        EXPECT_EQ((co_await attempt.ask(prepare)).status, Status::kLost);
        co_await attempt.ask(Finish{prepared.at});
        EXPECT_EQ(first_answer<MaybeBytes>(co_await serve_op(leader, {"k", Get{}})), "second");
    });
}

TEST(Participant, AConfirmPromisesToStampAboveTheCommit) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        const Hlc ahead = attempt.commit_stamp().ahead_by(30s);
        co_await attempt.ask(Prepare{.hold = attempt.fetched.hold, .committed_until = ahead});
        // The promise is in the log, so the next leader keeps it too.
        EXPECT_GT(leader.store.find(kGroup)->now().seen.newest(), ahead);
        EXPECT_GT((co_await serve_op(leader, {"k", Set{.value = "v"}})).at, ahead);
    });
}

TEST(Participant, AnExpiryThatTheRunSawHoldsAtTheOwner) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const model::Lifetime soon{.kind = model::Lifetime::Kind::kFor, .ms = 5000};
        const Reply set = co_await serve_op(leader, {"k", Set{.value = "v", .lifetime = soon}});
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        co_await attempt.ask(
            Prepare{.hold = attempt.fetched.hold, .expired_until = set.at.ahead_by(6s)});
        EXPECT_EQ(first_answer<MaybeBytes>(co_await serve_op(leader, {"k", Get{}})), std::nullopt);
    });
}

TEST(Participant, RoomIsCheckedAtThePrepareAndNotAtTheFinish) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt first{leader, 1};
        const TxnReply prepared = co_await first.prepare("k", "v");
        leader.partitions.writes.set_room([](GroupId) { return false; });
        co_await first.ask(Finish{prepared.at});
        PlayedAttempt second{leader, 2};
        co_await second.lock("k");
        const TxnCall call = second.call_of(second.setting("k", "w"));
        EXPECT_EQ((co_await leader.partitions.participant.serve(kGroup, call)).error().code,
                  Errc::kFull);
    });
}

TEST(Participant, AClearTakesLooseLocksBarsNewOnesAndWaitsForIntents) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt prepared{leader, 1};
        PlayedAttempt loose{leader, 2};
        PlayedAttempt late{leader, 3};
        const Hlc at = (co_await prepared.prepare("a", "v")).at;
        co_await loose.lock("b");
        Request flush = request_of({}, 77);
        flush.clears = SlotId{0};
        Bystander clear(leader, flush);
        EXPECT_FALSE(co_await clear.is_answered());
        EXPECT_EQ(co_await loose.lock("c"), Status::kLost);
        EXPECT_EQ(co_await late.lock("d"), Status::kBusy);
        co_await prepared.ask(Finish{at});
        EXPECT_TRUE(co_await clear.is_answered());
        EXPECT_EQ(first_answer<MaybeBytes>(co_await serve_op(leader, {"a", Get{}})), std::nullopt);
    });
}

TEST(Participant, ReapingAndEvictionLeaveALockedKeyAlone) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto keys = [&leader] { return leader.store.find(kGroup)->now().counts.keys; };
        const model::Lifetime soon{.kind = model::Lifetime::Kind::kFor, .ms = 500};
        co_await serve_op(leader, {"expires", Set{.value = "v", .lifetime = soon}});
        co_await serve_op(leader, {"large", Set{.value = Bytes(1000, 'v')}});
        PlayedAttempt first{leader, 1};
        PlayedAttempt second{leader, 2};
        co_await first.prepare("expires", "w");
        co_await second.prepare("large", "w");
        GroupState state = state_of(0, model::kSlots);
        state.limit = {.bytes = 100, .eviction = model::Eviction::kAllkeysLru};
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        world::Scope upkeep(leader.world.scheduler());
        upkeep.spawn("reap", leader.partitions.upkeep.reap());
        upkeep.spawn("trim", leader.partitions.upkeep.trim());
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ(keys(), 2);
        co_await first.ask(Abort{});
        co_await second.ask(Abort{});
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ(keys(), 0);
    });
}

TEST(Participant, ScansAndTheJudgeOfOrphansWaitForAnIntent) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt attempt{leader, 1};
        const Hlc at = (co_await attempt.prepare("k", "v")).at;
        const auto fates =
            co_await leader.partitions.writes.judge(kGroup, {{.request = {8, 8, 8}}});
        EXPECT_EQ(fates.error().code, Errc::kRetry);

        std::optional<model::ScanPage> page;
        const auto scan = [&]() -> Task<void> {
            page = *co_await leader.partitions.reads.scan(
                kGroup, {.context = {.keyspace = {1}}, .policy_version = 1, .keys_min = 10});
        };
        world::Scope scanning(leader.world.scheduler());
        scanning.spawn("scan", scan());
        co_await leader.world.sleep_for(1s);
        co_await attempt.ask(Finish{at});
        co_await scanning.join();
        EXPECT_EQ(page->keys.size(), 1U);
    });
}

TEST(Participant, ThePastWaitsOnlyForLocksThatAreOlderThanItsMoment) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Reply set = co_await serve_op(leader, {"k", Set{.value = "old"}});
        co_await leader.world.sleep_for(1s);
        co_await serve_op(leader, {"other", Set{.value = "v"}});
        PlayedAttempt attempt{leader, 1};
        const Hlc at = (co_await attempt.prepare("k", "new")).at;
        Request request = request_of({{"k", Get{}}});
        request.context.as_of = set.at;
        Bystander before(leader, request);
        request.context.as_of = attempt.commit_stamp();
        Bystander after(leader, request);
        EXPECT_TRUE(co_await before.is_answered());
        EXPECT_EQ(before.value(), "old");
        EXPECT_FALSE(co_await after.is_answered());
        co_await attempt.ask(Finish{at});
        EXPECT_TRUE(co_await after.is_answered());
        EXPECT_EQ(after.value(), "new");
    });
}

TEST(Participant, AnAttemptLivesByItsLocksOrItsDecision) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Participant& participant = leader.partitions.participant;
        PlayedAttempt released{leader, 1};
        PlayedAttempt decided{leader, 2};
        co_await released.lock("a");
        co_await decided.lock("b");
        EXPECT_EQ((co_await released.ask(Inquire{})).status, Status::kDone);
        participant.release(kGroup, {9, 9, 1});
        EXPECT_EQ((co_await released.ask(Inquire{})).status, Status::kLost);
        for (const PlayedAttempt* const attempt : {&released, &decided}) {
            const TxnCall call = attempt->call_of(Inquire{});
            Decide decide{.decision = {.attempt = call.attempt, .owners = {{5}}}};
            const auto pending =
                co_await participant.decide(kGroup, call, attempt->fetched.hold, decide);
            EXPECT_EQ(pending.has_value(), attempt == &decided);
        }
        co_await leader.world.sleep_for(2 * kLockLapse);
        EXPECT_EQ((co_await decided.ask(Inquire{})).status, Status::kDone);

        // A leader without permission may have been deposed, and answers nothing.
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        leader.permitted = false;
        const TxnCall inquiry = released.call_of(Inquire{});
        EXPECT_FALSE(co_await participant.serve(kGroup, inquiry));
    });
}

// A branch gets the log of a home, and then takes its entries back one by one.
TEST(Participant, ACutRestoresWhatEachStepRemoved) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        state.journal_ms = 60'000;  // So a finish names its decision, which no intent does.
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        const std::uint64_t from = leader.store.find(kGroup)->now().mark.at.index;
        std::vector<std::map<AttemptId, Intent>> intents(1);
        PlayedAttempt finished{leader, 1};
        PlayedAttempt aborted{leader, 2};
        for (int step = 0; step < 4; ++step) {
            auto work = step == 0   ? finished.prepare("a", "v")
                        : step == 1 ? aborted.prepare("b", "v")
                        : step == 2 ? finished.ask(Finish{finished.commit_stamp()})
                                    : aborted.ask(Abort{});
            co_await std::move(work);
            intents.push_back(transactions_at(leader).intents());
        }
        const auto entries = (co_await leader.host.committed(kGroup, from, 1 << 20)).value();
        Followed followed{.source = kGroup, .after = from, .until = from + entries.size()};
        for (const raft::Entry& entry : entries) {
            followed.entries.emplace_back(entry.body.view());
        }
        TestMachine branch(leader.world, {.directory = "branch"});
        co_await branch.start_anew();
        Log log;
        state.follows = kGroup;
        log.configure(state);
        log.add({.what = Copied{.source = kGroup, .index = from, .record = encode(Record())}});
        log.add({.what = followed});
        const std::vector<ByteView> writes = followed.unbundled().value();
        EXPECT_EQ(writes.size(), 4U);
        for (const ByteView write : std::views::reverse(writes)) {
            log.add({.what = TakenBack{{Bytes(write)}}});
            log.play(*branch);
            intents.pop_back();
            EXPECT_EQ(branch->now().transactions.intents(), intents.back());
            EXPECT_EQ(branch->now().transactions.intent_on("a") != nullptr,
                      intents.back().contains({9, 9, 1}));
        }
    });
}

}  // namespace
}  // namespace distkv::partition::test
