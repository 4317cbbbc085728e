// Chooses the voter that should take over from a group's leader. Pure.
#pragma once

#include "raft/membership.h"
#include "time/instant.h"

namespace distkv::control {

struct Voter {
    raft::ReplicaId id;
    bool stays =
        false;         // The directory wants it, and its node is serving and reports no Condition.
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
