// Random histories of all types. With one region, or if every command arrives before the next, the
// types match their models. In any other order, all regions converge.
#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "crdt/subjects_test.h"
#include "crdt/types/hyperloglog.h"
#include "crdt/types/siblings.h"

namespace distkv::crdt::test {
namespace {

const std::uint64_t kValueSeeds = base::seeds_here(250);

void run_seeds_in_turn(std::size_t regions) {
    for (std::uint64_t seed = 0; seed < kValueSeeds && !testing::Test::HasFailure(); ++seed) {
        const auto subjects = all_subjects();
        run_in_turn(std::move(*subjects[seed % subjects.size()]),
                    {.seed = seed, .regions = regions});
    }
}

TEST(ValuesProperty, OneRegionIsThePlainModel) {
    run_seeds_in_turn(1);
}

TEST(ValuesProperty, RegionsInTurnAreThePlainModel) {
    run_seeds_in_turn(3);
}

// Draws a command of a type that has its own property tests. Here it only conflicts with others.
Command next_of_others(base::Rng& rng) {
    const Bytes text(1, "abcdef"[rng.below(6)]);
    Sketch sketch;
    sketch.add(text);
    if (rng.below(2) == 0) {
        return {.run = texts_of(write_sibling,
                                SiblingWrite{.key = "key", .value = text, .context = {}})};
    }
    return {.run = texts_of(sketch_merge, sketch)};
}

// Runs all types on a few keys, so that they conflict.
void run_seeds(Regions::Options options) {
    for (std::uint64_t seed = 0; seed < kValueSeeds && !testing::Test::HasFailure(); ++seed) {
        options.seed = seed;
        options.regions = 3 + seed % 2;
        const auto subjects = all_subjects();
        run_together(options, 2500, [&](base::Rng& rng, std::size_t key, Hlc now) {
            // Most of the commands on a key are of one type.
            const std::size_t type = rng.below(10) < 8 ? key : rng.below(subjects.size() + 1);
            return type == subjects.size() ? next_of_others(rng) : subjects[type]->next(rng, now);
        });
    }
}

TEST(ValuesProperty, AnyOrderComesToTheSame) {
    run_seeds({.keys = 8, .collects = false});
}

TEST(ValuesProperty, CollectionChangesNothing) {
    run_seeds({.keys = 8});
}

TEST(ValuesProperty, RegionsDieAndComeBack) {
    run_seeds({.keys = 8, .dies = true});
}

}  // namespace
}  // namespace distkv::crdt::test
