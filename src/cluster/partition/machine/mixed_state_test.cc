// After a crash, the rows of a partition may be ahead of its record.
#include "partition/machine/machine.h"
#include "partition/machine/machine_story_test.h"

namespace distkv::partition {
namespace {

using namespace test;
using multiraft::Mark;

// The engine flushes rows by itself when there are many, but not the record. After a crash, later
// rows are then mixed into the replayed state. Returns whether an audit sees that state.
bool mix_with_later_rows() {
    bool shown = false;
    on_a_machine([&](TestMachine& machine) -> Task<void> {
        Log log = twenty_keys();
        log.audit();
        const std::uint64_t audit = log.last();
        log.set(1, "key-that-came-later", "value");
        log.play(*machine, 1);  // With the record.
        log.play(*machine, audit);
        EXPECT_NE(machine->audited().snapshot, nullptr);
        log.play(*machine);
        EXPECT_TRUE((co_await machine.store().engine().flush()).has_value());
        EXPECT_LT((co_await machine.start_anew()).at.index, audit);
        machine->may_have_seen({log.last(), 1});
        log.play(*machine, audit);
        EXPECT_FALSE(machine->is_exact());
        shown = machine->audited().snapshot != nullptr;
        Pieces pieces;
        EXPECT_EQ((co_await machine->save(pieces)).error().code, Errc::kRetry);
        log.play(*machine);
        EXPECT_TRUE(machine->is_exact());
        EXPECT_TRUE((co_await machine->save(pieces)).has_value());
    });
    return shown;
}

TEST(StoreMachine, AStateThatIsMixedWithLaterOnesIsNotShownToAnybody) {
    EXPECT_FALSE(mix_with_later_rows());
}

// The leader has crashed, and the only other living member needs its state.
TEST(StoreMachine, AMixedStateThatDoesNotGetOnIsSavedAsSuch) {
    on_a_machine([](TestMachine& member) -> Task<void> {
        const Log log = twenty_keys();
        Pieces pieces;
        const auto there = co_await open_store(member.world, {.directory = "elsewhere"});
        {
            StoreMachine before(*there, {7});
            EXPECT_TRUE((co_await before.open()).has_value());
            log.play(before, 1);  // With the record.
            log.play(before);
        }
        StoreMachine leader(*there, {7});
        const Mark mark = (co_await leader.open()).value();
        leader.may_have_seen({log.last(), 1});
        EXPECT_FALSE((co_await leader.save(pieces)).has_value());
        EXPECT_FALSE((co_await leader.save(pieces)).has_value()) << "a second member asks at once";
        co_await member.world.sleep_for(std::chrono::seconds(3));
        EXPECT_EQ((co_await leader.save(pieces)).value(), mark);
        EXPECT_TRUE((co_await member->load(pieces, mark)).has_value());
        EXPECT_EQ(co_await member.start_anew(), mark);
        log.play(*member, log.last() - 1);
        EXPECT_FALSE(member->is_exact());
        log.play(*member);
        log.play(leader);
        EXPECT_TRUE(member->is_exact());
        EXPECT_EQ(member->now(), leader.now());
        EXPECT_EQ(sum_of(member.store(), member->now().seen), sum_of(*there, leader.now().seen));
    });
}

TEST(StoreMachine, IsExactInALaterTermThoughItsLogHasBecomeShorter) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const Log log = twenty_keys();
        machine->may_have_seen({1000, 1});
        log.play(*machine);
        EXPECT_FALSE(machine->is_exact());
        const raft::Entry first{.index = log.last() + 1, .term = 2, .kind = raft::EntryKind::kNoop};
        EXPECT_TRUE(machine->apply({&first, 1}, {.at = {first.index, 2}}).has_value());
        EXPECT_TRUE(machine->is_exact());
        co_return;
    });
}

#if DISTKV_MUTANTS
TEST(StoreMachineMutants, AMixedStateIsNoticed) {
    const base::PlantedBug bug("partition_audits_what_is_not_there");
    EXPECT_TRUE(mix_with_later_rows());
}
#endif

}  // namespace
}  // namespace distkv::partition
