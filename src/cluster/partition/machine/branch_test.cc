// A branch takes over the committed entries of another branch, or a copy of its whole state.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "partition/machine/machine_story_test.h"

namespace distkv::partition {
namespace {

using namespace test;
using base::Result;
using world::Task;
using world::World;

constexpr storage::GroupId kHome{7};
constexpr storage::GroupId kBranch{8};

GroupState branch_state() {
    GroupState state = state_of(0, 100);
    state.follows = kHome;
    return state;
}

Log home_log() {
    Log log;
    log.configure(state_of(0, 100));
    for (std::uint64_t i = 0; i < 30; ++i) {
        log.set(i % 10, "key-" + std::to_string(i % 10), "value " + std::to_string(i));
    }
    log.remove(3, "key-3");
    return log;
}

// A home and a branch, each with a store of its own.
struct Two {
    Two(Store& here, Store& there) : home(here, kHome), branch(there, kBranch) {}

    Task<void> open() {
        EXPECT_TRUE((co_await home.open()).has_value());
        EXPECT_TRUE((co_await branch.open()).has_value());
    }

    void take(decltype(Entry::what) what) {
        log.add({.what = std::move(what)});
        log.play(branch);
    }
    void follow(const Log& from, std::uint64_t after, std::uint64_t until) {
        Followed followed{.source = kHome, .after = after, .until = until, .entries = {}};
        for (std::uint64_t i = after; i < until; ++i) {
            followed.entries.emplace_back(from.entries()[static_cast<std::size_t>(i)].body.view());
        }
        take(std::move(followed));
    }
    // Returns a copy of the home, in pieces of three rows.
    Task<std::vector<Copied>> pieces() {
        std::vector<Copied> pieces(1);
        const StoreMachine::TakeRow take_row = [&](Copied::Row row) -> Task<Result<void>> {
            if (pieces.back().rows.size() == 3) {
                pieces.emplace_back();
            }
            pieces.back().rows.push_back(std::move(row));
            co_return Result<void>();
        };
        const auto copied = co_await home.copy(take_row);
        EXPECT_TRUE(copied.has_value());
        pieces.back().record = encode(copied->record);
        pieces.back().past_from = copied->past_from;
        ++attempts;
        for (std::uint64_t i = 0; i < pieces.size(); ++i) {
            pieces[i].source = kHome;
            pieces[i].index = copied->record.mark.at.index;
            pieces[i].attempt = attempts;
            pieces[i].number = i;
        }
        co_return pieces;
    }
    // Copies at most `pieces_max` pieces to the branch.
    Task<void> copy(std::size_t pieces_max = SIZE_MAX) {
        std::vector<Copied> all = co_await pieces();
        for (std::size_t i = 0; i < std::min(all.size(), pieces_max); ++i) {
            take(std::move(all[i]));
        }
    }

    StoreMachine home;
    StoreMachine branch;
    Log log;
    std::uint64_t attempts = 0;
};

storage::Checksum sum_of_branch(Store& store, const Two& two) {
    const GroupState& state = two.branch.now().state;
    const auto snapshot = store.engine().snapshot();
    storage::Summer summer;
    const auto step = storage::checksum(store.engine(), storage::slots(state.space(), state.slots),
                                        two.branch.now().seen, *snapshot, 1'000'000, summer);
    return step ? summer.finish() : storage::Checksum();
}

void expect_same(Store& here, Store& there, const Two& two) {
    const Record& home = two.home.now();
    const Record& branch = two.branch.now();
    EXPECT_TRUE(branch.is_whole());
    EXPECT_EQ(branch.followed.index, home.mark.at.index);
    EXPECT_EQ(branch.seen, home.seen);
    EXPECT_EQ(branch.counts, home.counts);
    EXPECT_EQ(branch.remembered, home.remembered);
    EXPECT_EQ(sum_of_branch(there, two), sum_of(here, home.seen));
}

// The home may have been on an old disk meanwhile, and may use that position again.
TEST(Branch, DropsItsPositionInAnEarlierReignOfItsHome) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        home_log().play(two.home);
        two.take(Configure{branch_state()});
        co_await two.copy();
        EXPECT_EQ(two.branch.now().followed.source, kHome);
        GroupState state = two.branch.now().state;
        for (const storage::GroupId next : {storage::GroupId{9}, kHome}) {
            ++state.epoch;
            state.follows = next;
            two.take(Configure{state});
        }
        EXPECT_EQ(two.branch.now().followed.source, kBranch);
        EXPECT_TRUE(two.branch.now().is_whole());
    });
}

