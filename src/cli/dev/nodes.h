// The nodes of `distkv dev`. A region's nodes can be killed and started again while the others run.
//
// A separate thread makes all such changes, one after the other: they wait for threads and files,
// and the node that asks for one may be the next to die.
#pragma once

#include <atomic>
#include <future>

#include "cli/dev/faults.h"
#include "cli/dev/plan.h"
#include "cli/server/node.h"
#include "gateway/region_proxy.h"
#include "os/node.h"
#include "os/worker.h"

namespace distkv::cli {

class DevNodes {
public:
    // Returns routes that each node of a planet has, beside those of faults.
    using Routes = std::function<std::vector<http::HttpRoute>(World&)>;

    // The arguments must outlive it. Signals must be blocked already: see os::NodeOptions.
    DevNodes(const DevPlan& plan, base::LogDial& dial, os::StopGroup& together, Routes routes);

    Result<void> start();
    // Waits until the nodes have left. They must have been asked to stop.
    Result<void> join();

    [[nodiscard]] const DevFaults& faults() const { return faults_; }

    // Any thread may call these, with its own world. See DevFaults::take().
    Task<Result<void>> take(World& world, Fault wanted, std::string asked_in);
    // Kills one node of the plan, until all faults are healed or its region is revived.
    Task<Result<void>> crash(World& world, std::size_t number);

private:
    using Change = std::function<Result<void>()>;
    std::future<Result<void>> in_turn(Change change);
    Task<Result<void>> await_turn(World& world, Change change);

    // These run in turn.
    Result<void> start_node(std::size_t number);
    void kill(std::string_view region);
    Result<void> revive(std::string_view region);

    const DevPlan& plan_;
    base::LogDial& dial_;
    os::StopGroup& together_;
    Routes routes_;
    DevFaults faults_;
    std::vector<std::unique_ptr<ServerNode>> nodes_;  // As in the plan. Null: it does not run.
    os::Worker changes_;
};

// The HTTP port that all nodes of `distkv dev` share, on a thread of its own.
class DevProxy {
public:
    // The plan and `together` must outlive it.
    DevProxy(const DevPlan& plan, os::StopGroup& together) : plan_(plan), together_(together) {}

    Result<void> start();
    // Until this is called, /health answers 503.
    void set_ready() { is_ready_ = true; }
    // Returns when the process has been asked to stop, or an error if the port could not be opened.
    Result<void> join();

private:
    Task<void> run(World& world);

    const DevPlan& plan_;
    os::StopGroup& together_;
    std::atomic<bool> is_ready_ = false;
    Result<void> outcome_;
    std::unique_ptr<os::Node> node_;  // Declared last, so it ends before the members it uses.
};

// Waits until `distkv dev` is ready, which is when every node serves. On a planet, each region must
// also serve the planet's own keyspaces, and another region must be able to take over if the home
// of the default keyspace dies.
//
// It polls over HTTP, as any client would. If that takes minutes, the error says what is missing.
Result<void> wait_until_ready(const DevPlan& plan, os::StopGroup& together, bool is_new);

}  // namespace distkv::cli
