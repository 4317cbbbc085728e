// The surroundings of simulated Raft groups. A directory knows where each replica is, clients read
// and write, and a director moves members and replaces lost ones.
#pragma once

#include "history/linearizability.h"
#include "multiraft/host.h"
#include "scenario/raft/checker.h"
#include "scenario/raft/register_machine.h"
#include "scenario/raft/run.h"
#include "sim/planet.h"

namespace distkv::scenario {

class RaftCluster {
public:
    explicit RaftCluster(const RaftRun& run);

    // Call this before the planet runs.
    void settle_on(sim::Planet& planet);

    // What each node runs.
    Task<void> run_node(World& world);

    // look() runs after every event, and finish() after the last one.
    void look();
    void finish();

    [[nodiscard]] std::vector<sim::Site> sites() const;
    [[nodiscard]] const sim::RunReport& report() const { return report_; }

private:
    using Replica = std::pair<GroupId, raft::ReplicaId>;

    // An order of the director to a node.
    struct Order {
        multiraft::GroupSpec create;  // The replica to create or destroy.
        bool destroys = false;
    };
    struct Running {  // Registers a host while it is up.
        Running(RaftCluster& cluster, World& its_world, multiraft::Host& its_host);
        ~Running();
        Running(const Running&) = delete;
        Running& operator=(const Running&) = delete;

        RaftCluster& cluster;
        World& world;
        multiraft::Host& host;
        std::uint64_t boot;
    };
    struct Known {  // A replica's entry in the directory.
        NodeId node;
        bool dead = false;  // It will never answer again.
        sim::TrueTime made{};
    };

    // cluster.cc
    [[nodiscard]] multiraft::HostServices services(World& world);
    Task<void> run_host(World& world, multiraft::Host& host);
    Task<void> reconciler(World& world, multiraft::Host& host);
    Task<void> give_up(World& world, Error why);
    Task<bool> obey(multiraft::Host& host, const Order& order);
    Task<void> bury_lost(NodeId node, multiraft::Host& host);
    void violated(const std::string& what);
    void tell(const Running& running);
    void tell_sent(GroupId group, const raft::Message& message);
    [[nodiscard]] sim::TrueTime now() const { return planet_->stage().now(); }

    // clients.cc
    Task<void> client(World& world, multiraft::Host& host, GroupId group);
    Task<void> operate(World& world, multiraft::Host& host, GroupId group, bool leads);
    Task<Result<history::Op>> write(multiraft::Host& host, GroupId group, history::Op op);
    Task<Result<history::Op>> read(World& world, multiraft::Host& host, GroupId group,
                                   history::Op op);
    void check_history();

    // director.cc
    Task<void> director(World& world, multiraft::Host& host);
    Task<void> direct(World& world, multiraft::Host& host, GroupId group);
    [[nodiscard]] std::optional<raft::Change> choose_change(base::Rng& rng,
                                                            const multiraft::GroupView& group);
    [[nodiscard]] std::optional<raft::Change> add_member(base::Rng& rng,
                                                         const multiraft::GroupView& group);
    Task<void> clear_away(multiraft::Host& host, GroupId group);
    [[nodiscard]] raft::Member new_replica(GroupId group, NodeId node);

    // liveness.cc
    [[nodiscard]] bool can_work(GroupId group) const;
    [[nodiscard]] bool hears(NodeId a, NodeId b) const;
    void check_alive();

    RaftRun run_;
    base::Rng rng_;
    sim::Planet* planet_ = nullptr;
    multiraft::HostOptions options_;
    std::size_t groups_ = 1;
    bool is_lan_ = true;
    RaftChecker checker_;

    std::map<NodeId, Running*> running_;
    std::map<Replica, Known> directory_;
    std::map<NodeId, std::deque<Order>> orders_;
    std::map<NodeId, int> failed_starts_;
    std::set<NodeId> damaged_disks_;
    bool disks_rot_ = false;  // This run's weather damages disks until the healing.
    std::uint64_t next_replica_ = 1;
    std::uint64_t boots_ = 0;

    std::vector<history::Op> history_;
    std::vector<bool> in_history_;  // False if it never happened, or is an unanswered read.
    std::uint64_t next_value_ = 1;
    std::map<GroupId, sim::TrueTime> last_write_;
    std::map<Replica, std::string> told_;

    sim::RunReport report_;
    std::uint64_t& reads_ = report_.figures["reads"];
    std::uint64_t& changes_ = report_.figures["membership changes"];
    // Followers that could answer reads of the past, summed over events.
    std::uint64_t& closed_ = report_.figures["closed stamps seen"];
    std::uint64_t& operations_checked_ = report_.figures["operations checked"];
    std::uint64_t& undecided_ = report_.figures["keys undecided"];  // The search ran out of steps.
};

}  // namespace distkv::scenario
