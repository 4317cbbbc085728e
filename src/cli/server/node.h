// One node of a cluster as a process runs it, with sockets, files and RocksDB. A process may run
// several: `distkv dev` does.
#pragma once

#include "base/log.h"
#include "http/route.h"
#include "node/assembly.h"
#include "node/settings/settings.h"
#include "os/node.h"

namespace distkv::cli {

struct ServerOptions {
    node::Settings settings;
    base::LogDial& log_dial;  // Must outlive the node.
    base::Log::Sink log_lines = base::stderr_sink();
    bool stop_on_signals = false;  // See os::NodeOptions.
    // Other nodes that stop together with this one, on a signal or when any of them fails.
    os::StopGroup* together = nullptr;
    // If set, SIGHUP calls it to read the settings again. Those that can change while the node runs
    // take effect, and the rest is logged. It may block.
    std::function<Result<node::Settings>()> read_again;
    std::function<void()> start_again = nullptr;  // See node::AssemblyOptions.
    // Whether a founder first makes sure that it is not the node of another cluster (founder.h).
    // Needs `start_again`.
    bool checks_for_other_clusters = false;
    std::size_t memtable_bytes = std::size_t{64} << 20;  // At most.
    Duration shutdown_grace = std::chrono::seconds(5);   // See node::AssemblyOptions.
    double distance_share = 1;                           // Likewise.
    // See os::NetworkOptions and os::NodeOptions.
    std::function<std::optional<Duration>(const os::Endpoint&)> extra_delay = nullptr;
    std::function<Duration()> wall_ahead = nullptr;
    std::function<std::vector<http::HttpRoute>(World&)> more_routes = nullptr;
    node::Companion companion = nullptr;  // Runs on the first reactor, while the node does.
    // All nodes run on this machine, so its clock serves as true time (clock_bound.h).
    bool shares_its_clock = false;
};

class ServerNode {
public:
    // Learns the node's identity, from its directory or from the cluster that it joins (it waits
    // while that is unreachable), and starts. Returns kInvalid if the settings or the cluster
    // refuse it, and null if it was asked to stop before it had joined.
    static Result<std::unique_ptr<ServerNode>> start(ServerOptions options);

    virtual ~ServerNode() = default;  // Stops and joins.

    // Returns when its ports for clients are open, or after that time.
    virtual void wait_until_listening(Duration timeout) = 0;
    // Ends it as a crash would: it hands nothing over, answers nothing more and flushes nothing.
    virtual void kill() = 0;
    // Returns when the node has left. Fails if its disk cannot be trusted, or it never started.
    virtual Result<void> join() = 0;

private:
    class Parts;  // The implementation, which needs most headers of the program.
};

}  // namespace distkv::cli