TEST(Branch, HasWhatItsHomeHasAfterACopyAndTheRestOfTheLog) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        const Log log = home_log();
        log.play(two.home, 20);
        two.take(Configure{branch_state()});
        EXPECT_FALSE(two.branch.now().is_whole());
        co_await two.copy();
        expect_same(*here, *there, two);
        log.play(two.home);
        two.follow(log, 20, 25);
        two.follow(log, 25, log.last());
        expect_same(*here, *there, two);
    });
}

// The former home, and any branch that had all of its log, continue in the new home's log.
TEST(Branch, GoesOnWhereANewHomeBegins) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        Log log = home_log();
        GroupState sealed = state_of(0, 100);
        sealed.sealed = true;
        log.configure(sealed);
        log.play(two.home);
        two.take(Configure{branch_state()});
        co_await two.copy();
        const auto goes_elsewhere = [](GroupState state) {
            state.follows = {9};
            state.epoch += 1;
            state.sealed = false;
            return state;
        };
        const GroupState elsewhere = goes_elsewhere(two.branch.now().state);
        two.take(Configure{elsewhere});
        const auto began_with = [](std::uint64_t stamp) {
            Joined joined{.source = {9}, .since = 4};
            joined.reigns.add({.epoch = 2, .inherited = {stamp}});
            return joined;
        };
        const std::uint64_t newest = two.branch.now().seen.newest().word;
        two.take(began_with(newest + 1));
        two.take(began_with(newest - 1));
        EXPECT_EQ(two.branch.now().followed, (Record::Cursor{kHome, log.last()}));
        two.take(began_with(newest));
        EXPECT_EQ(two.branch.now().followed, (Record::Cursor{{9}, 4}));
        EXPECT_EQ(decode_record(encode(two.branch.now())).value(), two.branch.now());
        log.add({.what = Configure{goes_elsewhere(sealed)}});
        log.add({.what = began_with(newest)});
        log.play(two.home);
        EXPECT_EQ(two.home.now().followed, (Record::Cursor{{9}, 4}));

        GroupState home = elsewhere;
        home.follows = {};
        home.epoch += 1;
        two.take(Configure{home});
        EXPECT_EQ(two.branch.now().state.home_since, two.log.last());
        two.take(Configure{home});
        EXPECT_EQ(two.branch.now().state.home_since, two.log.last() - 1) << "as it was";
        EXPECT_EQ(two.branch.now().tip(), (Tip{home.epoch, {newest}}));
    });
}

// Sets `skipped` if a branch accepts entries after a gap.
Task<void> leave_a_gap(World& world, bool& skipped) {
    const auto here = co_await open_store(world);
    const auto there = co_await open_store(world, {.directory = "there"});
    Two two(*here, *there);
    co_await two.open();
    const Log log = home_log();
    log.play(two.home, 20);
    two.take(Configure{branch_state()});
    co_await two.copy();
    two.follow(log, 21, 25);
    skipped = two.branch.now().followed.index != 20;
    two.follow(log, 20, 25);
    two.follow(log, 20, 25);  // A repetition is dropped whole.
    two.follow(log, 24, log.last());
    EXPECT_EQ(two.branch.now().followed.index, 25);
}

TEST(Branch, TakesNoGapForAContinuation) {
    on_one_node([](World& world) -> Task<void> {
        bool skipped = true;
        co_await leave_a_gap(world, skipped);
        EXPECT_FALSE(skipped);
    });
}

#if DISTKV_MUTANTS
TEST(BranchMutants, AGapTakenForAContinuationIsNoticed) {
    const base::PlantedBug bug("partition_follows_over_gaps");
    on_one_node([](World& world) -> Task<void> {
        bool skipped = false;
        co_await leave_a_gap(world, skipped);
        EXPECT_TRUE(skipped);
    });
}
#endif

TEST(Branch, KeepsWhatItHasUntilTheWholeCopyIsThere) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        const Log log = home_log();
        log.play(two.home, 15);
        two.take(Configure{branch_state()});
        co_await two.copy(2);
        EXPECT_FALSE(two.branch.now().is_whole());
        EXPECT_EQ((co_await two.branch.copy({})).error().code, base::Errc::kRetry);
        co_await two.copy();
        expect_same(*here, *there, two);
        const storage::Checksum before = sum_of_branch(*there, two);
        log.play(two.home);
        co_await two.copy(2);
        EXPECT_TRUE(two.branch.now().is_whole());
        EXPECT_EQ(two.branch.now().followed.index, 15);
        EXPECT_EQ(sum_of_branch(*there, two), before);
        co_await two.copy();
        expect_same(*here, *there, two);
        const Record after = two.branch.now();
        two.take(Copied{.source = kHome, .index = 15, .number = 0, .rows = {}, .record = {}});
        EXPECT_EQ(two.branch.now().followed, after.followed);  // That piece came late.
        EXPECT_EQ(two.branch.now().copying, Record::Copying());
        EXPECT_FALSE(two.branch.check({.rows = {{false, "\xff\xff", "of no slot here"}}}));
        EXPECT_FALSE(two.branch.check({.record = "nonsense"}));
    });
}

