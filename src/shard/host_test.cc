// What a host answers to whatever a stranger says.
#include "shard/host_test.h"

#include "shard/batch.h"
#include "shard/notes.h"
#include "shard/snapshot_file.h"

namespace distkv::shard::rig {
namespace {

using base::Errc;

Task<std::size_t> files_of_snapshots(World& world) {
    const auto names = co_await world.disk().list("snapshots");
    co_return names ? names->size() : 0;
}

// It would give up its questions before the leader can answer, and could not even begin.
TEST(Host, HeedsHowFarTheLeaderIsOnceItKnowsWhereThatStands) {
    Rig rig;
    rig.distance = {.floor_one_way = 70ms, .route_one_way = 70ms, .measured = {}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(20ms);
        EXPECT_EQ(host.find(kGroup)->core.leader(), kTwo);
        EXPECT_LE(host.find(kGroup)->timeouts.election_min, 200ms);
        its.addresses[kTwo] = kStranger;
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(20ms);
        EXPECT_GT(host.find(kGroup)->timeouts.election_min, 700ms);
    });
}

TEST(Host, AReadHearsWhenItsReplicaGoes) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(50ms);
        EXPECT_EQ(host.find(kGroup)->core.leader(), kTwo);
        std::optional<Result<std::uint64_t>> outcome;
        const auto read = [](Host& of, std::optional<Result<std::uint64_t>>& out) -> Task<void> {
            out = co_await of.read(kGroup, ReadKind::kReadIndex);
        };
        world::Scope scope(world.scheduler());
        scope.spawn("read", read(host, outcome));
        co_await world.sleep_for(10ms);
        EXPECT_FALSE(outcome.has_value());
        EXPECT_TRUE((co_await host.destroy(kGroup)).has_value());
        co_await world.sleep_for(2s);
        EXPECT_TRUE(outcome.has_value());
    });
}

TEST(Host, AQuorumReadDoesNotWaitForWhatIsNeverCommitted) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        std::optional<Result<std::uint64_t>> outcome;
        const auto read = [](Host& of, std::optional<Result<std::uint64_t>>& out) -> Task<void> {
            out = co_await of.read(kGroup, ReadKind::kQuorum);
        };
        its.says_of_itself = 1000;
        world::Scope scope(world.scheduler());
        scope.spawn("read", read(host, outcome));
        co_await world.sleep_for(5s);
        EXPECT_TRUE(outcome.has_value());
        EXPECT_TRUE(outcome && !*outcome && outcome->error().code == Errc::kRetry);
    });
}

TEST(Host, ACeilingOfAnotherTimeIsNotPromised) {
    constexpr time::Hlc kNow = time::Hlc::at(time::WallTime(24h));
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.ceiling_max = kNow.ahead_by(1min);
    rig.run([&](Rig& its, World& world, Host&) -> Task<void> {
        std::vector<time::Hlc> promised;
        for (const std::chrono::seconds ahead : {1s, 3600s, 2s}) {
            Item heartbeat = Rig::message(raft::MessageKind::kHeartbeat, kTwo, 1);
            raft::Message& message = std::get<GroupMessage>(heartbeat).message;
            message.sent_at = time::MonoTime(1s);
            message.ceiling = kNow.ahead_by(ahead);
            its.sent.clear();
            its.say(heartbeat);
            co_await world.sleep_for(50ms);
            for (const raft::Message& answer : its.sent) {
                EXPECT_EQ(answer.kind, raft::MessageKind::kHeartbeatAnswer);
                promised.push_back(answer.ceiling);
            }
        }
        EXPECT_EQ(promised, (std::vector{kNow.ahead_by(1s), time::Hlc{}, kNow.ahead_by(2s)}));
    });
}

TEST(Host, AShortPromiseTakesNoLongerOneBack) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(50ms);
        its.say(raft::MessageKind::kSleep, kTwo, 1);
        co_await world.sleep_for(10ms);
        EXPECT_TRUE(host.find(kGroup)->asleep);
        its.say(Pulse{.number = 1, .lease = 900ms});
        co_await world.sleep_for(10ms);
        its.say(Pulse{.number = 2, .lease = 1ms});
        co_await world.sleep_for(650ms);
        its.sent.clear();
        its.say(raft::MessageKind::kPreVote, kThree, 9);
        co_await world.sleep_for(20ms);
        bool answered = false;
        for (const raft::Message& m : its.sent) {
            if (m.kind == raft::MessageKind::kPreVoteAnswer) {
                answered = true;
                EXPECT_TRUE(m.rejected);
            }
        }
        EXPECT_TRUE(answered);
    });
}

