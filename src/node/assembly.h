// Builds a running node. The parts are constructed in the order in which they are needed, and
// destroyed in reverse:
//
//     Knowledge ──► ReactorStorage ──► ControlPlane ──► ReactorServices ──► listeners
//
// Each reactor builds all of these parts (assembly/together.h), but only the first serves HTTP. The
// code is the same for a real and a simulated node; their differences come in through the options.
#pragma once

#include "admin/tls_facts.h"
#include "clock/durable_clock.h"
#include "control/audit/auditor.h"
#include "control/enrolment.h"
#include "control/failover/failovers.h"
#include "control/probes/probes.h"
#include "control/reconcile/growth.h"
#include "control/reconcile/reconciler.h"
#include "coordinator/coordinator.h"
#include "gateway/client_networks.h"
#include "http/server.h"
#include "multiraft/host.h"
#include "node/access/audit_file.h"
#include "node/clients/served_cluster.h"
#include "node/joining/admission.h"
#include "node/joining/meeting.h"
#include "node/room.h"
#include "node/settings/settings.h"
#include "orphans/parts.h"
#include "partition/partitions.h"
#include "replication/replicator.h"
#include "resp/server.h"
#include "txn/driver.h"

namespace distkv::node {

using OpenEngine = std::function<Task<Result<std::unique_ptr<storage::Engine>>>(World&)>;

// Returns a bound on the error of the machine's wall clock, or why there is none.
using ReadClockBound = std::function<Task<Result<time::Epsilon>>(World&)>;

struct AssemblyOptions {
    control::EnrolmentOptions enrolment;
    // The nodes to contact until this node has a copy of the directory.
    std::vector<control::Seat> contacts;

    OpenEngine open_engine;
    multiraft::HostOptions host;
    std::size_t pool_bytes = std::size_t{256} << 20;
    bool checks_promotions = false;  // See storage::BufferPool.
    std::uint64_t work_at_once = commands::kWorkAtOnce;

    double distance_share = 1;  // See coordinator::Coordinator::Parts.

    // A server without an endpoint is not started.
    service::Server::Options resp;
    service::Server::Options http;
    service::Server::Options cluster;
    std::vector<http::HttpRoute> more_routes;  // Beside those of every node.
    gateway::ClientNetworks client_networks;
    TraceOptions trace = {.per_second = 0};
    service::ClientLimits client_limits;
    std::optional<std::vector<std::string>> own_hosts;  // See service::Service.
    // Whether it keeps the users and the audit log on its disk (node/access). If not, it lets any
    // client in while it does not know its cluster.
    bool keeps_users = false;
    AuditReceiver audit_receiver;
    service::AskProcess process;  // For INFO.
    // Returns where others find this node, once it listens (`peer` is not known here). If null, the
    // endpoints in `enrolment` are used.
    std::function<directory::Endpoints(Ports)> advertised;

    admin::TlsFacts tls;
    Admission admission;

    // How the node finds the others when they have moved. Empty for simulated nodes.
    Meeting meeting;

    // Asks the owner of the node to call finish_recovery() and run() again when this run has ended.
    // If it is null, the node refuses recoveries.
    std::function<void()> start_again;

    // The time allowed for leaving: handing over, answering clients, flushing.
    Duration shutdown_grace = std::chrono::seconds(5);

    std::uint64_t reserve_bytes = std::uint64_t{1} << 30;  // See room.h.

    control::SplitThresholds split_thresholds;

    // How often the replicas of each partition are compared.
    Duration audit_every = std::chrono::hours(1);
    Duration compare_regions_every = std::chrono::hours(1);

    ReadClockBound read_clock_bound;         // Null: the node never has a bound.
    bool refuses_faster_than_light = false;  // See control/probes/light_watch.h.

    control::ReconcilerWatch watch;
};

// The parts of one running reactor. Code that needs many of them takes this struct. The references
// are valid for as long as the node runs.
struct Running {
    World& world;
    clock::DurableClock& clock;
    partition::Store& store;
    multiraft::Host& host;
    partition::Partitions& partitions;
    control::DirectoryClient& directory;
    control::Probes& probes;
    control::Auditor& auditor;
    control::Failovers& failovers;
    replication::Replicator& replicator;
    coordinator::Coordinator& coordinator;
    txn::Driver& driver;
    resp::RespService& service;
    ServedCluster& served;
    RoomWatch& room;
    peer::Calls& calls;
    std::function<void(std::size_t)> set_connections_max;  // Per listener for clients.
    // The views that this reactor runs. Each has its mark, the time up to which it reflects its
    // source, or nullopt while it is being built.
    std::map<KeyspaceId, std::optional<Hlc>> view_marks = {};
    world::Counterparts<Running> reactors{world, *this};
};
// A task that the caller of run() wants to run inside the node, such as a workload of the
// simulator.
using Companion = std::function<Task<void>(Running&)>;

// Runs one reactor of the node until the world asks it to stop, and then shuts down gracefully.
// Call it on each reactor, with options for that reactor's share of the memory. It fails if the
// node cannot start, the cluster refuses it, or the disk can no longer be trusted. The companion is
// cancelled before any part of the node is destroyed.
Task<Result<void>> run(World& world, AssemblyOptions options, Companion companion);

// Returns the parts that the module `orphans` needs, as in `orphans::list_all(orphan_parts(node))`.
orphans::Parts orphan_parts(Running& running);

}  // namespace distkv::node
