// What the requests of a batch share, and what they must not.
#include <list>

#include "model/slot.h"
#include "multiraft/frame.h"
#include "partition/txn/participant_test.h"

namespace distkv::partition {
namespace {

using namespace test;

// Enqueues requests in one step. Those without an id are numbered from 101 on.
class Together {
public:
    Together(Leader& leader, std::vector<Request> all)
        : requests(std::move(all)), replies(requests.size()) {
        for (std::size_t i = 0; i < requests.size(); ++i) {
            requests[i].id.sequence += requests[i].id.sequence == 0 ? 101 + i : 0;
            leader.partitions.writes.enqueue(writes.emplace_back(
                leader.partitions.replicas, test::kGroup, requests[i],
                [this, i](Result<Reply>&& reply) { replies[i] = std::move(reply); }));
        }
    }

    // Returns a word for each request: its number, or how it stands.
    [[nodiscard]] std::string heard() const {
        std::string all;
        for (const auto& reply : replies) {
            const auto* const number = reply && *reply && !(*reply)->answers.empty()
                                           ? std::get_if<std::int64_t>(&(*reply)->answers[0].answer)
                                           : nullptr;
            all += all.empty() ? "" : " ";
            all += !reply              ? "waits"
                   : !*reply           ? std::string(name_of(reply->error().code))
                   : number != nullptr ? std::to_string(*number)
                                       : "done";
        }
        return all;
    }

    std::vector<Request> requests;
    std::vector<std::optional<Result<Reply>>> replies;
    std::list<QueuedWrite> writes;
};

Request incrementing(const char* key, std::uint64_t sequence = 0) {
    return request_of({{key, Increment{1}}}, sequence);
}

Request setting_if_absent(const char* key) {
    return request_of({{key, Set{.value = "new", .when = Set::When::kAbsent}}});
}

TEST(Batches, LargeEntriesWaitForEachOtherAndSmallOnesDoNot) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto making = [](const std::string& key) {
            return request_of({op_of("SETRANGE " + key + " 8999999 x")});
        };
        Together batch(leader, {making("a"), making("b"), making("c"), incrementing("n")});
        co_await leader.world.sleep_for(5s);
        EXPECT_EQ(batch.heard(), "done done retry 1");
        Together again(leader, {request_of(making("c").ops, 200)});
        co_await leader.world.sleep_for(5s);
        EXPECT_EQ(again.heard(), "done");
    });
}

TEST(Batches, ShareAnEntryInWhichEachRequestHasItsOwnHeader) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const std::uint64_t before = leader.core().commit();
        Together batch(leader, {incrementing("n"), request_of({op_of("LPUSH n wrong-type")}),
                                incrementing("n")});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "1 done 2");
        EXPECT_EQ(leader.core().commit(), before + 1);
        const auto log = (co_await leader.host.committed(test::kGroup, before, 1 << 20)).value();
        const std::vector<ByteView> bundled = unbundle(log.at(0).body.view()).value();
        for (std::size_t i = 0; i < batch.requests.size(); ++i) {
            const Entry entry = decode_entry(bundled.at(i), {1}).value();
            EXPECT_EQ(entry.header.hlc, batch.replies[i].value()->at);
            EXPECT_EQ(std::get<Changes>(entry.what).outcomes.size(), 1U);
            EXPECT_EQ(co_await served(leader, batch.requests[i]), batch.replies[i]->value())
                << "a repeat";
        }
    });
}

TEST(Batches, ARequestIsRefusedAlone) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await served(leader, incrementing("n"));
        leader.partitions.writes.set_room([](GroupId) { return false; });
        std::vector<Request> requests(5, request_of({{"n", model::Remove{}}}));
        requests[0].policy_version = 2;
        requests[1].context.seen = Hlc::at(leader.world.wall_now() + 24h);
        requests[2] = incrementing("n");
        requests[3].context.write_level = model::WriteLevel::kStrong;
        const Together batch(leader, requests);
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "redirect invalid full invalid 1");
    });
}

