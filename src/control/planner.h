// What the leader of the directory decides for the whole cluster: which formats are written, who is
// let in, who votes in the directory, where replicas stand and who should lead. It proposes a few
// steps at a time and looks again when they are done; all of it is in the directory, so another
// leader goes on from there.
//
// A node that is silent is given nothing new. What it has stays: whether it is dead, people decide.
#pragma once

#include <vector>

#include "control/cluster_view.h"
#include "control/hails.h"

namespace distkv::control {

class Planner {
public:
    Planner(world::World& world, shard::Host& host, DirectoryClient& client, const Hails& hails)
        : world_(world), host_(host), client_(client), hails_(hails) {}

    // Until it is ended. Does something only while this node leads the directory's group.
    world::Task<void> run();

private:
    world::Task<base::Result<void>> step();
    world::Task<base::Result<void>> raise_feature_level();
    world::Task<base::Result<void>> activate_members();
    world::Task<base::Result<void>> choose_voters();
    world::Task<base::Result<void>> open_branches();
    world::Task<base::Result<void>> place_replicas(directory::RegionId region);
    world::Task<base::Result<void>> balance_leaders(directory::RegionId region);
    [[nodiscard]] bool is_directory_at_rest() const;
    [[nodiscard]] std::vector<directory::PreferLeader> settle(const ClusterView& view) const;
    world::Task<base::Result<void>> submit(directory::Command command);
    world::Task<base::Result<void>> propose(directory::Command command);

    world::World& world_;
    shard::Host& host_;
    DirectoryClient& client_;
    const Hails& hails_;
    std::uint64_t read_in_term_ = 0;
    time::MonoTime place_again_{};
};

}  // namespace distkv::control
