// Tests what a machine leaves in its engine, and what it does while the engine refuses writes.
#include "partition/machine/machine.h"

#include <gtest/gtest.h>

#include "partition/machine/machine_story_test.h"

namespace distkv::partition {
namespace {

using namespace test;
using multiraft::Mark;

constexpr GroupId kMachineGroup{7};

void apply(StoreMachine& machine, std::uint64_t index, decltype(Entry::what) what) {
    const Entry entry{.what = std::move(what)};
    const raft::Entry item{index, 1, raft::EntryKind::kNormal, raft::Body(encode(entry))};
    const auto applied = machine.apply({&item, 1}, {.at = {index, 1}, .membership = {}});
    ASSERT_TRUE(applied.has_value()) << applied.error().detail;
}

// Returns changes that set the key, stamped with `index`.
Changes changes_that_set(std::uint64_t index, Bytes key) {
    crdt::Effect effect{{.tag = crdt::Tag::kRegister}, {}};
    effect.cell.dot = {{index}, {{1}, 1}};
    effect.cell.kind = crdt::Kind::kValue;
    effect.cell.value = Bytes(100, 'v');
    Outcome outcome{.adds = {.keys = 1}};
    outcome.set.keys.push_back(
        {.name = {{1}, {5}, std::move(key)}, .effects = {effect}, .summary = {}});
    return Changes{{std::move(outcome)}};
}

std::size_t rows(Store& store) {
    return rows_of(store, storage::slots({1}, {{0}, {100}}));
}

// A saved state. It can be read to its end, or can block its reader after some pieces.
class SlowPieces : public multiraft::Sink, public multiraft::Source {
public:
    explicit SlowPieces(World& world) : world_(world) {}

    Task<Result<void>> write(Bytes piece) override {
        held_ += piece;
        co_return Result<void>();
    }
    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        if (used_ >= stops_at) {
            co_await world_.sleep_for(1h);
        }
        Bytes piece = held_.substr(used_, bytes_max);
        used_ += piece.size();
        co_return piece;
    }

    std::size_t stops_at = SIZE_MAX;

private:
    World& world_;
    Bytes held_;
    std::size_t used_ = 0;
};

constexpr std::uint64_t kKeys = 30'000;

// Writes kKeys keys, one per entry, and saves the state to `pieces`.
Task<Mark> fill_store(Store& store, SlowPieces& pieces) {
    StoreMachine machine(store, {3});
    EXPECT_TRUE((co_await machine.open()).has_value());
    apply(machine, 1, Configure{state_of(0, 100)});
    for (std::uint64_t i = 2; i <= kKeys; ++i) {
        apply(machine, i, changes_that_set(i, std::to_string(i)));
    }
    const auto mark = co_await machine.save(pieces);
    EXPECT_TRUE(mark.has_value());
    EXPECT_TRUE((co_await machine.destroy()).has_value());
    EXPECT_EQ(rows(store), 0U);
    co_return *mark;
}

TEST(StoreMachine, IsDestroyedWholeThoughNobodyHasOpenedIt) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        {
            StoreMachine machine(*store, kMachineGroup);
            EXPECT_TRUE((co_await machine.open()).has_value());
            apply(machine, 1, Configure{state_of(0, 100)});
            apply(machine, 2, changes_that_set(2, "k"));
            EXPECT_EQ(rows(*store), 1U);
        }
        // A host destroys the remains of an earlier or lost replica in this way.
        StoreMachine machine(*store, kMachineGroup);
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_EQ(rows(*store), 0U);
    });
}

TEST(StoreMachine, RefusesWhatNeedsAHigherFeatureLevel) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const Entry entry{.header = {.feature_level = model::kFeatureLevelKnown + 1},
                          .what = Configure{state_of(0, 100)}};
        const raft::Entry item{1, 1, raft::EntryKind::kNormal, raft::Body(encode(entry))};
        const auto refused = machine->apply({&item, 1}, {.at = {1, 1}, .membership = {}});
        EXPECT_EQ(refused.error().code, Errc::kInvalid);
        EXPECT_TRUE(refused.error().detail.contains("too old for this cluster"));
        EXPECT_FALSE(machine->now().state.is_decided());
        co_return;
    });
}

