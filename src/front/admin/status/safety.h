// How well a keyspace would survive the loss of its home, and what it would lose. Pure.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/status/region_report.h"
#include "control/probes/probes.h"
#include "directory/state.h"

namespace distkv::admin {

// Upper bounds on the acknowledged writes that a failover loses: those of the last `us`
// microseconds, and at most `writes` of them. nullopt means that no bound is known.
struct Rpo {
    std::optional<std::uint64_t> us = 0;
    std::optional<std::uint64_t> writes = 0;
    // True if a home lacks a standby. If that home is cut off instead of dead, it goes on
    // acknowledging writes until its permission ends, and the loss grows.
    bool grows = false;

    [[nodiscard]] RpoInfo info() const;  // Rounds up to milliseconds.
    bool operator==(const Rpo&) const = default;
};

// Returns whether the keyspace has a SafetyState and an RPO. Only a live keyspace that is primary
// or global, and is placed in regions, has them.
inline bool has_safety(const directory::Keyspace& keyspace) {
    return !keyspace.places().empty() && keyspace.has_primary() &&
           keyspace.state == directory::KeyspaceState::kLive;
}

// Returns the region with most homes of the keyspace, which may not be the one that it wants; 0 if
// it has no regions.
directory::RegionId actual_home(const directory::State& state, KeyspaceId id);

// Returns false once the failover is finished, or another decision has overtaken it.
bool is_under_way(const directory::State& state, KeyspaceId id,
                  const directory::Failover& failover);

// Judges the protection of keyspaces from the directory and from what is known about the nodes.
// That knowledge comes in as functions, so that the judgement can be tested without a cluster.
struct Safety {
    const directory::State& state;
    std::function<bool(GroupId)> is_silent;
    std::function<bool(GroupId)> can_write = [](GroupId) { return true; };
    bool directory_has_majority = true;
    std::function<bool(NodeId)> is_up = [](NodeId) { return true; };
    std::function<bool(GroupId)> runs_ahead = [](GroupId) { return false; };
    std::function<control::Conditions(NodeId)> conditions_of = [](NodeId) {
        return control::Conditions();
    };

    // Returns the confirmed standbys of a home that are not silent.
    [[nodiscard]] std::vector<GroupId> standbys_of(GroupId home) const;
    // Returns the regions that have such a standby of any partition.
    [[nodiscard]] std::vector<directory::RegionId> standbys_of(KeyspaceId id) const;

    [[nodiscard]] SafetyState state_of(KeyspaceId id) const;

    // Returns the earliest time to which a failover may roll the keyspace back; 0 if that is
    // unknown.
    [[nodiscard]] Hlc cut_of(KeyspaceId id, const RegionReports& reports) const;

    // Homes with a standby need no reports.
    [[nodiscard]] Rpo rpo_of(std::span<const GroupId> homes, const RegionReports& reports) const;
};

}  // namespace distkv::admin
