// Transfers a node's leaderships before it stops, so that no group has to wait for an election.
#pragma once

#include "multiraft/host.h"
#include "raft/membership.h"
#include "time/instant.h"

namespace distkv::control {

// Returns the distance to that replica; nullopt if it would not remain the leader.
using Successor = std::function<std::optional<Duration>(GroupId, raft::ReplicaId)>;

// Transfers each group to the nearest voter, until this node leads nothing that another voter could
// lead, or until `due`. Returns how many groups it still leads.
Task<std::size_t> hand_over(World& world, multiraft::Host& host, Successor how_far, MonoTime due);

// ---- Which voter should take over from a group's leader

struct Voter {
    raft::ReplicaId id;
    // The directory wants it, and its node is serving and reports no Condition.
    bool stays = false;
    bool can = false;  // It is up, it has caught up, and its clock is right.
    Duration away{};
};

// The group as its leader sees it.
struct Leadership {
    raft::ReplicaId preferred;  // By the directory. kNobody: no preference.
    bool stays = false;         // Voter::stays, for the leader itself.
    bool clock_is_right = true;
    bool damaged = false;   // The leader cannot make a snapshot of its state.
    std::uint64_t lot = 0;  // A random number, with which a damaged leader chooses.
    // The leader is leaving the group, but its node could go on leading, and its replacement does
    // not vote yet.
    bool awaits_successor = false;
    std::vector<Voter> others;
};

// Returns kNobody if the leader should stay.
[[nodiscard]] raft::ReplicaId better_leader(const Leadership& now);

}  // namespace distkv::control
