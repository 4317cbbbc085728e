// When machines are flushed, and where logs are cut.

#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

TEST(Retention, AFlushIsDueAboveEitherLimit) {
    constexpr std::size_t kMiB = std::size_t{1} << 20;
    const HostOptions options{.flush_bytes = 8 * kMiB, .retained_bytes_max = 16 * kMiB};
    const std::pair<Backlog, bool> cases[] = {
        {{.unflushed_bytes = 8 * kMiB, .log_bytes = 16 * kMiB}, false},
        {{.unflushed_bytes = 8 * kMiB + 1}, true},
        {{.log_bytes = 16 * kMiB + 1}, true},
        {{.unflushed_bytes = kMiB, .has_room = false}, false},
        {{.unflushed_bytes = kMiB + 1, .has_room = false}, true},
    };
    for (const auto& [backlog, is_due] : cases) {
        EXPECT_EQ(backlog.is_flush_due(options), is_due) << backlog.unflushed_bytes;
    }
}

TEST(Retention, TheLogIsCutBelowEverybodyWhoIsWorthIt) {
    const std::pair<LogNeeds, std::uint64_t> cases[] = {
        {{}, 100},
        {{.members = 120}, 100},
        {{.members = 90}, 90},
        {{.members = 89}, 100},  // It lags by more than 10 entries.
        {{.members = 89, .outsider = 95}, 95},
        {{.members = 95, .outsider = 92}, 92},
        {{.members = 95, .outsider = 92, .has_room = false}, 100},
        {{.pinned = 3, .has_room = false}, 3},
        {{.offered = 5, .members = 95, .has_room = false}, 5},
    };
    for (auto [needs, index] : cases) {
        needs.flushed = 100;
        needs.entry_bytes = 7;
        needs.laggard_bytes_max = 70;
        EXPECT_EQ(needs.cut_index(), index) << needs.members << " " << needs.outsider;
    }
}

// A follower that is told that some member has nothing yet keeps its log for it.
TEST(Retention, WithoutRoomNothingIsKeptForOthers) {
    Rig rig;
    rig.options.flush_bytes = 1;
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(append(kTwo, 1, {}, proposals(1, 2), 2));
        co_await world.sleep_for(1s);
        EXPECT_EQ(inside(host).retention.flushed, 2);
        EXPECT_EQ(host.find(kGroup)->core.log().first_index(), 1);
        host.set_room(false);
        EXPECT_EQ(host.find(kGroup)->core.log().first_index(), 3);
    });
}

TEST(Retention, WithoutRoomMachinesAreFlushedSoThatTheLogCanBeCut) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(append(kTwo, 1, {}, proposals(1, 5000), 5000));
        co_await world.sleep_for(1s);
        EXPECT_EQ(host.find(kGroup)->core.log().first_index(), 1);
        host.set_room(false);
        co_await world.sleep_for(1s);
        EXPECT_EQ(host.find(kGroup)->core.log().first_index(), 5001);
    });
}

TEST(Retention, AFailedFlushIsRepeatedOnlyAfterAPause) {
    Rig rig;
    rig.options.flush_bytes = 1;
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        static_cast<Blob&>(*inside(host).machine).flushes_to_refuse = 1;
        its.say(append(kTwo, 1, {}, proposals(1, 1), 1));
        co_await world.sleep_for(900ms);
        EXPECT_EQ(host.counts().flushes, 0);
        co_await world.sleep_for(200ms);
        EXPECT_EQ(host.counts().flushes, 1);
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
