// What a host finds after a crash, and leaves after a destruction. (Faults of all kinds:
// scenario/raft/run_test.cc.)
#include "multiraft/host_test.h"
#include "multiraft/snapshots.h"
#include "sim/one_node.h"

namespace distkv::multiraft::rig {
namespace {

raft::Membership alone() {
    return {.voters = {{.id = {1}}}};
}

Task<void> until_committed(World& world, Host& host) {
    while (!co_await host.propose(kGroup, raft::Body("x"))) {
        co_await world.sleep_for(10ms);
    }
}

TEST(Replicas, AStateThatWasNeverFlushedKnowsItsMembers) {
    int starts = 0;
    int checked = 0;
    const sim::PlanetOptions options = sim::one_calm_node(20s);
    sim::Planet planet(options, [&](World& world) -> Task<void> {
        const auto host = (co_await Host::open(world, {}, plain_services(world))).value();
        if (++starts == 1) {
            EXPECT_TRUE(
                (co_await host->create({.group = kGroup, .replica = {1}, .membership = alone()}))
                    .has_value());
        }
        EXPECT_EQ(host->find(kGroup)->applied.membership, alone());
        EXPECT_EQ(host->find(kGroup)->core.membership(), alone());
        world::Scope tasks(world.scheduler());
        tasks.spawn("run", run_host(*host));
        co_await until_committed(world, *host);
        EXPECT_EQ(host->find(kGroup)->applied.membership, alone());
        EXPECT_EQ(host->counts().flushes, 0U);
        ++checked;
        co_await world.sleep_for(1h);
    });
    planet.stage().events.schedule_in(5s, [&] { planet.node({1}).crash(); });
    planet.stage().events.schedule_in(6s, [&] { planet.node({1}).start(); });
    planet.run();
    EXPECT_EQ(starts, 2);
    EXPECT_EQ(checked, 2);
}

TEST(Replicas, ADestructionIsRepeatedAndLeavesNoFiles) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(offer_of(1000));
        co_await world.sleep_for(50ms);
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
        its.destroyed = [&its] { its.disk().set_full(true); };
        const Result<void> refused = co_await host.destroy(kGroup);
        EXPECT_FALSE(refused.has_value());
        EXPECT_EQ(host.find(kGroup), nullptr);
        EXPECT_EQ(host.leftovers(), std::vector{kGroup});
        its.destroyed = [] {};
        its.disk().set_full(false);
        EXPECT_TRUE((co_await host.destroy(kGroup)).has_value());
        EXPECT_TRUE(host.leftovers().empty());
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
        EXPECT_TRUE((co_await host.create(Rig::spec())).has_value());
    });
}

// A log as a crash leaves it in the middle of an installation.
Task<void> begin_installation(World& world, std::string path) {
    auto log = co_await wal::Log::open(world, {});
    world::Scope scope(world.scheduler());
    const auto run = [](wal::Log& its) -> Task<void> { static_cast<void>(co_await its.run()); };
    scope.spawn("log", run(**log));
    Blob blob(world, "elsewhere");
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
        (co_await (*log)->write({wal::hard_state(kGroup, {.term = 1}),
                                 note(kGroup, Note::kIdentity, encode_identity({.replica = kOne})),
                                 note(kGroup, Note::kMembership, encode_members(three_voters())),
                                 note(kGroup, Note::kIntent, encode_intent({.install = staged})),
                                 wal::cut(kGroup, 100, 1)}))
            .has_value());
}

TEST(Replicas, AnInstallationFindsItsFileBesideAnother) {
    Rig rig;
    rig.addresses.clear();
    rig.prepare = [](World& world) -> Task<void> {
        co_await begin_installation(world, "snapshots/in-1-9");
        static_cast<void>(co_await world.disk().open("snapshots/in-1-5", world::OpenMode::kCreate));
    };
    rig.run([](Rig&, World& world, Host& host) -> Task<void> {
        const GroupView* group = host.find(kGroup);
        EXPECT_NE(group, nullptr);
        if (group != nullptr) {
            EXPECT_EQ(group->applied.at.index, 100);
        }
        EXPECT_EQ(co_await files_of_snapshots(world), 1);
    });
}

TEST(Replicas, AnInstallationWithoutItsFileIsALoss) {
    Rig rig;
    rig.addresses.clear();
    rig.prepare = [](World& world) -> Task<void> {
        co_await begin_installation(world, "snapshots/in-1-8");
    };
    rig.run([](Rig&, World& world, Host& host) -> Task<void> {
        EXPECT_EQ(host.lost().size(), 1);
        EXPECT_EQ(co_await files_of_snapshots(world), 0);
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