TEST(StoreMachine, IsDestroyedWholeWhenItHasJustSplit) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        {
            StoreMachine machine(*store, kMachineGroup);
            EXPECT_TRUE((co_await machine.open()).has_value());
            GroupState narrow = state_of(0, 100);
            narrow.slots = {{50}, {100}};
            ++narrow.epoch;
            apply(machine, 1, Configure{state_of(0, 100)});
            apply(machine, 2, changes_that_set(3, "k"));
            EXPECT_TRUE((co_await machine.flush()).has_value());
            apply(machine, 3, Configure{narrow});
        }
        StoreMachine machine(*store, kMachineGroup);
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_EQ(rows(*store), 0U);
    });
}

// One replica restarts and still waits for the disk, while others run.
TEST(StoreMachine, OthersDoNotFlushWhatWasNotOpened) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        {
            StoreMachine machine(*store, kMachineGroup);
            EXPECT_TRUE((co_await machine.open()).has_value());
            apply(machine, 1, Configure{state_of(0, 100)});
            EXPECT_TRUE((co_await machine.flush()).has_value());
        }
        StoreMachine machine(*store, kMachineGroup);
        EXPECT_TRUE((co_await store->flush()).has_value());
        EXPECT_EQ((co_await machine.open())->at, (raft::Position{1, 1}));
        EXPECT_EQ(machine.now().state, state_of(0, 100));
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_TRUE((co_await store->flush()).has_value());
        const auto record = store->engine().get(storage::partition_key(kMachineGroup), nullptr);
        EXPECT_EQ(record->presence, storage::Presence::kAbsent);
    });
}

TEST(StoreMachine, IsDestroyedWholeInTheMiddleOfALoad) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world);
        SlowPieces pieces(world);
        const Mark mark = co_await fill_store(*store, pieces);
        pieces.stops_at = std::size_t{3} << 20;
        StoreMachine machine(*store, kMachineGroup);
        EXPECT_TRUE((co_await machine.open()).has_value());
        world::Scope loading(world.scheduler());
        const auto load = [](StoreMachine& its, SlowPieces& from, const Mark& at) -> Task<void> {
            static_cast<void>(co_await its.load(from, at));
        };
        loading.spawn("load", load(machine, pieces, mark));
        co_await world.sleep_for(10s);
        EXPECT_GT(rows(*store), 0U);
        // Other machines flush meanwhile. The record must still name the owner of the rows.
        EXPECT_TRUE((co_await store->flush()).has_value());
        const auto record = store->engine().get(storage::partition_key(kMachineGroup), nullptr);
        EXPECT_EQ(decode_record(record->value)->state, state_of(0, 100));
        loading.cancel();
        co_await world.sleep_for(1ms);
        EXPECT_TRUE((co_await machine.destroy()).has_value());
        EXPECT_EQ(rows(*store), 0U);
    });
}

TEST(StoreMachine, WaitsOutAStallOfTheEngine) {
    on_one_node([](World& world) -> Task<void> {
        const auto store = co_await open_store(world, {.stall_ppm = 900'000});
        std::deque<StoreMachine> machines;
        for (std::uint64_t group = 1; group <= 20; ++group) {
            machines.emplace_back(*store, GroupId{group});
            EXPECT_TRUE((co_await machines.back().open()).has_value());
        }
        const auto flushed = co_await store->flush();
        EXPECT_TRUE(flushed.has_value()) << flushed.error().detail;
        for (const StoreMachine& machine : machines) {
            EXPECT_FALSE(machine.wants_record());
        }
    });
}

}  // namespace
}  // namespace distkv::partition
