// How a host receives snapshots, and to whom it sends which. scenario/raft/run_test.cc has more.
#include "multiraft/snapshots.h"

#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

// Offers a machine's state, and sends it in one piece.
Task<void> send_state(Rig& its, World& world, bool is_damaged, Mark mark = mark_at(100)) {
    Blob blob(world, "elsewhere");
    EXPECT_TRUE(blob.BlobMachine::apply({}, mark).has_value());
    const auto file = (co_await world.disk().open("state", world::OpenMode::kCreate)).value();
    FileSink sink(*file);
    EXPECT_TRUE((co_await blob.save(sink)).has_value());
    const Bytes bytes = (co_await file->read(0, sink.size())).value();
    its.say(raft::MessageKind::kHeartbeat, kTwo, 1);  // The core must know the term.
    SnapshotOffer offer = offer_of(sink.size(), sink.crc() + (is_damaged ? 1 : 0));
    offer.mark = std::move(mark);
    its.say(offer);
    co_await world.sleep_for(50ms);
    its.say(SnapshotChunk{kGroup, 7, 0, bytes});
    co_await world.sleep_for(1s);
}

TEST(Snapshots, AWholeOneIsInstalledAndItsFileRemoved) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await send_state(its, world, false);
        EXPECT_EQ(host.find(kGroup)->applied, mark_at(100));
        EXPECT_EQ(host.find(kGroup)->core.log().first_index(), 101);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

TEST(Snapshots, ADamagedOneIsDropped) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await send_state(its, world, true);
        EXPECT_EQ(host.find(kGroup)->applied.at.index, 0);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

TEST(Snapshots, ASnapshotWithoutRoomTakesNone) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(offer_of(1000));
        co_await world.sleep_for(50ms);
        for (std::uint64_t offset = 1; offset < 20; ++offset) {
            its.say(SnapshotChunk{kGroup, 7, offset, "piece"});
        }
        co_await world.sleep_for(20ms);
        EXPECT_LE(inside(host).snapshots.incoming->arrived.size(), 5);
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
        its.disk().set_full(true);
        its.say(SnapshotChunk{kGroup, 7, 0, "first"});
        co_await world.sleep_for(50ms);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

// Answers the host's latest append: the member has the log up to `has`, or nothing at all.
Task<void> answer_append(Rig& its, World& world, raft::ReplicaId from, std::uint64_t has,
                         std::uint64_t term = 2) {
    Item item = Rig::message(raft::MessageKind::kAppendAnswer, from, term);
    raft::Message& answer = std::get<GroupMessage>(item).message;
    answer.rejected = has == 0;
    answer.at.index = has == 0 ? 100 : has;
    its.say(item);
    co_await world.sleep_for(20ms);
}

Task<void> elect(Rig& its, World& world, Host& host, std::uint64_t term) {
    while (!host.find(kGroup)->is_leader() || host.find(kGroup)->core.term() != term) {
        its.say(raft::MessageKind::kPreVoteAnswer, kTwo, term);
        if (host.find(kGroup)->core.term() == term) {
            its.say(raft::MessageKind::kVoteAnswer, kTwo, term);
        }
        co_await world.sleep_for(10ms);
    }
}

// Mixed seed 13897: a leader was damaged during its replay, and gave that state to two others.
TEST(Snapshots, AStateFromBeforeTheLeadersFirstCommitGoesOnlyToVotersAndOnlyUntilThen) {
    constexpr raft::ReplicaId kLearner{4};
    Rig rig;
    rig.addresses = {{kTwo, kStranger}, {kThree, kStranger}, {kLearner, kStranger}};
    rig.run([&](Rig& its, World& world, Host& host) -> Task<void> {
        Mark mark = mark_at(100);
        mark.membership.learners = {{.id = kLearner}};
        co_await send_state(its, world, false, mark);
        co_await elect(its, world, host, 2);
        const auto& outgoing = inside(host).snapshots.outgoing;
        const auto saved = [&] { return outgoing ? outgoing->mark.at.index : 0; };
        co_await answer_append(its, world, kLearner, 0);
        EXPECT_EQ(saved(), 0);
        co_await answer_append(its, world, kTwo, 0);
        EXPECT_EQ(saved(), 100);
        co_await answer_append(its, world, kTwo, 101);
        EXPECT_EQ(host.find(kGroup)->applied.at.index, 101);
        co_await answer_append(its, world, kThree, 0);
        EXPECT_EQ(saved(), 101);

        // That state stays good when the leader is elected again, so its receiver need not restart.
        its.say(raft::MessageKind::kHeartbeat, kTwo, 3);
        co_await elect(its, world, host, 4);
        co_await answer_append(its, world, kTwo, 102, 4);
        EXPECT_EQ(host.find(kGroup)->applied.at.index, 102);
        Item nothing = Rig::message(raft::MessageKind::kAppendAnswer, kThree, 4);
        std::get<GroupMessage>(nothing).message.rejected = true;
        std::get<GroupMessage>(nothing).message.at.index = 101;
        its.say(nothing);
        co_await world.sleep_for(20ms);
        EXPECT_EQ(saved(), 101);
        EXPECT_GT(outgoing->offers, 0);
    });
}

TEST(Snapshots, TheLearnersOfALargeGroupGetThemAFewAtATimeAndAfterVoters) {
    Rig rig;
    Mark mark = mark_at(100);
    for (std::uint64_t id = 3; id <= 40; ++id) {
        rig.addresses[{id}] = {{1}, {}};  // Any host will do that is not silent.
        if (id > kThree.value) {
            mark.membership.learners.push_back({.id = {id}});
        }
    }
    rig.run([&](Rig& its, World& world, Host& host) -> Task<void> {
        co_await send_state(its, world, false, mark);
        co_await elect(its, world, host, 2);
        co_await answer_append(its, world, kTwo, 101);
        const auto offers = [&] { return inside(host).snapshots.outgoing->offers; };
        const auto take = [&](raft::ReplicaId member) -> Task<void> {
            its.say(SnapshotTaken{.group = kGroup,
                                  .replica = member,
                                  .transfer = inside(host).snapshots.outgoing->transfer,
                                  .taken = true});
            co_await answer_append(its, world, kTwo, 101);
        };
        for (std::uint64_t id = 4; id <= 13; ++id) {
            co_await answer_append(its, world, {id}, 0);
            co_await answer_append(its, world, kTwo, 101);
        }
        EXPECT_EQ(offers(), 4);
        co_await answer_append(its, world, kThree, 0);
        EXPECT_EQ(offers(), 5) << "a voter does not wait";
        co_await take({4});
        co_await take({5});
        EXPECT_EQ(offers(), 3) << "no learner begins while a voter needs one";
        co_await take(kThree);
        EXPECT_EQ(offers(), 4);
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
