// A branch takes over the committed entries of another branch, or a copy of its whole state.
#include <gtest/gtest.h>

#include "partition/machine/machine_story_test.h"

namespace distkv::partition {
namespace {

using namespace test;

constexpr GroupId kHome{7};
constexpr GroupId kBranch{8};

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
    explicit Two(World& world)
        : home(world, {}, kHome), branch(world, {.directory = "there"}, kBranch) {}

    // If they are running, they crash first.
    Task<void> start_anew() {
        co_await home.start_anew();
        co_await branch.start_anew();
    }

    void take(decltype(Entry::what) what) {
        log.add({.what = std::move(what)});
        log.play(*branch);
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
        const TakeRow take_row = [&](Copied::Row row) -> Task<Result<void>> {
            if (pieces.back().rows.size() == 3) {
                pieces.emplace_back();
            }
            pieces.back().rows.push_back(std::move(row));
            co_return Result<void>();
        };
        const auto copied = co_await home->copy(take_row);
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

    TestMachine home;
    TestMachine branch;
    Log log;
    std::uint64_t attempts = 0;
};

// The branch follows the home, and has no copy yet.
void on_two(const std::function<Task<void>(Two&)>& story) {
    on_one_node([&](World& world) -> Task<void> {
        Two two(world);
        co_await two.start_anew();
        two.take(Configure{branch_state()});
        co_await story(two);
    });
}

storage::Checksum checksum_in(TestMachine& machine) {
    return sum_of(machine.store(), machine->now().seen, machine->now().state.space());
}

void expect_same(Two& two) {
    const Record& home = two.home->now();
    const Record& branch = two.branch->now();
    EXPECT_TRUE(branch.is_whole());
    EXPECT_EQ(branch.followed.index, home.mark.at.index);
    EXPECT_EQ(branch.seen, home.seen);
    EXPECT_EQ(branch.counts, home.counts);
    EXPECT_EQ(branch.remembered, home.remembered);
    EXPECT_EQ(checksum_in(two.branch), checksum_in(two.home));
}

GroupState half_of_the_branch(Two& two) {
    GroupState half = branch_state();
    half.own_space = two.branch->now().state.own_space;
    half.slots.until = {5};
    half.epoch = 3;  // It has missed the epoch of the split.
    return half;
}

// On an old disk a branch hears of a split before it has the writes that came earlier.
TEST(ASplit, KeepsRowsAndCountsTogetherUntilTheOtherHalfIsCounted) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 5);
        co_await two.copy();
        two.take(Configure{half_of_the_branch(two)});
        const std::uint64_t since = two.log.last();
        EXPECT_EQ(two.branch->now().cuts.firm, two.branch->now().seen.newest());
        two.follow(log, 5, log.last());
        EXPECT_EQ(checksum_in(two.branch).keys, 9U);
        EXPECT_EQ(two.branch->now().counts.keys, 9);

        two.take(Recounted{since - 1, {.keys = 5}});
        EXPECT_FALSE(two.branch->now().state.is_counted());
        two.take(Recounted{since, {.keys = 5}});
        two.take(Recounted{since, {.keys = 5}});  // Two leaders have counted.
        EXPECT_TRUE(co_await two.branch->flush());
        co_await two.branch.start_anew();
        EXPECT_TRUE(two.branch->now().state.is_counted());
        EXPECT_EQ(checksum_in(two.branch).keys, 4U);
        EXPECT_EQ(two.branch->now().counts.keys, 4);
    });
}

TEST(ASplit, TakesNoCountFromBeforeAClear) {
    on_two([](Two& two) -> Task<void> {
        Log log = home_log();
        log.play(*two.home);
        co_await two.copy();
        two.take(Configure{half_of_the_branch(two)});
        const std::uint64_t since = two.log.last();
        log.add({.header = {.hlc = log.now(), .origin = kOrigin}, .what = Clear{}});
        two.follow(log, log.last() - 1, log.last());
        two.take(Recounted{since, {.keys = 5}});
        EXPECT_EQ(two.branch->now().counts.keys, 0);
        EXPECT_FALSE(two.branch->now().state.is_counted());
    });
}

