// Saving and loading whole partitions.
#include "partition/machine/machine_story_test.h"
#include "world/scope.h"

namespace distkv::partition {
namespace {

using namespace test;
using multiraft::Mark;

Log keys_of(std::uint64_t from, std::uint64_t until, int keys) {
    Log log;
    log.configure(state_of(from, until));
    for (int i = 0; i < keys; ++i) {
        const auto n = static_cast<std::uint64_t>(i);
        log.set(from + n % (until - from), "key-" + std::to_string(i), Bytes(200, 'v'));
    }
    return log;
}

// Plays the log on a machine in another store, and saves it to `pieces`. Returns its record.
Task<Record> save_elsewhere(World& world, const Log& log, Pieces& pieces) {
    TestMachine machine(world, {.directory = "elsewhere"});
    co_await machine.start_anew();
    log.play(*machine);
    const Record saved = machine->now();
    EXPECT_EQ((co_await machine->save(pieces)).value(), saved.mark);
    EXPECT_TRUE((co_await machine->destroy()).has_value());
    co_return saved;
}

TEST(PartitionSnapshot, IsLoadedOverAStateOfTheSameOrOfOtherSlots) {
    const Log log = keys_of(50, 150, 300);
    for (const Log& before :
         {keys_of(50, 150, 40), keys_of(0, 50, 40), keys_of(100, 300, 40), keys_of(60, 61, 40)}) {
        on_a_machine([&](TestMachine& machine) -> Task<void> {
            Pieces pieces;
            const Record saved = co_await save_elsewhere(machine.world, log, pieces);
            before.play(*machine);
            EXPECT_TRUE((co_await machine->load(pieces, saved.mark)).has_value());
            EXPECT_EQ(machine->now(), saved);
            // The load is durable once it has returned.
            EXPECT_EQ(co_await machine.start_anew(), saved.mark);
            EXPECT_EQ(machine->now(), saved);
            EXPECT_EQ(sum_of(machine.store(), saved.seen).keys, 300U);
            EXPECT_EQ(rows_of(machine.store()), 302U)
                << "the keys, the record, and where the past begins";
            EXPECT_TRUE((co_await machine->destroy()).has_value());
        });
    }
}

TEST(PartitionSnapshot, IsOfTheMomentOfTheCall) {
    const auto story = [](TestMachine& machine) -> Task<void> {
        const Log log = keys_of(0, 100, 700);
        log.play(*machine, 601);
        const Record before = machine->now();
        Pieces pieces;
        world::Scope scope(machine.world.scheduler());
        scope.spawn("save", [](StoreMachine& its, Pieces& to, Mark mark) -> Task<void> {
            EXPECT_EQ((co_await its.save(to)).value(), mark);
        }(*machine, pieces, before.mark));
        co_await machine.world.yield();
        log.play(*machine);
        co_await scope.join();
        TestMachine other(machine.world, {.directory = "elsewhere"});
        co_await other.start_anew();
        EXPECT_TRUE((co_await other->load(pieces, before.mark)).has_value());
        EXPECT_EQ(other->now(), before);
        EXPECT_EQ(rows_of(other.store()), 602U);
    };
    on_a_machine(story, {.would_block_ppm = 200'000});
}

TEST(PartitionSnapshot, OfAGroupThatHasDecidedNothingHasARecordAlone) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const raft::Entry noop{.index = 1, .term = 1, .kind = raft::EntryKind::kNoop, .body = {}};
        const Mark mark{.at = {1, 1}, .membership = {}};
        EXPECT_TRUE(machine->apply({&noop, 1}, mark).has_value());
        Pieces pieces;
        EXPECT_EQ((co_await machine->save(pieces)).value(), mark);
        StoreMachine other(machine.store(), {8});
        EXPECT_TRUE((co_await other.open()).has_value());
        keys_of(0, 10, 20).play(other);
        EXPECT_TRUE((co_await other.load(pieces, mark)).has_value());
        EXPECT_EQ(other.now(), machine->now());
        EXPECT_EQ(rows_of(machine.store()), 2U);
    });
}

// A load breaks off after `after_bytes`. Another flush makes part of it durable, and a crash
// follows. Then a snapshot of other slots is loaded.
Task<void> break_off_and_load_again(World& world, std::size_t after_bytes) {
    Pieces pieces;
    const Record saved = co_await save_elsewhere(world, keys_of(0, 100, 9000), pieces);
    Pieces others;
    const Record other_saved = co_await save_elsewhere(world, keys_of(90, 120, 50), others);
    {
        const auto store = co_await open_store(world);
        StoreMachine machine(*store, {7});
        EXPECT_TRUE((co_await machine.open()).has_value());
        StoreMachine bystander(*store, {8});
        EXPECT_TRUE((co_await bystander.open()).has_value());
        keys_of(200, 300, 10).play(bystander);
        keys_of(40, 140, 30).play(machine);
        EXPECT_TRUE((co_await machine.flush()).has_value());
        pieces.breaks_off_after = after_bytes;
        EXPECT_FALSE((co_await machine.load(pieces, saved.mark)).has_value());
        EXPECT_TRUE((co_await store->flush()).has_value());
    }
    const auto store = co_await open_store(world);
    StoreMachine machine(*store, {7});
    StoreMachine bystander(*store, {8});
    EXPECT_TRUE((co_await bystander.open()).has_value());
    EXPECT_EQ((co_await machine.open()).value(), Mark()) << "nothing of it counts";
    EXPECT_EQ(machine.now().state, saved.state) << "but whose its rows are, is known";
    EXPECT_TRUE((co_await machine.load(others, other_saved.mark)).has_value());
    EXPECT_EQ(machine.now(), other_saved);
    EXPECT_EQ(rows_of(*store), 50U + 10U + 4U);
    EXPECT_TRUE((co_await machine.destroy()).has_value());
    EXPECT_TRUE((co_await bystander.destroy()).has_value());
}

TEST(PartitionSnapshot, ALoadThatIsBrokenOffLeavesNothingToTheNext) {
    on_one_node([](World& world) -> Task<void> {
        co_await break_off_and_load_again(world, std::size_t{400} << 10);  // No row is written yet.
        co_await break_off_and_load_again(world, std::size_t{2} << 20);    // Some are.
    });
}

// There is no crash in between, so the machine's memory must also know of the partial rows.
TEST(PartitionSnapshot, ALoadThatFailsIsFollowedByAnother) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        Pieces pieces;
        const Record saved = co_await save_elsewhere(machine.world, keys_of(0, 100, 9000), pieces);
        Pieces others;
        const Record other_saved =
            co_await save_elsewhere(machine.world, keys_of(90, 120, 50), others);
        pieces.breaks_off_after = std::size_t{2} << 20;
        EXPECT_FALSE((co_await machine->load(pieces, saved.mark)).has_value());
        EXPECT_TRUE((co_await machine->load(others, other_saved.mark)).has_value());
        EXPECT_EQ(rows_of(machine.store()), 52U);
    });
}

