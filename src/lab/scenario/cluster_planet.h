// Runs the machines of a simulation of whole nodes (servers, clients and an operator), and checks
// them.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/assembly.h"
#include "scenario/cluster/run.h"
#include "workloads/support/kv_users.h"
#include "workloads/support/ledger.h"
#include "workloads/clients/listeners.h"
#include "workloads/clients/owners.h"
#include "workloads/clients/queues.h"
#include "workloads/clients/travellers.h"

namespace distkv::scenario {

class ClusterPlanet {
public:
    explicit ClusterPlanet(const ClusterRun& run);

    void settle_on(sim::Planet& planet);
    world::Task<void> run_machine(world::World& world);
    void look();  // Runs after every event.
    void finish();

    [[nodiscard]] std::vector<sim::Site> sites() const;
    // Returns the nodes whose clocks stay correct. They are a majority at all times, even while the
    // cluster grows and after it has shrunk.
    [[nodiscard]] std::set<base::NodeId> good_clocks() const;
    [[nodiscard]] const std::vector<std::string>& violations() const { return violations_; }
    [[nodiscard]] const std::vector<std::string>& unfinished() const { return unfinished_; }
    [[nodiscard]] const sim::Operations& operations() const { return users_.operations(); }
    [[nodiscard]] const ClusterCounts& counts() const { return counts_; }

private:
    [[nodiscard]] std::size_t servers() const {
        return run_.nodes + (replaces_a_node() ? 1 : empty_disks());
    }
    [[nodiscard]] bool replaces_a_node() const { return run_.nodes >= 3 && !run_.disasters; }
    [[nodiscard]] bool is_server(base::NodeId node) const { return node.value <= servers(); }
    [[nodiscard]] std::int64_t now() const;
    [[nodiscard]] bool is_quiet() const;

    // cluster_planet.cc: a server
    world::Task<void> serve(world::World& world);
    world::Task<void> accompany(node::Running& running);
    [[nodiscard]] node::AssemblyOptions options_of(const world::World& world);
    [[nodiscard]] bool may_join(base::NodeId node) const;

    // cluster_clocks.cc
    [[nodiscard]] bool keeps_time() const { return run_.nodes > 1; }
    [[nodiscard]] time::Duration clock_error(base::NodeId node) const;
    void look_at_clock(node::Running& running);
    void look_at_stamps(base::NodeId node, base::GroupId group, time::Hlc last);
    void look_at_last_stamp(const node::Running& running);
    void judge_clocks();
    void judge_offset(const node::Running& running, base::NodeId peer);
    void judge_accusations(const node::Running& running, base::NodeId peer);

    // cluster_disks.cc
    bool hang_disks(const std::set<base::NodeId>& victims, bool may_last);
    void plan_old_disks();
    void back_up(time::Duration age);
    world::Task<void> watch_health(node::Running& running);
    void judge_health();

    // cluster_upgrade.cc
    [[nodiscard]] std::uint64_t feature_level_known(base::NodeId node) const;
    void plan_upgrades();
    void upgrade(base::NodeId node);
    void change_program(base::NodeId node, bool to_this);
    world::Task<void> keep_history(node::Running& running);
    void judge_upgrade(const directory::State& state);

    // cluster_regions.cc
    [[nodiscard]] std::string region_of(base::NodeId node) const;
    [[nodiscard]] std::string rack_of(base::NodeId node) const;
    [[nodiscard]] std::size_t replicas_wanted() const;
    world::Task<void> open_regions(node::Running& running);
    void look_at_age(node::Running& running, const partition::StoreMachine& machine,
                     base::GroupId group);
    world::Task<void> read_all(node::Running& running, base::GroupId group);
    void compare_branches();
    void judge_regions(const directory::State& state);
    void judge_branch(const directory::State& state, base::GroupId group,
                      const directory::Branch& branch);

    // cluster_disasters.cc
    [[nodiscard]] const directory::State* newest_directory() const;
    void plan_disasters();
    void strike();
    void tell(const std::set<base::NodeId>& nodes, const std::string& what) const;
    void black_out(const std::set<base::NodeId>& victims, time::Duration length);
    void cut_off(const std::set<base::NodeId>& victims, time::Duration length);
    world::Task<void> protect(node::Running& running);
    world::Task<void> keep_ledger(node::Running& running);
    void look_at_home(node::Running& running, base::GroupId group,
                      const partition::GroupState& state);
    void look_at_failovers(const directory::State& state);
    void judge_ledger();
    void judge_cut();
    [[nodiscard]] bool is_lost(const directory::Branch& branch) const;
    void judge_protection(const directory::State& state);