// The home may have been on an old disk meanwhile, and may use that position again.
TEST(Branch, DropsItsPositionInAnEarlierReignOfItsHome) {
    on_two([](Two& two) -> Task<void> {
        home_log().play(*two.home);
        co_await two.copy();
        EXPECT_EQ(two.branch->now().followed.source, kHome);
        GroupState state = two.branch->now().state;
        for (const GroupId next : {GroupId{9}, kHome}) {
            ++state.epoch;
            state.follows = next;
            two.take(Configure{state});
        }
        EXPECT_EQ(two.branch->now().followed.source, kBranch);
        EXPECT_TRUE(two.branch->now().is_whole());
    });
}

TEST(Branch, HasWhatItsHomeHasAfterACopyAndTheRestOfTheLog) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 20);
        EXPECT_FALSE(two.branch->now().is_whole());
        co_await two.copy();
        expect_same(two);
        log.play(*two.home);
        two.follow(log, 20, 25);
        two.follow(log, 25, log.last());
        expect_same(two);
    });
}

// The former home, and any branch that had all of its log, continue in the new home's log.
TEST(Branch, GoesOnWhereANewHomeBegins) {
    on_two([](Two& two) -> Task<void> {
        Log log = home_log();
        GroupState sealed = state_of(0, 100);
        sealed.sealed = true;
        log.configure(sealed);
        log.play(*two.home);
        co_await two.copy();
        const auto goes_elsewhere = [](GroupState state) {
            state.follows = {9};
            state.epoch += 1;
            state.sealed = false;
            return state;
        };
        const GroupState elsewhere = goes_elsewhere(two.branch->now().state);
        two.take(Configure{elsewhere});
        const auto began_with = [](std::uint64_t stamp) {
            Joined joined{.source = {9}, .since = 4};
            joined.reigns.add({.epoch = 2, .inherited = {stamp}});
            return joined;
        };
        const std::uint64_t newest = two.branch->now().seen.newest().word;
        two.take(began_with(newest + 1));
        two.take(began_with(newest - 1));
        EXPECT_EQ(two.branch->now().followed, (Record::Cursor{kHome, log.last()}));
        two.take(began_with(newest));
        EXPECT_EQ(two.branch->now().followed, (Record::Cursor{{9}, 4}));
        EXPECT_EQ(decode_record(encode(two.branch->now())).value(), two.branch->now());
        log.add({.what = Configure{goes_elsewhere(sealed)}});
        log.add({.what = began_with(newest)});
        log.play(*two.home);
        EXPECT_EQ(two.home->now().followed, (Record::Cursor{{9}, 4}));

        GroupState home = elsewhere;
        home.follows = {};
        home.epoch += 1;
        home.has_branches = true;
        two.take(Configure{home});
        EXPECT_EQ(two.branch->now().state.home_since, two.log.last());
        two.take(Configure{home});
        EXPECT_EQ(two.branch->now().state.home_since, two.log.last() - 1) << "as it was";
        EXPECT_EQ(two.branch->now().tip(), (Tip{home.epoch, {newest}}));
    });
}

// Returns whether a branch accepts entries after a gap.
bool leave_a_gap() {
    bool skipped = false;
    on_two([&](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 20);
        co_await two.copy();
        two.follow(log, 21, 25);
        skipped = two.branch->now().followed.index != 20;
        two.follow(log, 20, 25);
        two.follow(log, 20, 25);  // A repetition is dropped whole.
        two.follow(log, 24, log.last());
        EXPECT_EQ(two.branch->now().followed.index, 25);
    });
    return skipped;
}

TEST(Branch, TakesNoGapForAContinuation) {
    EXPECT_FALSE(leave_a_gap());
}

#if DISTKV_MUTANTS
TEST(BranchMutants, AGapTakenForAContinuationIsNoticed) {
    const base::PlantedBug bug("partition_follows_over_gaps");
    EXPECT_TRUE(leave_a_gap());
}
#endif