TEST(PartitionSnapshot, ForeignRowsAndAnotherMarkAreRefused) {
    const Record record{.mark = {.at = {9, 2}, .membership = {}},
                        .seen = {},
                        .state = state_of(10, 20),
                        .remembered = {}};
    const auto outcome_of = [&](const std::vector<Bytes>& rows, const Mark& mark) {
        base::Encoder out;
        out.bytes(encode(record));
        for (const Bytes& row : rows) {
            out.bytes(row);
        }
        Pieces pieces;
        pieces.cut(std::move(out).take(), 1000);
        std::string outcome;
        on_a_machine([&](TestMachine& machine) -> Task<void> {
            const auto loaded = co_await machine->load(pieces, mark);
            outcome = loaded ? "" : to_string(loaded.error());
        });
        return outcome;
    };
    const storage::Range rows = storage::slots({1}, {{10}, {20}});
    const std::string foreign = "corrupt: a snapshot has rows of another partition";
    EXPECT_EQ(outcome_of({rows.from, "v"}, record.mark), "");
    EXPECT_EQ(outcome_of({storage::slot_prefix({1}, {9}) + "x", "v"}, record.mark), foreign);
    EXPECT_EQ(outcome_of({rows.until, "v"}, record.mark), foreign);
    EXPECT_EQ(outcome_of({storage::partition_key({8}), "v"}, record.mark), foreign);
    EXPECT_EQ(outcome_of({rows.from}, record.mark),
              "corrupt: a snapshot ends with a row that has no value");
    EXPECT_EQ(outcome_of({}, {.at = {9, 3}, .membership = {}}),
              "corrupt: a snapshot is not the one that was announced");
}

// A flush began before the load. It must not mark the loaded state as durable, even though that has
// the same mark.
TEST(PartitionSnapshot, AnOldFlushDoesNotVouchForWhatIsLoaded) {
    on_a_machine([](TestMachine& machine) -> Task<void> {
        const Log log = keys_of(0, 100, 50);
        Pieces pieces;
        const Record saved = co_await save_elsewhere(machine.world, log, pieces);
        log.play(*machine);
        world::Scope scope(machine.world.scheduler());
        scope.spawn("flush", [](Store& its) -> Task<void> {
            EXPECT_TRUE((co_await its.flush()).has_value());
        }(machine.store()));
        co_await machine.world.yield();
        EXPECT_TRUE((co_await machine->load(pieces, saved.mark)).has_value());
        co_await scope.join();
        EXPECT_EQ(co_await machine.start_anew(), saved.mark);
        EXPECT_EQ(rows_of(machine.store()), 52U);
    });
}

}  // namespace
}  // namespace distkv::partition
