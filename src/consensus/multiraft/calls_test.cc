// Every caller gets an answer.
#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

TEST(Calls, AReadHearsWhenItsReplicaGoes) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(50ms);
        EXPECT_EQ(host.find(kGroup)->core.leader(), kTwo);
        std::optional<Result<std::uint64_t>> outcome;
        world::Scope scope(world.scheduler());
        scope.spawn("read", read_into(host, ReadKind::kReadIndex, outcome));
        co_await world.sleep_for(10ms);
        EXPECT_FALSE(outcome.has_value());
        EXPECT_TRUE((co_await host.destroy(kGroup)).has_value());
        co_await world.sleep_for(2s);
        EXPECT_TRUE(outcome.has_value());
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