    // cluster_losses.cc
    [[nodiscard]] std::size_t empty_disks() const;
    [[nodiscard]] base::NodeId doomed(std::size_t number) const;
    [[nodiscard]] base::NodeId stands_like(base::NodeId node) const;
    time::Duration in_turn(const std::set<base::NodeId>& nodes,
                           const std::function<void(base::NodeId)>& act);
    bool strike_in_turn(const std::set<base::NodeId>& victims);
    void plan_loss();
    void lose_region();
    world::Task<void> remove_the_dead(node::Running& running);
    [[nodiscard]] bool are_disks_replaced() const;
    void judge_voters(const node::Running& leader);
    void judge_rebuilt(const directory::State& state);

    // cluster_operator.cc
    world::Task<void> operate(node::Running& running);
    world::Task<void> shrink(node::Running& running);
    void bury(base::NodeId node);
    void damage_log(base::NodeId node);
    world::Task<void> spoil(node::Running& running);

    // cluster_audit.cc
    world::Task<void> audit(node::Running& running);
    void judge_applications();
    void judge_rest();
    void judge_partition(const directory::State& state, base::GroupId group,
                         const directory::Branch& branch);
    void violate(std::string what) { violations_.push_back(std::move(what)); }
    void miss(std::string what) { unfinished_.push_back(std::move(what)); }

    world::Task<void> use(world::World& world);
    [[nodiscard]] std::vector<std::string> endpoints() const;
    [[nodiscard]] KvUsers::Options users_options();

    ClusterRun run_;
    base::Rng rng_;
    sim::Planet* planet_ = nullptr;
    std::uint32_t would_block_ppm_;
    std::uint32_t stall_ppm_;
    base::NodeId leaver_;  // The node to drain or kill; 0: none.
    bool leaver_dies_ = false;
    base::NodeId spoiled_;  // The node on which one replica is corrupted.
    bool rots_ = false;     // Bits flip in that node's log, too.

    base::Rng losses_rng_ = rng_.fork("losses");
    time::Duration empty_disks_come_at_ = time::Duration::max();
    time::Duration dead_are_removed_at_ = time::Duration::max();

    std::map<base::NodeId, node::Running*> up_;
    std::set<base::NodeId> enrolled_;
    std::set<base::NodeId> upgraded_;  // Nodes that run the new program, in a run with upgrades.
    std::set<base::NodeId> asking_;    // Nodes that have not compared their clocks yet.
    bool misled_ = false;              // A node has compared its clock only with wrong ones.
    std::map<base::NodeId, time::Hlc> highest_stamps_;  // Of each node, across restarts.
    std::set<base::NodeId> dead_;
    std::set<std::pair<base::GroupId, raft::ReplicaId>> gone_;  // Destroyed; must never return.
    struct State {
        base::GroupId group;
        std::uint64_t index = 0;
        auto operator<=>(const State&) const = default;
    };
    std::map<State, std::map<base::NodeId, std::string>> sums_;

    // For each home: the commit indices, with the time at which a replica first applied each.
    std::map<base::GroupId, std::vector<std::pair<sim::TrueTime, std::uint64_t>>> committed_;
    struct Age {
        time::MonoTime current_at{};
        std::uint64_t taken = 0;
        bool operator==(const Age&) const = default;
    };
    std::map<std::pair<base::NodeId, base::GroupId>, Age> ages_;  // The last ones checked.
    struct Replica {
        base::NodeId node;
        base::GroupId group;
        std::map<std::string, std::string> cells;  // By key.
    };
    std::map<State, std::vector<Replica>> contents_;  // By position in the home's log.

    directory::Protection protection_;  // The policy that the operator wants.
    // The latest epoch of each partition, and its home.
    std::map<std::pair<model::KeyspaceId, model::SlotId>, std::pair<std::uint64_t, base::GroupId>>
        homes_;
    std::uint64_t revision_seen_ = 0;
    base::Rng disks_rng_ = rng_.fork("disks");
    time::Duration spared_until_{};  // No disaster strikes before, except the old disks.
    std::map<std::pair<std::uint64_t, directory::RegionId>, directory::Failover> failovers_;
    Ledger ledger_{{1}, [this] { return now(); }};

    KvUsers users_;
    Travellers travellers_;
    Applications applications_;
    Owners owners_{applications_};
    Queues queues_{applications_};
    Listeners listeners_{applications_};
    ClusterCounts counts_;
    std::vector<std::string> violations_;
    std::vector<std::string> unfinished_;
};

}  // namespace distkv::scenario
