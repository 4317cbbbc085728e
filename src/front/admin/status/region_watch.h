// Asks all nodes the questions of operators, and answers those of other nodes. The most common
// answer is a RegionReport (region_report.h); `Question` lists the others.
//
// Each reactor has a RegionWatch. A node answers by joining what all its reactors know. An answer
// never names a key whose pin excludes the asking node.
#pragma once

#include "admin/api/regions.h"
#include "admin/api/requests.h"
#include "admin/api/residency.h"
#include "admin/api/transactions.h"
#include "admin/status/region_report.h"
#include "admin/status/safety.h"
#include "control/audit/auditor.h"
#include "control/failover/failovers.h"
#include "control/probes/probes.h"
#include "coordinator/border.h"
#include "coordinator/heat.h"
#include "replication/replicator.h"
#include "service/sagas.h"

namespace distkv::admin {

struct AskReadiness {
    std::uint64_t revision = 0;  // The node answers when it has this revision of the directory.
    std::optional<std::uint64_t> age_ms_max;
    Fields fields() { return {{"revision", revision}, {"age_ms_max", age_ms_max}}; }
};

// How far the replicas of one node do what the directory says.
struct Readiness {
    std::vector<GroupId> ready;     // It leads these, and they serve as they should.
    std::vector<GroupId> outdated;  // Its replicas of these lack the present settings.
    Fields fields() { return {{"ready", ready}, {"outdated", outdated}}; }
};

struct AskToCompare {
    std::vector<KeyspaceId> keyspaces = {};
    // It identifies the question, and stays the same when the question is repeated.
    std::uint64_t since_us = 0;
    Fields fields() { return {{"keyspaces", keyspaces}, {"since_us", since_us}}; }
};

struct ComparedPartition {
    GroupId home = {};
    std::uint64_t version = 0;    // Of its policy. It grows with a split, and with a new region.
    std::uint64_t questions = 0;  // How many its leader had heard when the comparison began.
    Likeness verdict = Likeness::kNotCompared;
    std::string detail = "its leader is silent, or it has just changed";
    Fields fields() {
        return {{"home", home}, {"version", version}, {"verdict", verdict}, {"detail", detail}};
    }
};
using Comparisons = std::vector<std::vector<ComparedPartition>>;  // A list from each reactor.

// The contents of a node's file `ledger`, as JSON. Keyspaces can be renamed, so a line holds the id
// of its keyspace in place of the name.
struct KeptLedger {
    std::string since;
    std::vector<LedgerLine> lines = {};
    Fields fields() { return {{"since", since}, {"lines", lines}}; }
};

class RegionWatch {
public:
    struct Parts {
        World& world;
        peer::Calls& calls;
        multiraft::Host& host;
        partition::Store& store;
        partition::Partitions& partitions;
        replication::Replicator& replicator;
        control::Auditor& auditor;
        const control::DirectoryCopy& copy;
        const control::Probes& probes;
        const control::Failovers& failovers;
        coordinator::Heat& heat;
        const coordinator::Border& border;
        const service::Sagas& sagas;
    };
    explicit RegionWatch(const Parts& parts);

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
    Task<Result<void>> save_ledger();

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
    [[nodiscard]] Safety safety() const;

    // Whether the directory's voters are those that it should have, as far as this node's log says.
    [[nodiscard]] bool are_voters_settled() const;

private:
    // Nodes that do not answer within this time are left out of an overview.
    static constexpr Duration kReportTimeout = std::chrono::seconds(1);

    // The first byte of a question; its argument follows. These numbers are on the wire. Arguments
    // and answers are JSON, except for a RegionReport.
    enum class Question : std::uint8_t {
        kReport = 1,     // A RegionReport.
        kRpo = 2,        // The same, with exposed homes.
        kLocks = 3,      // For a ListTransactions, a TransactionList.
        kHeat = 4,       // A HotList.
        kLedger = 5,     // For the id of a keyspace, a NodeLedger.
        kLinks = 6,      // A list of RoundTrip.
        kRevision = 7,   // For a revision of the directory, no bytes, once the node has it.
        kParked = 8,     // A list of ParkedSaga.
        kReadiness = 9,  // For an AskReadiness, a Readiness.
        kCompare = 10,   // For an AskToCompare, Comparisons.
    };
    Task<Result<Bytes>> serve(NodeId asker, Bytes question);

    // Asks all other nodes at once, and returns a result for each member. That of this node, and of
    // one that has not answered in time, is kUnknown.
    template <class Answer>
    Task<std::map<NodeId, Result<Answer>>> gather(Question question, Bytes argument,
                                                  time::Budget budget,
                                                  Duration most = kReportTimeout);
    Task<RegionReports> ask_others(Question question, time::Budget budget);
    Task<RegionReports> ask(std::set<NodeId> nodes, Question question, Duration timeout);
    // Returns the raw answers. It skips this node, and nodes that are down.
    Task<std::map<NodeId, Bytes>> answers_of(std::set<NodeId> nodes, Question kind, Bytes argument,
                                             Duration timeout);
    [[nodiscard]] std::vector<RoundTrip> own_links() const;
    [[nodiscard]] HotList own_heat(NodeId asker) const;
    [[nodiscard]] std::vector<ParkedSaga> own_parked(NodeId asker) const;
    TransactionList own_transactions(const ListTransactions& asked, NodeId asker);
    std::vector<ComparedPartition> own_comparisons(const AskToCompare& asked);
    Task<void> compare(ComparedPartition& partition);
    [[nodiscard]] std::optional<GroupId> foremost(GroupId home) const;
    Task<std::optional<std::uint64_t>> writes_behind(GroupId home, partition::Progress progress,
                                                     std::size_t& bytes_left);
    [[nodiscard]] bool leads_ready(GroupId group, const AskReadiness& asked) const;
    [[nodiscard]] Readiness own_readiness(const AskReadiness& asked) const;
    [[nodiscard]] RegionReport own() const;
    Task<Result<RegionReport>> own_exposed(RegionReports reports);
    Task<Result<std::uint64_t>> own_journal_bytes(KeyspaceId id);

    // The functions named own_* above answer for this reactor. These join the answers of all
    // reactors.
    Task<RegionReport> node_report();
    Task<HotList> node_heat(NodeId asker);
    Task<TransactionList> node_transactions(ListTransactions asked, NodeId asker);
    Task<std::vector<ParkedSaga>> node_parked(NodeId asker);
    Task<Result<KeptLedger>> whole_ledger();
    Task<Result<NodeLedger>> node_ledger(KeyspaceId keyspace);
    Task<Comparisons> node_comparisons(AskToCompare asked);
    Task<Readiness> node_readiness(AskReadiness asked);
    Task<void> await_revision(std::uint64_t revision);
    Task<void> await_reactors();

    Parts parts_;
    WallTime started_ = parts_.world.wall_now();
    std::optional<KeptLedger> earlier_ledger_;  // What the file had when the node started.
    Bytes saved_ledger_;
    std::map<GroupId, ComparedPartition> compared_;  // The last one that was asked for.
    // The numbers of the latest questions, by their `since_us`.
    std::map<std::uint64_t, std::uint64_t> questions_;
    std::uint64_t questions_heard_ = 0;
    world::Scope comparing_{parts_.world.scheduler()};
    world::Counterparts<RegionWatch> reactors_{parts_.world, *this};
};

}  // namespace distkv::admin
