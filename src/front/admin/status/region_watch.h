// Asks all nodes the questions of operators, and answers those of other nodes. The most common
// answer is a RegionReport (region_report.h); `Question` lists the others.
//
// Each reactor has a RegionWatch. A node answers by joining what all its reactors know. An answer
// never names a key whose pin excludes the asking node.
#pragma once

#include "admin/status/comparisons.h"
#include "admin/status/ledger.h"

namespace distkv::admin {

class RegionWatch {
public:
    explicit RegionWatch(const WatchParts& parts);

    // Returns the reports of all nodes that answer within a second.
    Task<RegionReports> ask_all(time::Budget budget);

    // Like ask_all(), with exposed homes. Lags and ages include the time that the asking took.
    Task<RegionReports> ask_for_rpo(time::Budget budget);
    // Returns this node's report, with the exposed homes that it leads.
    Task<RegionReport> own_for_rpo();

    // Joins what the leaders on all nodes that answer within a second know of transactions.
    Task<TransactionList> ask_for_transactions(ListTransactions asked, time::Budget budget);

    // Returns the hot spots of all nodes that answer within a second, without adding them up.
    Task<HotList> ask_for_heat(time::Budget budget);

    // Returns the parked sagas of all nodes that answer within a second.
    Task<ParkedSagas> ask_for_parked(time::Budget budget);

    // Adds the nodes that answer within a second, and names the others.
    Task<void> ask_for_ledgers(KeyspaceId keyspace, Residency& into, time::Budget budget);

    // Writes the node's ledger if it has changed. Only one call may be under way.
    Task<Result<void>> save_ledger() { return ledger_.save_ledger(); }

    // Makes the leaders of these keyspaces begin some more comparisons, and returns the results so
    // far.
    Task<Comparisons> ask_to_compare(AskToCompare asked, time::Budget budget);

    // Returns the percentiles from each node that answers within a second to each other node.
    Task<std::vector<RoundTrip>> ask_for_links(time::Budget budget);

    // Returns roughly the disk space of a keyspace's journal on this node.
    Task<std::uint64_t> journal_bytes(KeyspaceId id);

    // Waits some seconds at most until all nodes that are up have this node's directory.
    Task<void> await_directory_everywhere(time::Budget budget);

    // Returns the answers of all nodes that catch up with this node's directory within some
    // seconds. A node of release 1.0 does not know the question, and its answer is nullopt.
    Task<std::map<NodeId, std::optional<Readiness>>> ask_for_readiness(
        std::optional<std::uint64_t> age_ms_max, time::Budget budget);

    // Returns a Safety that judges silence by this node's probes.
    [[nodiscard]] Safety safety() const { return own_safety(parts_); }

    // Whether the directory's voters are those that it should have, as far as this node's log says.
    [[nodiscard]] bool are_voters_settled() const;

private:
    Task<Result<Bytes>> serve(NodeId asker, Bytes question);

    // These join the answers of all reactors of this node (own_facts.h).
    Task<RegionReport> node_report();
    Task<HotList> node_heat(NodeId asker);
    Task<TransactionList> node_transactions(ListTransactions asked, NodeId asker);
    Task<std::vector<ParkedSaga>> node_parked(NodeId asker);
    Task<Readiness> node_readiness(AskReadiness asked);
    Task<void> await_revision(std::uint64_t revision);
    Task<void> await_reactors();

    WatchParts parts_;
    LedgerKeeper ledger_{parts_};
    Comparer comparer_{parts_};
    world::Counterparts<RegionWatch> reactors_{parts_.world, *this};
};

}  // namespace distkv::admin
