#include "partition/machine/machine.h"
#include "partition/machine/machine_story_test.h"
#include "world/scope.h"

namespace distkv::partition {
namespace {

using namespace test;
using multiraft::Mark;

TEST(StoreMachine, OneThatNeverWasIsEmptyAndLeavesNothing) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        EXPECT_EQ(machine->now(), Record());
        EXPECT_EQ((co_await machine->flush()).value(), Mark());
        EXPECT_TRUE((co_await machine->destroy()).has_value());
        EXPECT_EQ(rows_of(machine.store()), 0U);
    });
}

// A flush is costly, because it also writes the rows of all other machines.
TEST(StoreMachine, OneThatNeverWasGoesWithoutAFlush) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        StoreMachine busy(*store, {6});
        StoreMachine machine(*store, {7});
        EXPECT_TRUE((co_await busy.open()).has_value());
        twenty_keys().play(busy);
        const storage::Sequence durable = store->engine().durable();
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_EQ(store->engine().durable(), durable);
        EXPECT_TRUE((co_await busy.destroy()).has_value());
        EXPECT_GT(store->engine().durable(), durable);
    });
}

// A crash brings back rows whose removal was not durable. So a second destroy must flush too.
TEST(StoreMachine, DestroyIsOverWhenItIsDurable) {
    on_one_node([](World& world) -> Task<void> {
        {
            const auto store = co_await open_store(world);
            auto machine = std::make_unique<StoreMachine>(*store, GroupId{7});
            EXPECT_TRUE((co_await machine->open()).has_value());
            twenty_keys().play(*machine);
            EXPECT_TRUE((co_await machine->flush()).has_value());
            world::Scope scope(world.scheduler());
            scope.spawn("destroy", [](StoreMachine& its) -> Task<void> {
                static_cast<void>(co_await its.destroy());
            }(*machine));
            co_await world.yield();
            scope.cancel();  // Before its flush has ended.
            co_await world.yield();
            EXPECT_EQ(rows_of(*store), 0U);
            machine = nullptr;
            StoreMachine again(*store, {7});
            EXPECT_TRUE((co_await again.destroy()).has_value());
        }
        const auto store = co_await open_store(world);
        EXPECT_EQ(rows_of(*store), 0U);
    });
}

TEST(StoreMachine, WhatWasFlushedIsThereAgainAndTheRestIsAppliedAgain) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const Log log = twenty_keys();
        log.play(*machine, 25);
        EXPECT_EQ((co_await machine->flush()).value(), machine->now().mark);
        const Record at_flush = machine->now();
        log.play(*machine);
        const Record at_end = machine->now();
        const storage::Checksum sum = sum_of(machine.store(), at_end.seen);
        EXPECT_EQ(sum.keys, 20U);
        EXPECT_EQ(co_await machine.start_anew(), at_flush.mark);
        EXPECT_EQ(machine->now(), at_flush);
        EXPECT_NE(sum_of(machine.store(), at_end.seen), sum);
        log.play(*machine);
        EXPECT_EQ(machine->now(), at_end);
        EXPECT_EQ(sum_of(machine.store(), at_end.seen), sum);
    });
}

// Another machine's flush has made rows durable that are ahead of this machine's record.
TEST(StoreMachine, RowsAheadOfTheRecordAreWrittenAsTheyAre) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const Log log = twenty_keys();
        log.play(*machine, 10);
        EXPECT_TRUE((co_await machine->flush()).has_value());
        log.play(*machine, 33);
        EXPECT_TRUE((co_await machine.store().engine().flush()).has_value());
        log.play(*machine);
        const Record at_end = machine->now();
        const storage::Checksum sum = sum_of(machine.store(), at_end.seen);
        EXPECT_EQ((co_await machine.start_anew()).at.index, 10U);
        for (std::uint64_t until = 11; until <= log.last(); ++until) {
            log.play(*machine, until);  // One by one: the grouping of entries must not matter.
        }
        EXPECT_EQ(machine->now(), at_end);
        EXPECT_EQ(sum_of(machine.store(), at_end.seen), sum);
    });
}

// The first rows are written together with a record that names their owner.
TEST(StoreMachine, BeforeItsFirstFlushItsRowsAreKnownToBeItsOwn) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        twenty_keys().play(*machine, 1);
        twenty_keys().play(*machine);
        EXPECT_TRUE((co_await machine.store().engine().flush()).has_value());
        EXPECT_EQ((co_await machine.start_anew()).at.index, 1U);
        EXPECT_EQ(machine->now().state, state_of(0, 100));
        EXPECT_TRUE((co_await machine->destroy()).has_value());
        EXPECT_EQ(rows_of(machine.store()), 0U);
    });
}

