// Whole nodes with clients who play the applications of examples/.
#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

TEST(ExamplesLong, KeepTheirPromisesAndAreChecked) {
    ClusterReport report = run_cluster({.seed = 3, .example = "all"});
    EXPECT_EQ(first_violation(report), "");
    for (const char* name : {"lots checked", "orders checked", "shelves audited",
                             "payments checked", "past balances checked", "chat messages checked",
                             "inboxes checked", "example requests repeated"}) {
        EXPECT_GT(report.figures[name], 0U) << name;
    }
}

#if DISTKV_MUTANTS

void expect_broken_when_calm(const char* example, const char* bug, std::string_view words) {
    expect_caught(bug, words, 3, [example](std::uint64_t seed) {
        return run_cluster({.seed = seed, .calm = true, .example = example, .length = 60s});
    });
}

TEST(PlantedBugs, AWinnerWhoHearsThatItHasLostIsNoticed) {
    expect_broken_when_calm("auction", "commands_forget_idempotency", "auction: the winner of");
}

TEST(PlantedBugs, AShopThatOversellsIsNoticed) {
    expect_broken_when_calm("inventory", "commands_oversell", "inventory: buyers got");
}

TEST(PlantedBugs, AChatMessageThatComesTwiceIsNoticed) {
    expect_broken_when_calm("chat", "events_forget_their_ids", "is there twice");
}

TEST(PlantedBugs, HalfAPaymentInTheLedgerIsNoticed) {
    expect_caught(
        "txn_forgets_decisions", "ledger: the total has changed", 20,
        [](std::uint64_t seed) { return run_cluster({.seed = seed, .example = "ledger"}); });
}

#endif

}  // namespace
}  // namespace distkv::scenario
