// The nodes and clients of a run of partitions.
#pragma once

#include "coordinator/coordinator.h"
#include "directory/state.h"
#include "partition/partitions.h"
#include "peer/calls.h"
#include "scenario/partition/run.h"
#include "workloads/support/checksums.h"
#include "workloads/support/kv_history.h"

namespace distkv::scenario {

class PartitionCluster {
public:
    explicit PartitionCluster(const PartitionRun& run);

    void settle_on(sim::Planet& planet) { planet_ = &planet; }
    Task<void> run_node(World& world);
    void finish();

    [[nodiscard]] const sim::RunReport& report() const { return report_; }

private:
    // The parts of a running node.
    struct Node {
        World& world;
        partition::Store& store;
        world::Switchboard switchboard{world};
        peer::Calls calls{world, switchboard};
        multiraft::Host* host = nullptr;
        partition::Partitions* partitions = nullptr;
        coordinator::Coordinator* coordinator = nullptr;
    };

    // cluster.cc
    Task<Result<void>> run_once(World& world);
    Task<Result<void>> create_groups(World& world, multiraft::Host& host);
    Task<void> reconciler(Node& node);
    Task<void> auditor(Node& node);
    void found_directory();
    [[nodiscard]] std::optional<world::Address> address_of(GroupId group,
                                                           raft::ReplicaId replica) const;
    [[nodiscard]] partition::GroupState state_of(GroupId group) const;
    [[nodiscard]] std::int64_t now() const;
    [[nodiscard]] bool is_quiet() const;

    // clients.cc
    struct Client {
        Node& node;
        std::uint64_t number;
    };
    Task<void> client(Node& node, std::uint64_t number);
    Task<void> use_register(Client& client);
    Task<void> use_counter(Client& client);
    Task<void> use_pair(Client& client);
    Task<void> use_lifetime(Client& client);
    Task<void> glance(Client& client);
    Task<void> look_back(Client& client);
    // Any error other than kUnknown means that nothing happened.
    Task<Result<model::Reply>> ask(Client& client, std::vector<model::Op> ops);
    [[nodiscard]] GroupId group_of(ByteView key) const;
    void check_stamp(GroupId group, Hlc before, bool writes, const model::Reply& reply);
    void note(const Result<model::Reply>& outcome);

    PartitionRun run_;
    base::Rng rng_;
    sim::Planet* planet_ = nullptr;
    multiraft::HostOptions options_;
    std::uint64_t partitions_;
    std::uint32_t would_block_ppm_;
    std::uint32_t stall_ppm_;

    directory::State directory_;  // Shared by all nodes. It never changes during the run.
    KeyspaceId keyspace_;
    std::vector<GroupId> groups_;

    workloads::KvHistory history_;
    std::uint64_t next_value_ = 1;
    std::map<std::uint64_t, std::uint64_t> last_seen_;  // By register, for compare-and-set.
    workloads::Checksums checksums_;
    std::map<GroupId, Hlc> newest_;  // The newest stamp in any reply.
    sim::RunReport report_;
    std::uint64_t& acknowledged_ = report_.figures["acknowledged"];
    std::uint64_t& after_healing_ = report_.figures["after the healing"];
    std::uint64_t& pasts_read_ = report_.figures["reads of the past"];
    std::uint64_t& retried_ = report_.figures["requests retried"];
};

}  // namespace distkv::scenario
