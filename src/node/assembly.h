// A running node, built in the order in which its parts are needed, and torn down in reverse.
//
//     Knowledge ──► ReactorStorage ──► ControlPlane ──► ReactorServices ──► listeners
//
// Each reactor builds all of that (assembly/together.h). Only the first serves HTTP.
// The same in both worlds; what differs comes in through the options.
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
#include "node/settings/ports.h"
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
    std::vector<control::Seat> contacts;  // Nodes to ask until the directory is here.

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

    // Asks for finish_recovery() and another run() after this one. Null: recoveries are refused.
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

// The parts of a reactor that a Companion may use, for as long as the node runs.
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
    // The views that this node runs, with their marks; nullopt while one is being built.
    std::map<KeyspaceId, std::optional<Hlc>> view_marks = {};
    world::Counterparts<Running> reactors{world, *this};
};
using Companion = std::function<Task<void>(Running&)>;

// Call it on each reactor, with options for that reactor's share of the memory.
// Runs the node until the world asks to stop, then leaves gracefully. Fails if the node cannot
// start, the cluster refuses it, or the disk can no longer be trusted. The companion ends first.
Task<Result<void>> run(World& world, AssemblyOptions options, Companion companion);

// All orphans of a cluster are `co_await orphans::list_all(orphan_parts(running))`.
orphans::Parts orphan_parts(Running& running);

}  // namespace distkv::node
