// Runs whole nodes in calm weather: three, or one for each named region. Clients write through each
// node all the time, and record what they notice of the faults that a test causes.
#pragma once

#include <list>

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "admin/status/cluster_status.h"
#include "node/assembly.h"
#include "scenario/places.h"
#include "sim/planet.h"
#include "workloads/support/resp_client.h"

namespace distkv::scenario::test {

using workloads::RespClient;

inline constexpr std::uint64_t kServers = 3;

// The nodes of three continents that have one node each.
inline constexpr NodeId kVirginia{1};
inline constexpr NodeId kIreland{2};
inline constexpr NodeId kTokyo{3};

// Names each of the three continents `each` times in a row.
Regions regions_of(std::uint64_t each);

// If the node does not answer, the status is 0 and the body says why.
Task<admin::HttpCallResult> ask_http(World& world, std::uint64_t node, admin::HttpQuestion question,
                                     Duration timeout);

class ThreeNodes {
public:
    // A write of one client, from when it was begun to when it was answered.
    struct Write {
        NodeId through;
        sim::TrueTime begun{};
        sim::TrueTime ended{};
        std::string problem;  // Empty if the write succeeded.
    };

    // With `branches`, the cluster knows each node's region, and every region has a branch. The
    // keyspace is then async, and its reads are strong.
    // Without, each partition is one group across all regions. A region may be named several times.
    ThreeNodes(std::uint64_t seed, Duration length, Regions regions = {}, bool branches = false);

    // Gives the nodes of that region weight 0. Call it before run().
    void keep_data_out_of(std::string_view region) { without_data_ = region; }

    // Tells the keyspace nothing, neither its regions nor async. Call it before run().
    void keep_defaults() { keeps_defaults_ = true; }
    // As while a node still runs release 1.0. This replaces `configure`.
    void stay_at_feature_level_1() {
        configure = [](node::AssemblyOptions& options) {
            options.enrolment.info.feature_level = 1;
            if (options.enrolment.founds) {
                options.enrolment.founds->feature_level = 1;
            }
        };
    }

    // Sets the counts of the first nodes. Call it before run(). Acts run on first reactors.
    void set_reactors(const std::vector<std::size_t>& counts);
    // Changes the options of every node. Set it before run().
    std::function<void(node::AssemblyOptions&)> configure = [](node::AssemblyOptions&) {};

    // Hears why a node has stopped by itself.
    std::function<void(const Error&)> on_failure = [](const Error& why) {
        ADD_FAILURE() << why.detail;
    };

    // Schedules `what` to run after the time `when`.
    void at(Duration when, std::function<void(ThreeNodes&)> what) {
        planet_.stage().events.schedule_in(when, [this, what = std::move(what)] { what(*this); });
    }
    // Both expect that all acts end. play() stops as soon as they have.
    void run();
    void play();

    // Runs a task beside that node, which must be up. The task dies with the node.
    void spawn(std::uint64_t node, Task<void> task) {
        tasks_.at({node})->spawn("test", std::move(task));
    }

    using Act = std::function<Task<void>(node::Running&)>;
    void spawn_at(Duration when, std::uint64_t node, Act what);
    // The same for a task that must come to its end.
    void act(Duration when, std::uint64_t node, Act what);
    // Asks the node from its own machine. The answer is there after run().
    const admin::HttpCallResult& ask_at(Duration when, std::uint64_t node,
                                        admin::HttpQuestion question, Duration timeout = 5s);
    void set_regions_at(Duration when, std::uint64_t node, Regions regions);

    // These change a link in both directions.
    void cut(NodeId one, NodeId other);
    void mend(NodeId one, NodeId other);
    void set_delay(NodeId one, NodeId other, Duration delay);

    // These expect that the directory accepts the command.
    static Task<void> submit(node::Running& running, directory::Command command,
                             Duration timeout = 3s);
    static Task<void> protect(node::Running& running, directory::Acknowledge acknowledge,
                              Duration timeout = 3s);
    static Task<void> pause(node::Running& running, std::string_view region);
    // Moves the keyspace to these regions. The first is its home.
    static Task<void> set_regions(node::Running& running, Regions regions);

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
        Duration longest{};
        std::string problem;  // That of the last failed write.
    };
    [[nodiscard]] Noticed noticed(std::uint64_t node, Duration from, Duration until) const;

    // Expects that no write through the node fails. Returns the longest, in milliseconds.
    std::int64_t expect_writes(std::uint64_t node, std::size_t more_than, Duration from,
                               Duration until = 1h) const;
    // The same for every node but one.
    std::int64_t expect_all_write(std::size_t more_than, Duration from, Duration until = 1h,
                                  std::uint64_t but = 0) const;

    [[nodiscard]] admin::Verdict verdict_at(std::uint64_t node);
    // Returns the status of the node's first answer to /health after that time.
    [[nodiscard]] int health_of(std::uint64_t node, Duration when) const;
    void expect_healthy_from(Duration when) const;

private:
    // A node's answer to /health, sampled every half second.
    struct Health {
        NodeId node;
        sim::TrueTime at{};
        int status = 0;
    };

    Task<void> serve(World& world);
    Task<void> accompany(node::Running& running);
    Task<void> open_branches(node::Running& running);
    Task<void> use(World& world);
    Task<void> write_through(World& world, std::uint64_t node, std::uint64_t client);
    Task<void> ask_health(World& world, std::uint64_t node);
    [[nodiscard]] sim::TrueTime now() { return planet_.stage().now(); }

    std::uint64_t seed_;
    Regions regions_;
    std::uint64_t servers_;
    bool branches_;
    bool keeps_defaults_ = false;
    std::string without_data_;
    std::map<NodeId, node::Running*> running_;
    std::map<NodeId, world::Scope*> tasks_;
    std::vector<Write> writes_;
    std::vector<Health> healths_;
    std::list<Act> acts_;  // A coroutine's captures must outlive it.
    std::size_t acts_left_ = 0;
    std::list<admin::HttpCallResult> answers_;
    sim::Planet planet_;  // Destroyed first.
};

}  // namespace distkv::scenario::test
