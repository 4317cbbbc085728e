#include "workloads/support/merged_keyspace.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

bool has_wanderers(const ClusterRun& run) {
    return run.places && run.seed / 3 % 3 == 2;
}

// After a start on an old disk, an active keyspace needs an operator.
bool has_old_disks(const ClusterRun& run) {
    return run.disasters && !run.active && !has_wanderers(run);
}

bool has_anchors(const ClusterRun& run) {
    return run.feeds && run.seed % 4 == 2;
}

// With anchors, a node that has lost its disk gets its first key for the audit back.
bool replaces_secrets(const ClusterRun& run) {
    return run.is_mixed && !has_anchors(run) && base::Rng(run.seed).fork("secrets").below(3) == 0;
}

// A region of one node has nowhere to put its replicas.
bool heals(const ClusterRun& run) {
    return run.is_mixed && run.nodes > std::max<std::size_t>(1, run.regions.size()) &&
           base::Rng(run.seed).fork("healing").below(3) != 0;
}

}  // namespace

// Each workload, and the runs that it takes part in. NAME.cc defines make_NAME(). They are set up,
// started and checked in this order. Each task draws from the seed when it starts, so a workload
// changes the course of the seeds that it takes part in.
#define DISTKV_WORKLOAD_LIST(X)                                                  \
    X(clocks, true)                                                              \
    X(failovers, true)                                                           \
    X(staleness, run.branches)                                                   \
    X(healing, heals(run))                                                       \
    X(replacement, true)                                                         \
    X(audit, true)                                                               \
    X(regions, run.branches)                                                     \
    X(old_disks, has_old_disks(run))                                             \
    X(region_loss, run.disasters)                                                \
    X(disasters, run.disasters)                                                  \
    X(durability, run.disasters)                                                 \
    X(health, run.disasters || run.is_mixed || is_large(run))                    \
    X(upgrade, true)                                                             \
    X(placement, true)                                                           \
    X(users, true)                                                               \
    X(travellers, run.branches && !run.transactions)                             \
    X(owners, run.applications)                                                  \
    X(queues, run.applications)                                                  \
    X(listeners, run.applications)                                               \
    X(pipelines, run.applications)                                               \
    X(revocations, run.applications)                                             \
    X(merges, run.active)                                                        \
    X(causes, run.active)                                                        \
    X(escrow, run.active)                                                        \
    X(deadlines, run.active)                                                     \
    X(dead_cells, run.active)                                                    \
    X(modes, changes_modes(run))                                                 \
    X(global, run.global)                                                        \
    X(daylight, run.places)                                                      \
    X(residents, run.places&& run.seed / 3 % 3 == 0)                             \
    X(heirs, run.places&& run.seed / 3 % 3 == 1)                                 \
    X(wanderers, has_wanderers(run))                                             \
    X(appends, run.transactions)                                                 \
    X(bank, run.transactions)                                                    \
    X(hoppers, run.transactions)                                                 \
    X(guards, run.transactions)                                                  \
    X(sales, run.transactions)                                                   \
    X(sagas, run.transactions)                                                   \
    X(stocks, run.transactions)                                                  \
    X(ids, run.transactions)                                                     \
    X(counter_pairs, run.transactions&& run.branches)                            \
    X(true_time, run.transactions)                                               \
    X(auction, plays(run, "auction"))                                            \
    X(inventory, plays(run, "inventory"))                                        \
    X(ledger, plays(run, "ledger"))                                              \
    X(chat, plays(run, "chat"))                                                  \
    X(ambushes, has_commits(run) && !run.calm)                                   \
    X(leftovers, has_commits(run))                                               \
    X(feeds, run.feeds)                                                          \
    X(restores, run.feeds)                                                       \
    X(anchors, has_anchors(run))                                                 \
    X(secrets, replaces_secrets(run))                                            \
    X(event_streams, run.event_streams)                                          \
    X(lifetimes, run.lifetimes)                                                  \
    X(stalls, run.reactors > 1 && !is_calm_run(run))                             \
    X(wrong_starts, run.is_mixed && !run.calm)                                   \
    X(backups, run.is_mixed)                                                     \
    X(renames, run.is_mixed&& base::Rng(run.seed).fork("renames").below(4) == 0) \
    X(splits, run.splits)                                                        \
    X(views, run.feeds&& run.event_streams)                                      \
    X(merged_feeds, has_merged_journal(run))                                     \
    X(deletions, run.is_mixed)                                                   \
    X(comparisons, run.is_mixed&& run.branches)                                  \
    X(repeats, run.is_mixed&& run.active)                                        \
    X(merged_index, run.is_mixed&& has_merged_journal(run))                      \
    X(releases, run.is_mixed&& run.active)                                       \
    X(drops, run.is_mixed&& base::Rng(run.seed).fork("drops").below(4) == 0)

#define X(name, takes_part) std::unique_ptr<Workload> make_##name(Testbed& bed);
DISTKV_WORKLOAD_LIST(X)
#undef X

std::vector<std::unique_ptr<Workload>> make_workloads(Testbed& bed) {
    const ClusterRun& run = bed.run;
    std::vector<std::unique_ptr<Workload>> all;
#define X(name, takes_part)              \
    if (takes_part) {                    \
        all.push_back(make_##name(bed)); \
    }
    DISTKV_WORKLOAD_LIST(X)
#undef X
    return all;
}

}  // namespace distkv::workloads
