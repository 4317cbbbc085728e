// How a host receives snapshots. (Sending them: scenario/raft/run_test.cc.)
#include "multiraft/host_test.h"
#include "multiraft/snapshot_file.h"

namespace distkv::multiraft::rig {
namespace {

// Offers a machine's state, and sends it in one piece.
Task<void> send_state(Rig& its, World& world, bool is_damaged) {
    Blob blob(world, "elsewhere");
    EXPECT_TRUE(blob.BlobMachine::apply({}, mark_at(100)).has_value());
    const auto file = (co_await world.disk().open("state", world::OpenMode::kCreate)).value();
    FileSink sink(*file);
    EXPECT_TRUE((co_await blob.save(sink)).has_value());
    const Bytes bytes = (co_await file->read(0, sink.size())).value();
    its.say(raft::MessageKind::kHeartbeat, kTwo, 1);  // The core must know the term.
    its.say(offer_of(sink.size(), sink.crc() + (is_damaged ? 1 : 0)));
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

}  // namespace
}  // namespace distkv::multiraft::rig
