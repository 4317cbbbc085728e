// Random histories catch the planted bugs: each test finds a seed on which the regions differ.
#include <gtest/gtest.h>

#include "crdt/elements.h"
#include "crdt/elements_test.h"
#include "crdt/subjects_test.h"
#include "crdt/types/string.h"

namespace distkv::crdt::test {
namespace {

// Returns by how much the agreed counter exceeds the increments that the regions made.
std::int64_t excess_of_increments(std::uint64_t seed, int steps) {
    const Regions regions = run_together(
        {.seed = seed, .regions = 4, .dies = true}, steps,
        [](base::Rng&, std::size_t, Hlc) { return Command{.run = texts_of(string_increment, 1)}; });
    const auto text = string_get(regions.state(0), regions.now(0));
    return *parse_integer(**text) - static_cast<std::int64_t>(regions.writes());
}

TEST(PlantedBug, EveryIncrementCountsOnce) {
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        EXPECT_EQ(excess_of_increments(seed, 1000), 0) << "seed " << seed;
    }
}

#if DISTKV_MUTANTS

std::string differences_of(Regions::Options options) {
    const auto subjects = all_subjects();
    Regions regions(options);
    regions.run(1000, [&](base::Rng& rng, std::size_t key, Hlc now) {
        return subjects[key]->next(rng, now);
    });
    return regions.differences();
}

// Returns the first of a hundred seeds that catches the bug.
std::optional<std::uint64_t> caught_by(std::string_view bug) {
    const base::PlantedBug planted(bug);
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
        if (!differences_of({.seed = seed, .keys = 6}).empty()) {
            return seed;
        }
    }
    return std::nullopt;
}

TEST(PlantedBug, NoneIsOn) {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        EXPECT_EQ(differences_of({.seed = seed, .keys = 6}), "");
    }
}

TEST(PlantedBug, TheLastArrivalWins) {
    EXPECT_EQ(caught_by("crdt_last_arrival_wins"), 1U);
}

TEST(PlantedBug, ARemovalIsDroppedEarly) {
    EXPECT_EQ(caught_by("crdt_drops_removal_early"), 0U);
}

// The regions still agree when amounts are echoed. Only the sum is wrong.
TEST(PlantedBug, AmountsAreEchoed) {
    EXPECT_EQ(excess_of_increments(0, 60), 0);
    const base::PlantedBug planted("crdt_echoes_amounts");
    EXPECT_GT(excess_of_increments(0, 60), 0);  // Few steps: echoes double with every exchange.
}

#else

TEST(PlantedBug, IsNotThere) {
    static_assert(!MUTANT(crdt_last_arrival_wins));
}

#endif

}  // namespace
}  // namespace distkv::crdt::test
