// The directory as placement sees it, and placement's moves as the directory's commands.
#pragma once

#include "control/probes/probes.h"
#include "control/reconcile/healing.h"
#include "placement/leaders.h"
#include "placement/planner.h"

namespace distkv::control {

// Counts, for each node, the replicas that are joining or leaving. A dead node has none: it does no
// work for them, and destroys none until it returns.
std::map<NodeId, std::size_t> moves_by_node(const directory::State& state);

// Whether a change of its replicas can begin. It waits for any other, unless that cannot end by
// itself.
bool may_change(const directory::State& state, const directory::Branch& branch);

// It moves no replica or leader of a group that reaches over regions; spans.h does that.
class ClusterView {
public:
    // Covers a region's nodes and branches; without a region, all nodes and regionless keyspaces.
    ClusterView(const directory::State& state, const Probes& probes,
                directory::RegionId region = {});

    [[nodiscard]] const placement::Cluster& cluster() const { return cluster_; }
    [[nodiscard]] directory::RegionId region() const { return region_; }
    [[nodiscard]] const Sight& sight() const { return sight_; }

    // The node that leads the partition when it is up; others lead meanwhile and give it back.
    // Returns nullopt if none has been chosen, or if it has gone.
    [[nodiscard]] static std::optional<NodeId> usual_leader_of(const directory::Branch& branch);

    [[nodiscard]] GroupId group_of(const placement::PartitionName& name) const;

    // Whether the move can start now. It waits until the target node's old replica has gone.
    [[nodiscard]] bool may_place(GroupId group, const placement::Move& move) const;
    [[nodiscard]] directory::PlaceReplica place(GroupId group, const placement::Move& move) const;

    // Returns nullopt if that replica is already preferred, or the transfer must wait.
    [[nodiscard]] std::optional<directory::PreferLeader> prefer(
        GroupId group, const placement::Transfer& transfer) const;

    // Returns the plan for the replicas, but for the moves that would make groups of two, and
    // those that healing may not make now.
    [[nodiscard]] std::vector<placement::Move> moves() const;

private:
    void add_members();
    void add_keyspaces(const Probes& probes);
    [[nodiscard]] bool must_wait(const directory::Branch& branch,
                                 const placement::Move& move) const;

    const directory::State& state_;
    directory::RegionId region_;
    Sight sight_;
    bool has_dead_members_ = false;
    placement::Cluster cluster_;
};

// If the partition has a replica on a dead one of these members, makes placement avoid those that
// cannot take its successor.
void avoid_unfit_nodes(const directory::State& state, const Sight& sight,
                       const directory::Branch& branch,
                       const std::vector<placement::Member>& members, placement::Partition& part);

// A partition that gains replicas gets none on a silent node, and one that loses some loses those
// first. If too few members are up, this only sees to it that a new partition gets all of them.
void avoid_silent_nodes(const Sight& sight, const std::vector<placement::Member>& members,
                        placement::Keyspace& keyspace);

// Leaves one member for a new keyspace that directory::avoids_pairs(): the oldest that is up.
void keep_one_member(placement::Cluster& region, const Probes& probes);

}  // namespace distkv::control
