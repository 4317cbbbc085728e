// Healing makes the replicas of a node that stays silent again on other nodes (decision 73).
//
// The directory's leader declares such a node *dead*, and takes that back when it is heard again.
// Placement then plans without the node, and each of its replicas moves as any other does: the
// group's majority adds the new one, and drops the old one when that has caught up. So a wrong
// verdict costs a copy, and loses nothing.
//
// The planner and the status both ask these functions, so the status tells what the planner does.
#pragma once

#include "control/probes/probes.h"

namespace distkv::control {

// What one node knows of the members.
struct Sight {
    std::function<bool(NodeId)> is_up;  // Any node hears it, so no single cut link counts.
    std::function<std::optional<DiskUse>(NodeId)> disk_of;
    // Whether the first node has said that it does not hear the second.
    std::function<bool(NodeId, NodeId)> misses = [](auto, auto) { return false; };
};
// Both arguments must outlive the result.
Sight sight_of(const directory::State& state, const Probes& probes);

// Whether most of the branch's voters are up. The one on the node `without` is left out.
bool has_live_majority(const Sight& sight, const directory::Branch& branch, NodeId without = {});

// Whether the voter on that node may leave without a successor. The others must have a majority
// that is up. If the group can write now, they must also hear each other, and have room.
bool can_do_without(const Sight& sight, const directory::Branch& branch, NodeId node);

// Why a replica is not made again. The first four hold for a whole region.
enum class Obstacle : std::uint8_t {
    kOldRelease,
    kPaused,
    kSilentRegion,
    kSeveralRacks,  // So many deaths are likely an outage, which copying would only make worse.
    kNoMajority,
    kNoNode,
    kNoRoom,
};

std::optional<Obstacle> obstacle_in(const directory::State& state, const Sight& sight,
                                    directory::RegionId region);
// Judges the branch's replica on a silent node, by all but the obstacles of its region.
std::optional<Obstacle> obstacle_to(const directory::State& state, const Sight& sight,
                                    const directory::Branch& branch, NodeId silent);

// Whether the node is up, and has room for a replica of the branch beside `coming` others.
bool can_take(const directory::State& state, const Sight& sight, const directory::Branch& branch,
              NodeId node, std::size_t coming = 0);

// Whether the planner may take the branch's replica off the node. True unless that is dead.
bool may_take_from(const directory::State& state, const Sight& sight,
                   const directory::Branch& branch, NodeId node);

// Whether the node is dead, and not being drained: then an operator has asked for its moves.
bool is_being_healed(const directory::Member& member);

// Returns a dead node whose replica was still joining the group. That change never ends by itself.
std::optional<NodeId> dead_newcomer(const directory::State& state, const directory::Branch& branch);

// Times the silence of nodes, for one term of the directory's leader. A new leader may itself have
// been the one that was cut off, so it counts from zero.
class DeathWatch {
public:
    // Returns the commands for the nodes that have become dead, or have returned.
    std::vector<directory::SetDead> look(const directory::State& state, const Sight& sight,
                                         MonoTime now);

private:
    std::map<NodeId, MonoTime> silent_since_;
};

}  // namespace distkv::control