TEST(Branch, KeepsWhatItHasUntilTheWholeCopyIsThere) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 15);
        co_await two.copy(2);
        EXPECT_FALSE(two.branch->now().is_whole());
        EXPECT_EQ((co_await two.branch->copy({})).error().code, Errc::kRetry);
        co_await two.copy();
        expect_same(two);
        const storage::Checksum before = checksum_in(two.branch);
        log.play(*two.home);
        co_await two.copy(2);
        EXPECT_TRUE(two.branch->now().is_whole());
        EXPECT_EQ(two.branch->now().followed.index, 15);
        EXPECT_EQ(checksum_in(two.branch), before);
        co_await two.copy();
        expect_same(two);
        const Record after = two.branch->now();
        two.take(Copied{.source = kHome, .index = 15, .number = 0, .rows = {}, .record = {}});
        EXPECT_EQ(two.branch->now().followed, after.followed);  // That piece came late.
        EXPECT_EQ(two.branch->now().copying, Record::Copying());
        EXPECT_FALSE(two.branch->check({.rows = {{{}, "\xff\xff", "of no slot here"}}}));
        EXPECT_FALSE(two.branch->check({.record = "nonsense"}));
    });
}

TEST(Branch, ACopyThatTheLogHasOvertakenLeavesNothing) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 15);
        co_await two.copy();
        const std::size_t rows = rows_of(two.branch.store());
        log.play(*two.home, 16);
        co_await two.copy(2);
        EXPECT_GT(rows_of(two.branch.store()), rows);
        two.follow(log, 15, 16);
        EXPECT_EQ(two.branch->now().copying, Record::Copying());
        EXPECT_EQ(checksum_in(two.branch), checksum_in(two.home));
        EXPECT_LE(rows_of(two.branch.store()), rows + 3);  // The rows of one write.
    });
}

TEST(Branch, AnotherReplicaGoesOnWithACopyThatHasBegun) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home);
        std::vector<Copied> pieces = co_await two.pieces();
        two.take(pieces[0]);
        two.take(pieces[1]);
        Pieces saved;
        const auto mark = co_await two.branch->save(saved);
        EXPECT_TRUE(mark.has_value());
        TestMachine other(two.home.world, {.directory = "third"}, kBranch);
        co_await other.start_anew();
        EXPECT_TRUE((co_await other->load(saved, *mark)).has_value());
        for (std::size_t i = 2; i < pieces.size(); ++i) {
            two.take(pieces[i]);
        }
        two.log.play(*other);
        expect_same(two);
        EXPECT_EQ(other->now(), two.branch->now());
        EXPECT_EQ(rows_of(other.store()), rows_of(two.branch.store()));
    });
}

// The old rows and the rows of the copy must never be mixed up.
TEST(Branch, IsCopiedOverACrashAtAnyMoment) {
    for (std::uint64_t flushed_after = 0; flushed_after < 12; ++flushed_after) {
        on_two([&](Two& two) -> Task<void> {
            const Log log = home_log();
            log.play(*two.home, 15);
            co_await two.copy();
            log.play(*two.home);
            std::vector<Copied> pieces = co_await two.pieces();
            for (std::size_t i = 0; i < pieces.size(); ++i) {
                two.take(pieces[i]);
                if (i == flushed_after) {
                    EXPECT_TRUE((co_await two.branch.store().engine().flush()).has_value());
                }
            }
            co_await two.start_anew();
            two.log.play(*two.branch);
            log.play(*two.home);
            expect_same(two);
        });
    }
}

TEST(Branch, GoesOnAfterACrashWhereItsRecordStands) {
    on_two([](Two& two) -> Task<void> {
        const Log log = home_log();
        log.play(*two.home, 20);
        co_await two.copy();
        EXPECT_TRUE((co_await two.branch->flush()).has_value());
        two.follow(log, 20, 25);
        EXPECT_TRUE(
            (co_await two.branch.store().engine().flush()).has_value());  // Without the record.
        two.follow(log, 25, 28);
        co_await two.start_anew();
        EXPECT_EQ(two.branch->now().followed.index, 20);
        two.log.play(*two.branch);
        EXPECT_EQ(two.branch->now().followed.index, 28);
        two.follow(log, 28, log.last());
        log.play(*two.home);
        expect_same(two);
    });
}

}  // namespace
}  // namespace distkv::partition
