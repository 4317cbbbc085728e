// Simulates nodes, groups and operators around one directory. Nodes and group leaders act on copies
// that are as stale as duty.h and next_change.h allow. Their proposals are delayed, duplicated and
// reordered. Operators plan on stale copies and ask for nonsense. Nodes restart, die and lose
// replicas. Only the membership of a group is simulated.
#pragma once

#include "base/rng.h"
#include "directory/duty.h"
#include "directory/history_test.h"

namespace distkv::directory::test {

struct PlanetOptions {
    std::uint64_t seed = 0;
    bool faults = true;
    std::uint32_t losses_per_million = 4'000;  // Chance to lose a replica, at each step of a node.

    // The rules that nodes and leaders must follow. Without them, a run must find a violation.
    bool nodes_read_first = true;
    bool leaders_read_first = true;
};

class Planet {
public:
    explicit Planet(PlanetOptions options);

    void step();

    // Stops all faults and lets operators repair. Then checks that all is as the directory wants.
    void come_to_rest();

    [[nodiscard]] const History& history() const { return history_; }
    [[nodiscard]] std::string first_violation() const;

    // These counts show that a run has exercised something.
    struct Counts {
        int founded = 0;
        int promoted = 0;
        int destroyed = 0;
        int successors = 0;
        int majorities_lost = 0;
        int refused = 0;
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }

private:
    struct Node {
        std::size_t copy = 0;   // Which version of the directory it has.
        bool has_read = false;  // It has made a linearizable read since it started.
        bool dead = false;      // For ever.
        std::map<GroupId, ReplicaId> disk;
        std::set<GroupId> lost;  // These replicas may have forgotten promises.
    };
    struct Group {
        raft::Membership now;
        std::uint64_t index = 0;
        std::optional<ReplicaId> leader;
        std::set<ReplicaId> caught_up;
        bool has_acted = false;  // Somebody has led.
    };

    // planet_test.cc
    void propose(const Command& command);
    void deliver_one();
    void deliver_all();
    void deliver(const Command& command);
    [[nodiscard]] const State& copy_of(const Node& node) const;
    std::size_t some_version_from(std::size_t oldest);
    void judge();
    void judge_rest();
    std::uint64_t any(std::uint64_t bound) { return rng_.below(bound); }

    // planet_nodes_test.cc
    void node_step(NodeId id, Node& node);
    void fulfil(NodeId id, Node& node, const Duty& duty);
    void create(NodeId id, Node& node, const Duty& duty);
    void destroy(Node& node, const Duty& duty);
    void fault_step(Node& node);
    void restart(Node& node);
    void group_step(GroupId id, Group& group);
    void elect(GroupId id, Group& group);
    void change_members(GroupId id, Group& group, const State& copy);
    void catch_up(GroupId id, Group& group);
    Node* host_of(GroupId group, ReplicaId replica);
    bool is_alive(GroupId group, ReplicaId replica);
    bool has_quorum(GroupId id, const raft::Membership& membership);

    // planet_people_test.cc
    void people_step();
    void plan_member(const State& copy);
    void plan_keyspace(const State& copy);
    void plan_replica(const State& copy);
    void exchange(GroupId group, const Branch& branch, NodeId add);
    void join_one();
    void repair();
    void repair(GroupId id, const Branch& branch);
    NodeId some_node(const State& copy);
    GroupId some_group(const State& copy);
    ReplicaId some_replica(const Branch& branch);
    std::vector<NodeId> some_serving_nodes(const State& copy, std::size_t count);

    PlanetOptions options_;
    base::Rng rng_;
    History history_;
    std::map<NodeId, Node> nodes_;
    std::map<GroupId, Group> groups_;
    std::vector<Command> under_way_;
    std::set<std::pair<GroupId, ReplicaId>> destroyed_;
    std::uint64_t joined_ = 1;
    std::uint64_t said_ = 100;
    Counts counts_;
};

}  // namespace distkv::directory::test
