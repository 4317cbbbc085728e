#include <gtest/gtest.h>

#include "partition/state/reigns.h"

namespace distkv::partition {
namespace {

TEST(Tenures, TwoListsShowWhereTheirHistoriesPart) {
    const Tenures::Start first{{0}, {1}};
    const struct {
        const char* name;
        std::vector<Tenures::Start> own;
        std::uint64_t until;
        std::vector<Tenures::Start> theirs;
        std::uint64_t their_newest;
        std::optional<std::uint64_t> fork;
    } cases[] = {
        {"it lags", {first}, 5, {first, {{9}, {20}}}, 30, {}},
        {"the next leader has all", {first}, 9, {first, {{9}, {20}}}, 30, {}},
        {"the next leader lacks some", {first}, 12, {first, {{9}, {20}}}, 30, 9},
        {"the next leader has not written", {first}, 12, {first}, 9, 9},
        {"a whole tenure is lost", {first, {{9}, {10}}}, 12, {first, {{9}, {20}}}, 30, 9},
        {"the lost stamps ran ahead", {first, {{9}, {25}}}, 28, {first, {{7}, {20}}}, 30, 7},
        {"everything is lost", {first}, 5, {{{0}, {20}}}, 30, 0},
        {"the lost writes are of level 1", {}, 12, {{{9}, {20}}}, 30, 9},
        {"the other list begins later", {first}, 5, {{{15}, {20}}}, 30, {}},
        {"only writes beyond the cutoff differ", {first, {{9}, {20}}}, 12, {first}, 12, {}}};
    for (const auto& one : cases) {
        const auto fork = Tenures{one.own}.fork({one.until}, {one.theirs}, {one.their_newest});
        EXPECT_EQ(fork.transform([](Hlc at) { return at.word; }), one.fork) << one.name;
    }
}

TEST(Tenures, TheListIsBoundedAndLosesWhatIsTakenBack) {
    Tenures tenures;
    for (std::uint64_t at = 0; at <= Tenures::kKeptMax; ++at) {
        tenures.go_on({{at}, {at + 1}});
    }
    tenures.go_on({.inherited = {2}});
    EXPECT_EQ(tenures.all, (std::vector<Tenures::Start>{{{1}, {2}}}));
}

}  // namespace
}  // namespace distkv::partition
