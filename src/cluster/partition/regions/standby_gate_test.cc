// A home answers only while it has permission.
#include "partition/leader_test.h"

namespace distkv::partition {
namespace {

using namespace test;

bool reads_strongly_when_sealed() {
    std::vector<Result<Reply>> replies;
    on_a_leader([&](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.sealed = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(test::kGroup, state));
        co_await ask(leader, request_of({{"a", Get{}}}), replies);
    });
    return replies.at(0).has_value();
}

// The home loses its permission while the write waits for the store.
Result<Reply> outlast_the_permission() {
    std::vector<Result<Reply>> replies;
    on_a_leader([&](Leader& leader) -> Task<void> {
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(test::kGroup, state));
        leader.held_up = true;
        world::Scope writer(leader.world.scheduler());
        writer.spawn("write", ask(leader, request_of({{"a", Increment{1}}}, 1), replies));
        co_await leader.world.sleep_for(500ms);
        leader.permitted = false;
        leader.held_up = false;
        co_await writer.join();
    });
    return replies.at(0);
}

TEST(Permission, EndsWithTheSeal) {
    EXPECT_FALSE(reads_strongly_when_sealed());
#if DISTKV_MUTANTS
    const base::PlantedBug bug("partition_ignores_the_seal");
    EXPECT_TRUE(reads_strongly_when_sealed());
#endif
}

TEST(Permission, IsCheckedAgainBeforeAWriteIsAcknowledged) {
    const Result<Reply> reply = outlast_the_permission();
    ASSERT_FALSE(reply);
    EXPECT_EQ(reply.error().code, Errc::kUnknown);
#if DISTKV_MUTANTS
    const base::PlantedBug bug("partition_checks_permission_once");
    EXPECT_TRUE(outlast_the_permission());
#endif
}

}  // namespace
}  // namespace distkv::partition
