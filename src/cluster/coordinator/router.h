// Chooses the branch that a question goes to, and the node that is asked for it.
//
// The choice rests on this node's copy of the directory and on a guess of who leads, and both may
// be out of date. A wrong choice only costs an attempt: a replica checks the policy version, the
// epoch and its own role before it answers. The guesses are corrected by the attempts that fail.
#pragma once

#include "clock/durable_clock.h"
#include "consistency/need.h"
#include "coordinator/heat.h"
#include "directory/state.h"
#include "partition/partitions.h"
#include "peer/calls.h"

namespace distkv::coordinator {

struct CoordinatorCounts {
    std::uint64_t requests = 0;
    std::uint64_t local = 0;  // Answered by a replica here, at the first attempt.
    std::uint64_t retries = 0;
    std::uint64_t unknown = 0;
    std::uint64_t downgrades = 0;     // Reads that went on at the eventual level.
    std::uint64_t second_rounds = 0;  // Snapshots that had to read a partition again.
    std::uint64_t spread = 0;         // Reads of hot partitions that were sent to any replica.
};

// `directory` returns this node's current copy of the directory.
struct CoordinatorParts {
    World& world;
    peer::Calls& calls;
    multiraft::Host& host;
    partition::Partitions& partitions;
    clock::DurableClock& clock;
    std::function<const directory::State&()> directory;
    // Scales the distances between regions. Below 1 on a planet in one process.
    double distance_share = 1;
    // Whether a full disk keeps `directory` out of date, so that retries may never find a home.
    std::function<bool()> is_left_behind = [] { return false; };
};

struct Route {
    GroupId group;
    std::uint64_t policy_version = 0;
    std::uint64_t epoch = 0;  // 0 if the keyspace has no regions.
    bool is_closed = false;
    model::Mode mode = model::Mode::kPrimary;  // As in directory::Branch.
    model::RegionId region = {};               // That of the branch, if it has peers.

    [[nodiscard]] const model::ModeRules& rules() const { return rules_of(mode); }

    // Returns Request::epoch. It is 0 for a request that belongs to no session, or is promised
    // nothing. Even the first request of a session needs the epoch: its answer counts as checked
    // against the losses that this node knows, so it must not come from a replica that still has
    // the lost writes.
    [[nodiscard]] std::uint64_t epoch_for(const model::Context& context) const {
        const bool has_session = context.seen != Hlc{} || context.session != nullptr;
        return has_session && !consistency::need_of(context).takes_anything() ? epoch : 0;
    }
};

class Router {
public:
    Router(const CoordinatorParts& parts, Heat& heat, CoordinatorCounts& counts)
        : parts_(parts), heat_(heat), counts_(counts) {}

    // Routes to the home.
    [[nodiscard]] Result<Route> route(KeyspaceId keyspace, SlotId slot) const;
    // Routes to the branch that takes this client's writes.
    [[nodiscard]] Result<Route> route_write(const model::Context& context, SlotId slot) const;
    // Routes to the home or nearby, as the read's level demands.
    [[nodiscard]] Result<Route> route_read(const model::Context& context, SlotId slot) const;
    // Routes to the branch in the client's region, or in this node's if the client's is unknown. If
    // that region has no branch, routes to the nearest one.
    [[nodiscard]] Route nearby(const model::Context& context, SlotId slot, Route home) const;
    // Returns nullopt if no branch is in reach, or the partition has only one.
    [[nodiscard]] std::optional<GroupId> nearest_branch(GroupId home,
                                                        const std::set<GroupId>& but = {}) const;
    // Whether the request names a key outside of the partition of that slot.
    [[nodiscard]] bool spans_partitions(const model::Request& request, SlotId slot) const;
    [[nodiscard]] NodeId likely_leader(GroupId group);
    // Picks the node for attempt number `n`.
    [[nodiscard]] NodeId node_for(const consistency::Need& need, GroupId group, int n);
    // Returns the node to ask before the leader, if any.
    [[nodiscard]] std::optional<NodeId> follower_for(const consistency::Need& need, GroupId group);
    [[nodiscard]] bool is_out_of_reach(NodeId node) const;
    [[nodiscard]] bool is_out_of_reach(GroupId group) const;
    // Whether this node has a replica of the group, and most of the others are silent.
    [[nodiscard]] bool is_in_a_minority(GroupId group) const;
    void redirect_guess(GroupId group, NodeId tried, NodeId leader);
    void forget_guess(GroupId group, NodeId tried);
    void confirm_guess(GroupId group, NodeId leader) { guesses_[group] = leader; }
    // Returns the leader as far as the local replica knows; 0 if it does not.
    [[nodiscard]] NodeId leader_of(GroupId id) const;

private:
    [[nodiscard]] Result<Route> route_active(const model::Context& context, SlotId slot,
                                             Route first) const;
    [[nodiscard]] model::RegionId region_of(const model::Context& context) const;
    // Picks a voter for a read that needs no leader: this node, or else one in its region, or any.
    [[nodiscard]] NodeId any_voter(GroupId group) const;
    // Returns the other reactor of this node that has a voter of the group.
    [[nodiscard]] std::optional<base::ReactorId> sibling_with(GroupId group) const;
    [[nodiscard]] bool is_in_this_region(NodeId node) const;

    const CoordinatorParts& parts_;
    Heat& heat_;
    CoordinatorCounts& counts_;
    std::map<GroupId, NodeId> guesses_;
};

}  // namespace distkv::coordinator
