// What one reactor knows about its replicas and clients, for the operators' questions. These
// functions only read, and keep no state. No answer names a key that `asker` may not hold.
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

struct WatchParts {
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

std::uint64_t whole_micros(Duration span);  // A negative span counts as 0.
// Returns the keyspaces that have an exposed home in the report.
std::set<KeyspaceId> exposed_keyspaces(const directory::State& state, const RegionReport& report);

Safety own_safety(const WatchParts& parts);
RegionReport own_report(const WatchParts& parts);
// Like own_report(), with what a failover would lose. `reports` are those of the other leaders.
Task<Result<RegionReport>> own_exposed(const WatchParts& parts, RegionReports reports);
Readiness own_readiness(const WatchParts& parts, const AskReadiness& asked);
TransactionList own_transactions(const WatchParts& parts, const ListTransactions& asked,
                                 NodeId asker);
HotList own_heat(const WatchParts& parts, NodeId asker);
std::vector<ParkedSaga> own_parked(const WatchParts& parts, NodeId asker);
std::vector<RoundTrip> own_links(const WatchParts& parts);
Task<Result<std::uint64_t>> own_journal_bytes(const WatchParts& parts, KeyspaceId id);

}  // namespace distkv::admin
