// The HTTP port that all nodes of `distkv dev` share, on a thread of its own.
#pragma once

#include <atomic>

#include "cli/dev/plan.h"
#include "node/clients/region_proxy.h"
#include "os/node.h"

namespace distkv::cli {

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

}  // namespace distkv::cli