TEST(StoreMachine, AStateThatWouldGoBackChangesNothing) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        Log log;
        GroupState newer = state_of(0, 100);
        newer.epoch = 2;
        log.configure(newer);
        log.configure(state_of(0, 100));
        newer.sealed = true;
        log.configure(newer);
        log.play(*machine, 2);
        EXPECT_EQ(machine->now().state.epoch, 2U);
        EXPECT_FALSE(machine->now().state.sealed);
        log.play(*machine);
        EXPECT_EQ(machine->now().state, newer);
        EXPECT_EQ(machine->now().mark.at.index, 3U);
        co_return;
    });
}

TEST(StoreMachine, WhatTheEngineRefusesHasNotHappened) {
    const auto story = [](TestMachine& machine) -> Task<void> {
        const Log log = twenty_keys();
        const raft::Entry noop{.index = 1, .term = 1, .kind = raft::EntryKind::kNoop, .body = {}};
        EXPECT_TRUE(machine->apply({&noop, 1}, {.at = {1, 1}, .membership = {}}).has_value())
            << "there is nothing to write";
        const raft::Entry entry{
            .index = 2,
            .term = 1,
            .kind = raft::EntryKind::kNormal,
            .body = raft::Body(encode(Entry{.what = Configure{state_of(0, 100)}}))};
        const Record before = machine->now();
        const auto refused = machine->apply({&entry, 1}, {.at = {2, 1}, .membership = {}});
        EXPECT_FALSE(refused.has_value());
        if (!refused) {
            EXPECT_EQ(refused.error().code, Errc::kRetry);
        }
        EXPECT_EQ(machine->now(), before);
        co_return;
    };
    on_a_machine(story, {.stall_ppm = 1'000'000});
}

// ---- Destruction.

TEST(StoreMachine, DestroyLeavesNothingAndTouchesNobodyElse) {
    on_one_node([](World& world) -> Task<void> {
        Log others;
        others.configure(state_of(100, 200));
        others.set(100, "first", "x");
        others.set(199, "last", "y");
        for (const bool crash_before : {false, true}) {
            {
                const auto store = co_await open_store(world);
                StoreMachine machine(*store, {7});
                EXPECT_TRUE((co_await machine.open()).has_value());
                StoreMachine other(*store, {8});
                EXPECT_TRUE((co_await other.open()).has_value());
                others.play(other);
                twenty_keys().play(machine);
                EXPECT_TRUE((co_await machine.flush()).has_value());
                if (!crash_before) {
                    EXPECT_TRUE((co_await machine.destroy()).has_value());
                    EXPECT_EQ(machine.now(), Record());
                }
            }
            const auto store = co_await open_store(world);
            StoreMachine machine(*store, {7});
            EXPECT_TRUE((co_await machine.open()).has_value());
            StoreMachine other(*store, {8});
            EXPECT_TRUE((co_await other.open()).has_value());
            if (crash_before) {
                // The host has not opened the machine, so it knows only its number.
                EXPECT_TRUE((co_await machine.destroy()).has_value());
            }
            EXPECT_EQ((co_await machine.open()).value(), Mark());
            EXPECT_EQ((co_await other.open()).value().at.index, others.last());
            EXPECT_EQ(sum_of(*store, other.now().seen).keys, 2U);
            EXPECT_EQ(rows_of(*store), 4U) << "the other's two keys, record and past";
        }
    });
}

TEST(StoreMachine, DestroyIsNotStoppedByARecordThatCannotBeRead) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        storage::Batch batch;
        batch.put(storage::partition_key({7}), "nonsense");
        EXPECT_TRUE((co_await store->apply(std::move(batch))).has_value());
        StoreMachine machine(*store, {7});
        EXPECT_EQ((co_await machine.open()).error().code, Errc::kCorrupt);
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_EQ(rows_of(*store), 0U);
    });
}

// The machine is destroyed while a flush with its record is under way. Then the engine is flushed
// again.
TEST(StoreMachine, AFlushUnderWayDoesNotBringBackWhatWasDestroyed) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        twenty_keys().play(*machine);
        world::Scope scope(machine.world.scheduler());
        Result<Mark> flushed = Mark();
        scope.spawn("flush", [](StoreMachine& its, Result<Mark>& outcome) -> Task<void> {
            outcome = co_await its.flush();
        }(*machine, flushed));
        co_await machine.world.yield();
        EXPECT_TRUE((co_await machine->destroy()).has_value());
        co_await scope.join();
        EXPECT_EQ(flushed.error().code, Errc::kRetry);
        EXPECT_TRUE((co_await machine.store().flush()).has_value());
        EXPECT_EQ(rows_of(machine.store()), 0U);
    });
}