TEST(Host, NoLeaseIsPromisedForAGroupThatHasJustWoken) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(50ms);
        its.say(raft::MessageKind::kSleep, kTwo, 1);
        co_await world.sleep_for(10ms);
        EXPECT_TRUE(host.find(kGroup)->asleep);
        SleepingGroups all;
        all.enter({kGroup, 1});
        its.say(Pulse{.number = 1, .lease = 100ms, .digest = all.digest()});
        co_await world.sleep_for(10ms);
        its.say({Rig::message(raft::MessageKind::kPreVote, kThree, 9),
                 Pulse{.number = 2, .lease = 100ms, .digest = all.digest()}});
        co_await world.sleep_for(10ms);
        EXPECT_EQ(its.heard.size(), 2);
        EXPECT_TRUE(its.heard.front().matches);
        EXPECT_FALSE(its.heard.back().matches);
    });
}

TEST(Host, NobodySleepsUnderALeaderThatIsNowhere) {
    Rig rig;
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(50ms);
        its.say(raft::MessageKind::kSleep, kTwo, 1);
        co_await world.sleep_for(10ms);
        EXPECT_FALSE(host.find(kGroup)->core.is_asleep());
        EXPECT_EQ(host.sleeping(), 0);
    });
}

TEST(Host, ADestructionIsRepeatedAndLeavesNoFiles) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(SnapshotOffer{.group = kGroup,
                              .from = kTwo,
                              .to = kOne,
                              .term = 1,
                              .transfer = 7,
                              .size = 1000,
                              .mark = mark_at(100)});
        co_await world.sleep_for(50ms);
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
        its.destroyed = [&its] { its.disk().set_full(true); };
        const Result<void> refused = co_await host.destroy(kGroup);
        EXPECT_FALSE(refused.has_value());
        EXPECT_EQ(host.find(kGroup), nullptr);
        EXPECT_EQ(host.remains(), std::vector{kGroup});
        its.destroyed = [] {};
        its.disk().set_full(false);
        EXPECT_TRUE((co_await host.destroy(kGroup)).has_value());
        EXPECT_TRUE(host.remains().empty());
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
        EXPECT_TRUE((co_await host.create(Rig::spec())).has_value());
    });
}

TEST(Host, ASnapshotWithoutRoomTakesNone) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(SnapshotOffer{.group = kGroup,
                              .from = kTwo,
                              .to = kOne,
                              .term = 1,
                              .transfer = 7,
                              .size = 1000,
                              .mark = mark_at(100)});
        co_await world.sleep_for(50ms);
        for (std::uint64_t offset = 1; offset < 20; ++offset) {
            its.say(SnapshotChunk{kGroup, 7, offset, "piece"});
        }
        co_await world.sleep_for(20ms);
        EXPECT_LE(host.find(kGroup)->incoming->arrived.size(), 5);
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
        its.disk().set_full(true);
        its.say(SnapshotChunk{kGroup, 7, 0, "first"});
        co_await world.sleep_for(50ms);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

// A log as a crash leaves it in the middle of an installation.
Task<void> begin_installation(World& world, std::string path) {
    auto log = co_await storage_log::Log::open(world, {});
    world::Scope scope(world.scheduler());
    const auto run = [](storage_log::Log& its) -> Task<void> {
        static_cast<void>(co_await its.run());
    };
    scope.spawn("log", run(**log));
    Blob blob(world, "elsewhere", [] {});
    static_cast<void>(co_await blob.open());
    const std::vector<raft::Entry> none;
    static_cast<void>(blob.BlobMachine::apply(none, mark_at(100)));
    auto file = co_await world.disk().open("snapshots/in-1-9", world::OpenMode::kCreate);
    FileSink sink(**file);
    static_cast<void>(co_await blob.save(sink));
    static_cast<void>(co_await (*file)->sync());
    const Staged staged{
        .path = std::move(path), .size = sink.size(), .crc = sink.crc(), .mark = mark_at(100)};
    EXPECT_TRUE(
        (co_await (*log)->write({storage_log::hard_state(kGroup, {.term = 1}),
                                 note(kGroup, Note::kIdentity, encode_identity({.replica = kOne})),
                                 note(kGroup, Note::kMembership, encode_members(three_voters())),
                                 note(kGroup, Note::kIntent, encode_intent({.install = staged})),
                                 storage_log::cut(kGroup, 100, 1)}))
            .has_value());
}

TEST(Host, AnInstallationFindsItsFileBesideAnother) {
    Rig rig;
    rig.prepare = [](World& world) -> Task<void> {
        co_await begin_installation(world, "snapshots/in-1-9");
        static_cast<void>(co_await world.disk().open("snapshots/in-1-5", world::OpenMode::kCreate));
    };
    rig.run([](Rig&, World& world, Host& host) -> Task<void> {
        const Group* group = host.find(kGroup);
        EXPECT_NE(group, nullptr);
        if (group != nullptr) {
            EXPECT_EQ(group->applied.at.index, 100);
        }
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
    });
}

TEST(Host, AnInstallationWithoutItsFileIsALoss) {
    Rig rig;
    rig.prepare = [](World& world) -> Task<void> {
        co_await begin_installation(world, "snapshots/in-1-8");
    };
    rig.run([](Rig&, World& world, Host& host) -> Task<void> {
        EXPECT_EQ(host.lost().size(), 1);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

}  // namespace
}  // namespace distkv::shard::rig
