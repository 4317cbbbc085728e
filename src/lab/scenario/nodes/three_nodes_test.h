// Runs whole nodes in calm weather: three, or one for each named region. Clients write through each
// node all the time, and record what they notice of the faults that a test causes.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/assembly.h"
#include "scenario/places.h"
#include "sim/planet.h"
#include "workloads/support/resp_client.h"

namespace distkv::scenario::test {

using workloads::RespClient;
using namespace std::chrono_literals;

inline constexpr std::uint64_t kServers = 3;

class ThreeNodes {
public:
    // A write of one client, from when it was begun to when it was answered.
    struct Write {
        base::NodeId through;
        sim::TrueTime begun{};
        sim::TrueTime ended{};
        std::string problem;  // Empty if the write succeeded.
    };

    // With `branches`, the cluster knows each node's region, and every region has a branch. The
    // keyspace is then async, and its reads are strong.
    // Without, each partition is one group across all regions. A region may be named several times.
    ThreeNodes(std::uint64_t seed, time::Duration length, Regions regions = {},
               bool branches = false);

    // Gives the nodes of that region weight 0. Call it before run().
    void keep_data_out_of(std::string_view region) { without_data_ = region; }

    // Tells the keyspace nothing, neither its regions nor async. Call it before run().
    void keep_defaults() { keeps_defaults_ = true; }

    // Schedules `what` to run after the time `when`.
    void at(time::Duration when, std::function<void(ThreeNodes&)> what) {
        planet_.stage().events.schedule_in(when, [this, what = std::move(what)] { what(*this); });
    }
    void run() { planet_.run(); }

    // Runs a task beside that node, which must be up. The task dies with the node.
    void spawn(std::uint64_t node, world::Task<void> task) {
        tasks_.at({node})->spawn("test", std::move(task));
    }

    // These expect that the directory accepts the command.
    static world::Task<void> submit(node::Running& running, directory::Command command,
                                    time::Duration timeout = 3s);
    static world::Task<void> protect(node::Running& running, directory::Acknowledge acknowledge,
                                     time::Duration timeout = 3s);
    static world::Task<void> pause(node::Running& running, std::string_view region);
    // Moves the keyspace to these regions. The first is its home.
    static world::Task<void> set_regions(node::Running& running, Regions regions);

    [[nodiscard]] sim::Planet& planet() { return planet_; }
    // Returns null while the node is down.
    [[nodiscard]] node::Running* running(std::uint64_t node) { return running_[{node}]; }
    // Returns the node that leads most partitions.
    [[nodiscard]] std::uint64_t busiest();
    [[nodiscard]] std::size_t led_by(std::uint64_t node);

    // Sums up the writes through one node that were under way at any time in an interval.
    struct Noticed {
        std::size_t writes = 0;
        std::size_t failed = 0;
        time::Duration longest{};
        std::string problem;  // That of the last failed write.
    };
    [[nodiscard]] Noticed noticed(std::uint64_t node, time::Duration from,
                                  time::Duration until) const;

    // A node's answer to /health, sampled every half second.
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
    bool keeps_defaults_ = false;
    std::string without_data_;
    std::map<base::NodeId, node::Running*> running_;
    std::map<base::NodeId, world::Scope*> tasks_;
    std::vector<Write> writes_;
    std::vector<Health> healths_;
    sim::Planet planet_;  // Destroyed first.
};

}  // namespace distkv::scenario::test