// A flush begins with a state of forty entries. That state is then destroyed, and a new one begun.
// Returns the index that the new state reports as durable.
std::uint64_t begin_anew_during_a_flush() {
    std::uint64_t durable = 0;
    on_a_machine([&](TestMachine& machine) -> Task<void> {
        const Log log = twenty_keys();
        log.play(*machine);
        world::Scope scope(machine.world.scheduler());
        scope.spawn("flush", [](Store& its) -> Task<void> {
            EXPECT_TRUE((co_await its.flush()).has_value());
        }(machine.store()));
        co_await machine.world.yield();
        EXPECT_TRUE((co_await machine->destroy()).has_value());
        co_await scope.join();
        EXPECT_EQ((co_await machine->open()).value(), Mark());
        log.play(*machine, 10);
        durable = (co_await machine->flush()).value().at.index;
    });
    return durable;
}

TEST(StoreMachine, AnOldFlushVouchesForNothingThatCameAfter) {
    EXPECT_EQ(begin_anew_during_a_flush(), 10U);
}

// A key is set twice and deleted. Its versions are trimmed step by step, with a crash in between
// that loses the newest record. Returns whether the key is visible at any step.
bool trim_around_a_crash() {
    bool came_back = false;
    on_a_machine([&](TestMachine& machine) -> Task<void> {
        Log log;
        log.configure(state_of(0, 100));
        log.set(1, "key", "first");
        log.wait(1s);
        log.set(1, "key", "second");
        const Hlc first_goes = log.now();
        log.wait(1s);
        log.remove(1, "key");
        log.wait(1s);
        log.play(*machine, 1);
        EXPECT_TRUE((co_await machine->flush()).has_value());
        log.play(*machine);
        EXPECT_TRUE(machine->write_past_down().has_value());
        EXPECT_FALSE(machine->trim(first_goes)->all);
        EXPECT_TRUE((co_await machine.store().engine().flush()).has_value());
        co_await machine.start_anew();
        log.play(*machine);
        while (!machine->trim(log.now())->all) {
            came_back = came_back || sum_of(machine.store(), machine->now().seen).keys != 0;
        }
        EXPECT_EQ(sum_of(machine.store(), machine->now().seen).keys, 0U);
    });
    return came_back;
}

TEST(StoreMachine, AKeyStaysDeletedWhileItsPastGoes) {
    EXPECT_FALSE(trim_around_a_crash());
}

// Trims a key's old version and crashes. Returns whether that moment may be read again.
bool ask_for_what_has_gone() {
    bool may_ask = false;
    on_a_machine([&](TestMachine& machine) -> Task<void> {
        Log log;
        log.configure(state_of(0, 100));
        log.set(1, "key", "first");
        const Hlc was_first = log.now();
        log.wait(1s);
        log.set(1, "key", "second");
        log.play(*machine);
        EXPECT_TRUE(machine->check_past(was_first).has_value());
        while (!machine->trim(log.now())->all) {
        }
        EXPECT_FALSE(machine->check_past(was_first).has_value());
        EXPECT_TRUE((co_await machine->flush()).has_value());
        co_await machine.start_anew();
        may_ask = machine->check_past(was_first).has_value();
    });
    return may_ask;
}

TEST(StoreMachine, ThePastBeginsNoEarlierAfterACrash) {
    EXPECT_FALSE(ask_for_what_has_gone());
}

#if DISTKV_MUTANTS
TEST(StoreMachineMutants, APastThatBeginsTooEarlyIsNoticed) {
    const base::PlantedBug bug("partition_forgets_where_the_past_begins");
    EXPECT_TRUE(ask_for_what_has_gone());
}

TEST(StoreMachineMutants, APastOutOfOrderIsNoticed) {
    const base::PlantedBug bug("partition_past_goes_out_of_order");
    EXPECT_TRUE(trim_around_a_crash());
}

TEST(StoreMachineMutants, AnOldFlushIsNoticed) {
    const base::PlantedBug bug("partition_trusts_an_old_flush");
    EXPECT_NE(begin_anew_during_a_flush(), 10U);
}
#endif

}  // namespace
}  // namespace distkv::partition
