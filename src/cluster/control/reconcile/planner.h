// The cluster-wide decisions of the directory's leader: the feature level, which members become
// active, the directory's voters, the placement of replicas, and the preferred leaders. It proposes
// a few steps at a time, and plans again when they are done. All its state is in the directory, so
// another leader can continue.
//
// A silent node gets no new replicas, but keeps its own: only an operator declares it dead.
#pragma once

#include <vector>

#include "control/probes/probes.h"
#include "control/reconcile/cluster_view.h"

namespace distkv::control {

class Planner {
public:
    Planner(world::World& world, multiraft::Host& host, DirectoryClient& client,
            const Probes& probes)
        : world_(world), host_(host), client_(client), probes_(probes) {}

    // Runs until it is cancelled. Acts only while this node leads the directory's group.
    world::Task<void> run();

private:
    world::Task<base::Result<void>> step();
    world::Task<base::Result<void>> raise_feature_level();
    world::Task<base::Result<void>> activate_members();
    world::Task<base::Result<void>> choose_voters();
    world::Task<base::Result<void>> spread_keyspaces();
    world::Task<base::Result<void>> open_branches();
    world::Task<base::Result<void>> place_replicas(directory::RegionId region);
    world::Task<base::Result<void>> balance_leaders(directory::RegionId region);
    [[nodiscard]] bool lacks_branches(directory::KeyspaceId id, directory::RegionId region) const;
    [[nodiscard]] std::vector<directory::PreferLeader> settle(const ClusterView& view) const;
    world::Task<base::Result<void>> submit(directory::Command command);
    world::Task<base::Result<void>> propose(directory::Command command);

    world::World& world_;
    multiraft::Host& host_;
    DirectoryClient& client_;
    const Probes& probes_;
    std::uint64_t read_in_term_ = 0;
    time::MonoTime place_again_{};
};

}  // namespace distkv::control