TEST(Branch, ACopyThatTheLogHasOvertakenLeavesNothing) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        const Log log = home_log();
        log.play(two.home, 15);
        two.take(Configure{branch_state()});
        co_await two.copy();
        const std::size_t rows = rows_of(*there);
        log.play(two.home, 16);
        co_await two.copy(2);
        EXPECT_GT(rows_of(*there), rows);
        two.follow(log, 15, 16);
        EXPECT_EQ(two.branch.now().copying, Record::Copying());
        EXPECT_EQ(sum_of_branch(*there, two), sum_of(*here, two.home.now().seen));
        EXPECT_LE(rows_of(*there), rows + 3);  // The rows of one write.
    });
}

TEST(Branch, AnotherReplicaGoesOnWithACopyThatHasBegun) {
    on_one_node([](World& world) -> Task<void> {
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        const auto third = co_await open_store(world, {.directory = "third"});
        Two two(*here, *there);
        co_await two.open();
        const Log log = home_log();
        log.play(two.home);
        two.take(Configure{branch_state()});
        std::vector<Copied> pieces = co_await two.pieces();
        two.take(pieces[0]);
        two.take(pieces[1]);
        Pieces saved;
        const auto mark = co_await two.branch.save(saved);
        EXPECT_TRUE(mark.has_value());
        StoreMachine other(*third, kBranch);
        EXPECT_TRUE((co_await other.open()).has_value());
        EXPECT_TRUE((co_await other.load(saved, *mark)).has_value());
        for (std::size_t i = 2; i < pieces.size(); ++i) {
            two.take(pieces[i]);
        }
        two.log.play(other);
        expect_same(*here, *there, two);
        EXPECT_EQ(other.now(), two.branch.now());
        EXPECT_EQ(rows_of(*third), rows_of(*there));
    });
}

// The old rows and the rows of the copy must never be mixed up.
TEST(Branch, IsCopiedOverACrashAtAnyMoment) {
    for (std::uint64_t flushed_after = 0; flushed_after < 12; ++flushed_after) {
        on_one_node([&](World& world) -> Task<void> {
            const Log log = home_log();
            Log own;
            {
                const auto here = co_await open_store(world);
                const auto there = co_await open_store(world, {.directory = "there"});
                Two two(*here, *there);
                co_await two.open();
                log.play(two.home, 15);
                two.take(Configure{branch_state()});
                co_await two.copy();
                log.play(two.home);
                std::vector<Copied> pieces = co_await two.pieces();
                for (std::size_t i = 0; i < pieces.size(); ++i) {
                    two.take(pieces[i]);
                    if (i == flushed_after) {
                        EXPECT_TRUE((co_await there->engine().flush()).has_value());
                    }
                }
                own = two.log;
            }
            const auto here = co_await open_store(world);
            const auto there = co_await open_store(world, {.directory = "there"});
            Two two(*here, *there);
            co_await two.open();
            two.log = own;
            two.log.play(two.branch);
            log.play(two.home);
            expect_same(*here, *there, two);
        });
    }
}

TEST(Branch, GoesOnAfterACrashWhereItsRecordStands) {
    on_one_node([](World& world) -> Task<void> {
        const Log log = home_log();
        Log own;
        {
            const auto here = co_await open_store(world);
            const auto there = co_await open_store(world, {.directory = "there"});
            Two two(*here, *there);
            co_await two.open();
            log.play(two.home, 20);
            two.take(Configure{branch_state()});
            co_await two.copy();
            EXPECT_TRUE((co_await two.branch.flush()).has_value());
            two.follow(log, 20, 25);
            EXPECT_TRUE((co_await there->engine().flush()).has_value());  // Without the record.
            two.follow(log, 25, 28);
            own = two.log;
        }
        const auto here = co_await open_store(world);
        const auto there = co_await open_store(world, {.directory = "there"});
        Two two(*here, *there);
        co_await two.open();
        EXPECT_EQ(two.branch.now().followed.index, 20);
        two.log = own;
        two.log.play(two.branch);
        EXPECT_EQ(two.branch.now().followed.index, 28);
        two.follow(log, 28, log.last());
        log.play(two.home);
        expect_same(*here, *there, two);
    });
}

}  // namespace
}  // namespace distkv::partition