TEST(Batches, ALockedKeyHoldsUpOnlyItsOwnRequest) {
    on_a_leader([](Leader& leader) -> Task<void> {
        PlayedAttempt transaction{leader, 1};
        EXPECT_EQ(co_await transaction.lock("locked"), Status::kDone);
        const Together batch(leader, {incrementing("locked"), incrementing("n")});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "waits 1");
        co_await leader.world.sleep_for(kLockLapse + 200ms);
        EXPECT_EQ(batch.heard(), "1 1");
    });
}

TEST(Batches, ARetryInTheSameBatchCountsOnce) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Together batch(leader,
                             {incrementing("n", 7), incrementing("n", 5), incrementing("n", 7)});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "1 2 1");
    });
}

TEST(Batches, NothingBuildsOnWhatAClearRemoves) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Request clearing = request_of({});
        clearing.clears = SlotId{0};
        const Together batch(leader,
                             {incrementing("n"), incrementing("n"), clearing, incrementing("n")});
        co_await leader.world.sleep_for(300ms);
        EXPECT_EQ(batch.heard(), "1 2 done 1");
    });
}

TEST(Batches, ThePermissionIsCheckedAfterTheLastRequestCame) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(test::kGroup, state));
        const Together early(leader, {incrementing("n", 1)});
        leader.permitted = false;
        const Together late(leader, {setting_if_absent("n")});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(late.heard(), "retry");
    });
}

// Plays a second voter, which has the leader's log up to `has`, and promises a lease.
void answer_as_follower(Leader& leader, raft::MessageKind kind, raft::Position has) {
    base::Encoder frame;
    frame.fixed(multiraft::kFrameVersion);
    multiraft::encode(test::kGroup,
                      {.kind = kind,
                       .from = {2},
                       .to = {1},
                       .term = leader.core().term(),
                       .at = has,
                       .sent_at = leader.world.mono_now(),
                       .lease = 100ms},
                      frame);
    leader.host.receive({.from = {{2}, {0}}, .payload = std::move(frame).take()});
}

// A leader that hands its group over gives up the lease once its successor has the whole log. The
// successor may then remove the key at once, so no request may hear that it exists.
TEST(Batches, TheLeaseIsCheckedAfterTheLastRequestCame) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await served(leader, incrementing("n", 1));
        EXPECT_TRUE(co_await leader.host.change(test::kGroup, {.add_voters = {{.id = {2}}}}));
        while (!leader.core().membership().is_voter({2})) {
            co_await leader.world.sleep_for(1ms);
        }
        answer_as_follower(leader, raft::MessageKind::kHeartbeatAnswer, {});
        EXPECT_TRUE(co_await leader.host.transfer(test::kGroup, {2}));
        const Together leased(leader, {setting_if_absent("n")});
        co_await leader.world.sleep_for(1ms);
        EXPECT_EQ(leased.heard(), "done");

        const Together early(leader, {setting_if_absent("n")});
        EXPECT_TRUE(leader.host.lease_index(test::kGroup));
        answer_as_follower(leader, raft::MessageKind::kAppendAnswer, leader.core().log().last());
        EXPECT_FALSE(leader.host.lease_index(test::kGroup));
        const Together late(leader, {setting_if_absent("n")});
        co_await leader.world.sleep_for(1ms);
        EXPECT_EQ(leader.core().role(), raft::Role::kLeader);
        EXPECT_EQ(early.heard() + " " + late.heard(), "retry retry");
    });
}

TEST(Batches, NoAnswerShowsAPendingVersionBeforeItIsApplied) {
    on_a_leader([](Leader& leader) -> Task<void> {
        leader.held_up = true;
        const Together batch(leader, {incrementing("n"), setting_if_absent("n")});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "waits waits");
        Request read = request_of({{"n", Get{}}});
        read.context.level = model::Level::kEventual;
        EXPECT_EQ(first_answer<MaybeBytes>(co_await served(leader, read)), std::nullopt);
        EXPECT_TRUE(leader.partitions.reads
                        .get_now(test::kGroup, 1, 0, read.context, model::slot_of("n"), "n")
                        .value()
                        .is_missing);
        leader.held_up = false;
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "1 done");
    });
}

