// What the workloads of one run share: the machines, the running nodes, a few facts and the report.
// Workloads do not know each other.
#pragma once

#include "workloads/layout.h"

namespace distkv::workloads {

inline constexpr KeyspaceId kDefaultKeyspace{1};

// What one workload tells the others. Only the workload named in front of a field writes it.
struct Facts {
    // clocks: a node has compared its clock only with wrong ones.
    bool clocks_misled = false;
    // clocks: all clocks were set forward by this much, to skip the wait for wrong stamps.
    Duration time_skipped{};
    // clocks: the last moment at which a node lagged after a lone start (decision 61), and the most
    // that one was behind the true time or its wall.
    Duration lagged_until{};
    Duration lag_max{};
    // failovers: those of the default keyspace, oldest first.
    std::map<std::pair<std::uint64_t, directory::RegionId>, directory::Failover> failovers;
    // failovers: when the first one of any keyspace began that has admitted a loss.
    Duration first_loss_at = Duration::max();
    // healing: the replicas of a silent node are made again within seconds.
    bool heals = false;
    // replacement: the node on which one replica is corrupted; 0: none.
    NodeId corrupted;
    std::set<GroupId> corrupted_groups;  // At most one for each of its reactors.
    // replacement, or region_loss in a run with disasters: the spares may join after this time.
    Duration spares_join_at = Duration::max();
    // splits: when the directory has recorded the last one.
    Duration last_split_at{};
    // old_disks: no other disaster strikes before this time.
    Duration disasters_begin_at{};
    // old_disks: a node has gone back to a backup.
    bool disk_was_restored = false;
    // disasters: the policy that the operator wants.
    directory::Protection protection;
};

// A workload adds to these lists in its constructor. They are not virtual functions, so that an
// event costs nothing in a workload that does not watch it.
struct Watchers {
    template <class... Arguments>
    using List = std::vector<std::function<void(Arguments...)>>;

    // After each event, for the reactor that ran. No other can have changed.
    List<node::Running&> event;                                       // Only for first reactors.
    List<node::Running&, GroupId, const partition::Record&> replica;  // Each it has.
    List<node::Running&, GroupId, const partition::Record&> home_leader;  // Each it leads.

    List<const node::Running&> stop;  // Also at a crash, and at the end of the run.
    List<NodeId, const Error&> failure;
    List<NodeId> disk_restored;
};

class Testbed {
public:
    // The planet need not be constructed yet.
    Testbed(const ClusterRun& its_run, base::Rng its_rng, sim::Planet& its_planet)
        : run(its_run), rng(its_rng), layout(run, rng), planet(its_planet) {}

    const ClusterRun& run;
    base::Rng rng;  // A new workload forks it, so that it does not shift the draws of the others.
    base::Rng losses_rng = rng.fork("losses");  // For nodes that fail one after the other.
    base::Rng disks_rng = rng.fork("disks");    // For disks that hang or go back to a backup.
    const Layout layout;
    sim::Planet& planet;
    // Only the harness writes these three.
    std::map<NodeId, node::Running*> up;  // The first reactor of each node.
    std::map<world::Address, node::Running*> reactors;
    std::set<NodeId> joined;
    Facts facts;
    Watchers on;
    sim::RunReport report;
    // What differs from the directory's plan at the end.
    std::vector<std::string> unfinished;

    // Ends the run after this event.
    void violate(std::string what) { report.violations.push_back(std::move(what)); }
    void violate(const std::vector<std::string>& all);
    void miss(std::string what) { unfinished.push_back(std::move(what)); }
    // Returns the counter of that name, which `distkv sim cluster` reports. The reference lasts.
    std::uint64_t& counter(const std::string& name) { return report.figures[name]; }

    // Times are true times since the run began.
    [[nodiscard]] Duration now() const { return planet.stage().now().time_since_epoch(); }
    [[nodiscard]] Duration time_until(Duration moment) const;
    void after(Duration delay, std::function<void()> event);
    // Clients begin no write in the last seconds of a run.
    [[nodiscard]] Duration quiet_from() const { return run.length - std::chrono::seconds(15); }
    [[nodiscard]] bool is_quiet() const { return now() > quiet_from(); }

    // Returns null while no node runs.
    [[nodiscard]] const directory::State* newest_directory() const;
    // Returns the nodes that are gone for good.
    [[nodiscard]] const std::set<NodeId>& dead() const { return dead_; }
    [[nodiscard]] bool may_spares_join() const { return now() > facts.spares_join_at; }
    // Returns whether a disaster has destroyed the branch.
    [[nodiscard]] bool is_lost(const directory::Branch& branch) const;
    // Returns whether no disaster has destroyed a machine for good.
    [[nodiscard]] bool is_all_healed() const;
    // Returns whether a failover has admitted a loss. Clients may then see writes vanish.
    [[nodiscard]] bool has_lost_writes() const;
    // Returns whether each wrong clock was compared with a right one. A single node has no other.
    [[nodiscard]] bool knew_the_time() const;

    // Kills the node for good. If its machine restarts, it runs nothing.
    void bury(NodeId node);
    // Counts a node as dead although it runs, such as one whose disk hangs for good.
    void write_off(NodeId node) { dead_.insert(node); }
    // Crashes the node, and starts it again after `downtime`.
    void restart(NodeId node, Duration downtime);
    // Cuts the links between the victims and the other servers. Clients still reach both sides.
    struct Spared {
        bool sending;
        bool receiving;
    };
    void cut_off(const std::set<NodeId>& victims, Duration length, Spared spared = {});
    // Calls `act` for each node, in any order and with gaps. Returns the time until the last call.
    Duration in_turn(const std::set<NodeId>& nodes, const std::function<void(NodeId)>& act);
    void log_disaster(const std::set<NodeId>& nodes, std::string_view what) const;

private:
    std::set<NodeId> dead_;
};

inline Duration up_to(base::Rng& rng, Duration longest) {
    return Duration(rng.between(0, longest.count()));
}

// Submits a command to the directory, as an operator would. Returns whether it changed anything.
Task<bool> submit(node::Running& running, directory::Command command, Duration timeout);

}  // namespace distkv::workloads
