// Three whole nodes in calm weather, or one for each region that is named, and clients who write
// through each of them all the time: what they notice of a trouble that a test makes.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/assembly.h"
#include "scenario/places.h"
#include "scenario/resp_client.h"
#include "sim/planet.h"

namespace distkv::scenario::test {

using namespace std::chrono_literals;

inline constexpr std::uint64_t kServers = 3;

class ThreeNodes {
public:
    // A write of one client, from when it was begun to when it was answered.
    struct Write {
        base::NodeId through;
        sim::TrueTime begun{};
        sim::TrueTime ended{};
        std::string problem;  // Empty: it was done.
    };

    // With branches, each node is in its region to the cluster, too, and every key is in all of
    // them; else one group has its replicas there. A region may be named for several nodes.
    ThreeNodes(std::uint64_t seed, time::Duration length, Regions regions = {},
               bool branches = false);

    // Gives the nodes of that region weight 0. Call it before run().
    void keep_data_out_of(std::string_view region) { without_data_ = region; }

    // Has something happen after so long.
    void at(time::Duration when, std::function<void(ThreeNodes&)> what) {
        planet_.stage().events.schedule_in(when, [this, what = std::move(what)] { what(*this); });
    }
    void run() { planet_.run(); }

    // The keyspace is in these from now on, its home first.
    static world::Task<void> set_regions(node::Running& running, Regions regions);

    [[nodiscard]] sim::Planet& planet() { return planet_; }
    // Null while it does not run.
    [[nodiscard]] node::Running* running(std::uint64_t node) { return running_[{node}]; }
    // Who leads most partitions.
    [[nodiscard]] std::uint64_t busiest();
    [[nodiscard]] std::size_t led_by(std::uint64_t node);

    // Of the writes through that node that were under way at some time between the two.
    struct Noticed {
        std::size_t writes = 0;
        std::size_t failed = 0;
        time::Duration longest{};
        std::string problem;  // Of the last that failed.
    };
    [[nodiscard]] Noticed noticed(std::uint64_t node, time::Duration from,
                                  time::Duration until) const;

    // What /health of that node said, each half second.
    struct Health {
        base::NodeId node;
        sim::TrueTime at{};
        int status = 0;
    };
    [[nodiscard]] const std::vector<Health>& healths() const { return healths_; }

private:
    world::Task<void> serve(world::World& world);
    world::Task<void> accompany(node::Running& running);
    world::Task<void> open_branches(node::Running& running);
    world::Task<void> use(world::World& world);
    world::Task<void> write_through(world::World& world, std::uint64_t node, std::uint64_t client);
    world::Task<void> ask_health(world::World& world, std::uint64_t node);
    [[nodiscard]] sim::TrueTime now() { return planet_.stage().now(); }

    Regions regions_;
    std::uint64_t servers_;
    bool branches_;
    std::string without_data_;
    std::map<base::NodeId, node::Running*> running_;
    std::vector<Write> writes_;
    std::vector<Health> healths_;
    sim::Planet planet_;  // Ends first.
};

}  // namespace distkv::scenario::test