TEST(Batches, MemoryIsNeverAheadOfAnEngineThatStalls) {
    const auto story = [](Leader& leader) -> Task<void> {
        for (std::uint64_t n = 1; n <= 20; ++n) {
            const Together batch(leader, {incrementing("n", n)});
            while (!batch.replies[0]) {
                co_await leader.world.sleep_for(2ms);
                const Record& record = leader.store.find(test::kGroup)->now();
                const auto load =
                    leader.store.load({record.state.space(), model::slot_of("n"), "n"});
                EXPECT_LE(crdt::last_written(load->state.value()), record.seen.newest());
            }
        }
    };
    on_a_leader(story, {.stall_ppm = 700'000});
}

TEST(Batches, AStrongWriteIsNotAcknowledgedWithItsNeighbour) {
    on_a_leader([](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(test::kGroup, state));
        std::vector<Request> requests(3, incrementing("n"));
        requests[0].context.write_level = requests[2].context.write_level =
            model::WriteLevel::kStrong;
        const Together batch(leader, requests);
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "waits 2 waits");
        leader.partitions.standbys.take_receipt(test::kGroup,
                                                {.epoch = state.epoch,
                                                 .follower = {2},
                                                 .region = {2},
                                                 .newest = batch.replies[1].value()->at});
        co_await leader.world.sleep_for(10ms);
        EXPECT_EQ(batch.heard(), "1 2 waits");
    });
}

TEST(Batches, OnlyTheEntryOfTheSameTermLifeAndEpochIsTakenForOurs) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await served(leader, incrementing("n"));
        const Tenure tenure = leader.partitions.replicas.lead_now(test::kGroup).value()->tenure;
        std::vector<PendingWrite> writes(4, {.at = {leader.core().commit(), tenure.term},
                                             .life = tenure.life,
                                             .epoch = tenure.epoch});
        --writes[1].at.term;
        ++writes[2].life;
        ++writes[3].epoch;
        for (PendingWrite& write : writes) {
            const Result<void> done =
                co_await leader.partitions.writes.await_step(test::kGroup, {}, write);
            EXPECT_EQ(!done && done.error().code == Errc::kUnknown, &write != writes.data());
        }
    });
}

TEST(Batches, ALongOneLetsOthersRunAndThenChecksAgain) {
    on_a_leader([](Leader& leader) -> Task<void> {
        bool has_room = true;
        world::Signal checked(leader.world.scheduler());
        leader.partitions.writes.set_room([&](GroupId) {
            checked.wake_all();
            return has_room;
        });
        const std::vector<model::Op> ops(commands::kWorkAtOnce / 4, {"n", Increment{1}});
        Together batch(leader, {request_of(ops), request_of(ops)});
        co_await checked.wait();
        has_room = false;
        co_await leader.world.sleep_for(1s);
        EXPECT_EQ(batch.heard(), "1 full");
    });
}

TEST(Batches, LargeValuesCountAsWork) {
    const auto story = [](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = Bytes(1 << 20, 'v')}});
        int batches = 0;
        leader.partitions.writes.set_room([&](GroupId) { return ++batches > 0; });
        const Together batch(leader, std::vector(40, incrementing("k")));
        co_await leader.world.sleep_for(1s);
        EXPECT_EQ(batches, 3);
    };
    on_one_node([&](World& world) { return lead(world, story, {}, std::size_t{256} << 20); });
}

TEST(Batches, AWriteIsUnknownIfItsReplicaGoesAwayBeforeItsEntryCommits) {
    on_a_leader([](Leader& leader) -> Task<void> {
        leader.held_up = true;
        Together batch(leader, {incrementing("n"), incrementing("m")});
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "waits waits");
        EXPECT_TRUE(co_await leader.host.destroy(test::kGroup));
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "unknown outcome unknown outcome");
    });
}

TEST(Batches, ACallerMayLeaveAtAnyTime) {
    on_a_leader([](Leader& leader) -> Task<void> {
        leader.held_up = true;
        Together batch(leader, {incrementing("n"), incrementing("n", 7), incrementing("n"),
                                incrementing("n", 7)});
        batch.writes.pop_front();  // From the queue,
        co_await leader.world.sleep_for(200ms);
        batch.writes.pop_front();  // from an entry,
        batch.writes.pop_back();   // and from a wait outside.
        leader.held_up = false;
        co_await leader.world.sleep_for(200ms);
        EXPECT_EQ(batch.heard(), "waits waits 2 waits");
    });
}

}  // namespace
}  // namespace distkv::partition
