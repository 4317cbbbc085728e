// Whole nodes with clients who run transactions across partitions.

#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

ClusterReport transact_while_regions_die(std::uint64_t seed) {
    return run_cluster({.seed = seed,
                        .nodes = 3,
                        .regions = three_continents(),
                        .branches = true,
                        .disasters = true,
                        .transactions = true});
}

TEST(TransactionsLong, EveryCheckerHasWork) {
    std::set<std::string> idle{"list commands checked",
                               "list transactions checked",
                               "COMMITs checked",
                               "transfers",
                               "watched transfers",
                               "sums checked",
                               "purses checked",
                               "regions audited",
                               "causal reads checked",
                               "prefix reads checked",
                               "session reads checked",
                               "bounded reads checked",
                               "quorum reads checked",
                               "retried payments checked",
                               "fenced writes checked",
                               "stale holders checked",
                               "sales checked",
                               "done sagas checked",
                               "compensated sagas checked",
                               "reservations committed",
                               "reservations expired",
                               "reservations sold out",
                               "stocks audited",
                               "ids checked",
                               "numbers checked",
                               "pairs of counters checked",
                               "timed writes",
                               "timed transactions",
                               "timed snapshots",
                               "ambushes",
                               "replicas without leftovers"};
    for (std::uint64_t seed = 1; !idle.empty(); ++seed) {
        ASSERT_LE(seed, 10U) << testing::PrintToString(idle);
        ClusterReport report = transact_while_regions_die(seed);
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        std::erase_if(idle,
                      [&report](const std::string& name) { return report.figures[name] > 0; });
    }
}

#if DISTKV_MUTANTS

constexpr std::uint64_t kTxnSeedsMax = 20;

ClusterReport transact_in_one_region(std::uint64_t seed) {
    return run_cluster({.seed = seed, .nodes = 3, .transactions = true});
}

TEST(PlantedBugs, AReadThatPassesALockIsNoticed) {
    expect_caught("partition_reads_past_locks", "is older than it says", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AWriteThatPassesAnIntentIsNoticed) {
    expect_caught("partition_writes_past_intents", "not serializable", kTxnSeedsMax,
                  transact_in_one_region);
}

// Only every eighth seed folds the rows of small transactions.
TEST(PlantedBugs, AReadThatPassesFoldedRowsIsNoticed) {
    expect_caught("engine_reads_past_folded_rows", "keys, but has", kTxnSeedsMax,
                  [](std::uint64_t number) { return transact_in_one_region((8 * number) - 1); });
}

TEST(PlantedBugs, APrepareWithoutItsLocksIsNoticed) {
    expect_caught("partition_trusts_a_lost_lock", "do not add up", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, ACommitThatSkipsTheStandbysIsNoticed) {
    expect_caught("txn_skips_the_standbys", "not serializable", kTxnSeedsMax,
                  transact_while_regions_die);
}

TEST(PlantedBugs, ADecisionThatIsNotFinishedIsNoticed) {
    expect_caught("txn_forgets_decisions", "do not add up", kTxnSeedsMax, transact_in_one_region);
}

TEST(PlantedBugs, ASafeTimeThatPassesLocksIsNoticed) {
    expect_caught("partition_safe_time_passes_locks", "and must show", kTxnSeedsMax,
                  transact_while_regions_die);
}

TEST(PlantedBugs, ASnapshotOfTwoMomentsIsNoticed) {
    expect_caught("coordinator_mixes_moments", "never existed", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AFollowerThatLagsItsFreshnessReportIsNoticed) {
    expect_caught("partition_trusts_a_report_early", "and must show", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AQuorumReadThatAsksNobodyIsNoticed) {
    expect_caught("partition_asks_no_majority", "quorum", kTxnSeedsMax, transact_in_one_region);
}

ClusterReport transact_without_standbys(std::uint64_t seed) {
    return run_cluster({.seed = seed,
                        .nodes = 3,
                        .regions = three_continents(),
                        .branches = true,
                        .transactions = true});
}

// Only a part of the seeds has a bound by versions, or a cache.
TEST(PlantedBugs, AHomeThatOutrunsItsPromiseIsNoticed) {
    expect_caught("partition_outruns_its_promise", "more than one version", 4 * kTxnSeedsMax,
                  transact_without_standbys);
}

TEST(PlantedBugs, ACacheThatMissesChangesIsNoticed) {
    expect_caught("listener_is_not_told_of_gaps", "a cache is older", 4 * kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AnOversoldStockIsNoticed) {
    expect_caught("commands_oversell", "is oversold", kTxnSeedsMax, transact_in_one_region);
}

TEST(PlantedBugs, ANumberThatComesTwiceIsNoticed) {
    expect_caught("ids_reuse_a_block", "handed out twice", kTxnSeedsMax, transact_in_one_region);
}

TEST(PlantedBugs, APaymentThatCountsTwiceIsNoticed) {
    expect_caught("commands_forget_idempotency", "is not counted once", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AWriteOfAStaleHolderIsNoticed) {
    expect_caught("commands_fence_takes_old_token", "the stale holder", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, TwoWinnersInOneBatchAreNoticed) {
    expect_caught("txn_batch_ignores_watch", "was sold twice", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, ASagaThatRepeatsAStepIsNoticed) {
    expect_caught("saga_repeats_a_step", "does not match its saga", kTxnSeedsMax,
                  transact_in_one_region);
}

TEST(PlantedBugs, AnAnswerBeforeItsStampIsNoticed) {
    expect_caught("txn_skips_commit_wait", "before its time", kTxnSeedsMax, transact_in_one_region);
}

#endif

}  // namespace
}  // namespace distkv::scenario
