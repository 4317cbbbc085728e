// The cluster-wide decisions of the directory's leader: the feature level, which members become
// active, the directory's voters, the placement of replicas, and the preferred leaders. It proposes
// a few steps at a time, and plans again when they are done. All its state is in the directory, so
// another leader can continue.
//
// A silent node gets no new replicas, but keeps its own until it counts as dead (healing.h).
#pragma once

#include "control/probes/probes.h"
#include "control/reconcile/cluster_view.h"
#include "control/reconcile/growth.h"

namespace distkv::control {

class Planner {
public:
    Planner(World& world, multiraft::Host& host, DirectoryClient& client, const Probes& probes)
        : world_(world), host_(host), client_(client), probes_(probes) {}

    // Runs until it is cancelled. Acts only while this node leads the directory's group.
    Task<void> run();

private:
    // Returns when this planner first saw the present revision of the directory.
    MonoTime changed_at();
    bool has_heard_those_who_stay(GroupId group, NodeId leaving);
    Task<Result<void>> step();
    Task<Result<void>> raise_feature_level();
    Task<Result<void>> admit_members();
    Task<Result<void>> choose_voters();
    Task<Result<void>> judge_silent_nodes();
    Task<Result<void>> spread_keyspaces();
    Task<Result<void>> open_branches();
    Task<Result<void>> place_replicas(directory::RegionId region);
    Task<Result<void>> balance_leaders(directory::RegionId region);
    [[nodiscard]] bool lacks_branches(KeyspaceId id, directory::RegionId region) const;
    [[nodiscard]] std::vector<directory::PreferLeader> settle(const ClusterView& view) const;
    Task<Result<void>> propose(directory::Command command);

    World& world_;
    multiraft::Host& host_;
    DirectoryClient& client_;
    const Probes& probes_;
    SplitSchedule splits_;
    std::uint64_t read_in_term_ = 0;
    std::uint64_t revision_seen_ = 0;
    MonoTime revision_seen_at_{};
    MonoTime place_again_{};
    DeathWatch deaths_;
};

}  // namespace distkv::control
