// Tests the cells without the commands of a type. Each writer writes or removes any element, adds
// to any amount, clears the key or sets the expiry. The cells must converge, so any type on them
// does.
#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "crdt/subjects_test.h"

namespace distkv::crdt::test {
namespace {

const std::uint64_t kCoreSeeds = base::seeds_here(200);

constexpr Tag kTags[] = {Tag::kFlag,      Tag::kCount,        Tag::kRegister,
                         Tag::kMember,    Tag::kStrictMember, Tag::kMapField,
                         Tag::kMapAmount, Tag::kScore,        Tag::kScoreAmount};

Effects one_effect(const KeyState& state, const Writer& writer, std::uint64_t dice, Tag tag) {
    const Bytes element = has_element(tag) ? std::string(1, "abc"[dice % 3]) : std::string();
    Effects effects;
    if (dice < 3) {
        return clear_key(state, writer);
    }
    if (dice < 6) {
        const auto kind = static_cast<ExpirySetting::Kind>(dice - 3);
        return {set_expiry(state, writer, kind, (writer.dot.hlc.micros() / 1000) + 5)};
    }
    if (is_amount(tag)) {
        if (dice < 40) {
            absorb_amounts(state, tag, element, writer, effects);
            return effects;
        }
        return {*add_amount(state, tag, element, writer, {.whole = static_cast<int>(dice)})};
    }
    if (dice < 50) {
        return {remove_value(state, tag, element, writer)};
    }
    return {set_value(state, tag, element, writer, std::to_string(dice))};
}

Command any_effect(base::Rng& rng, std::size_t /*key*/, Hlc /*now*/) {
    const std::uint64_t dice = rng.below(100);
    const Tag tag = kTags[rng.below(std::size(kTags))];
    return {.run = [dice, tag](const KeyState& state, const Writer& writer) {
        return Result<Outcome<std::string>>(
            Outcome<std::string>{"", one_effect(state, writer, dice, tag)});
    }};
}

void run(Regions::Options options, int steps) {
    for (options.seed = 0; options.seed < kCoreSeeds && !testing::Test::HasFailure();
         ++options.seed) {
        run_together(options, steps, any_effect);
    }
}

TEST(CoreProperty, WithoutCollection) {
    run({.collects = false}, 300);
}

TEST(CoreProperty, WithCollection) {
    run({}, 1000);
}

TEST(CoreProperty, RegionsDieAndComeBack) {
    run({.regions = 4, .dies = true}, 1000);
}

}  // namespace
}  // namespace distkv::crdt::test
