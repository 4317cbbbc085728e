// One node of the real world: its reactors, each on a thread of its own, its file threads, its
// sockets and its data directory.
//
//     make()  binds, opens, loads: every mistake in the options is an error here
//     start() starts a main function on every reactor
//     join()  returns when all of them have ended
//     stop()  asks them to (any thread); after the grace period those still there are cancelled
//     kill()  cancels them where they wait, without asking (any thread)
#pragma once

#include <filesystem>
#include <mutex>
#include <thread>

#include "base/log.h"
#include "os/endpoint.h"
#include "os/fd.h"
#include "os/peers/peering.h"
#include "os/poller.h"
#include "os/reactor.h"
#include "os/tls/tls.h"
#include "world/network.h"

namespace distkv::os {

// Log lines go to the standard error stream, each prefixed with the time and the reactor.
//
//     2026-11-20T10:15:00.123456Z 7.0 info became_leader group=7 term=42

// Puts the machine's wall clock and `who` before each line and passes it on to `lines`.
base::Log::Sink stamped_sink(const world::Address& who, base::Log::Sink lines);

// The limit on CPU time that a container or a systemd unit sets through control groups.

// Returns how many of `cores` this process may keep busy: whole ones, and at least one.
std::size_t cores_within_quota(std::size_t cores, const std::filesystem::path& root = "/");

// SIGTERM, SIGINT and SIGHUP as events of a reactor. They must be blocked in every thread of the
// process, so block_stop_signals() comes before the first thread starts.

void block_stop_signals();

// A peer that hangs up in the middle of a write is an ordinary event.
void ignore_broken_pipes();

class StopSignals final : public PollHandler {
public:
    static Result<std::unique_ptr<StopSignals>> watch(Poller& poller,
                                                      std::function<void(int)> action);
    StopSignals(Poller& poller, Fd signals, std::function<void(int)> action)
        : poller_(poller), signals_(std::move(signals)), action_(std::move(action)) {}
    ~StopSignals();
    StopSignals(const StopSignals&) = delete;
    StopSignals& operator=(const StopSignals&) = delete;

    void on_ready(Ready ready) override;

private:
    Poller& poller_;
    Fd signals_;
    std::function<void(int)> action_;
};

// Nodes of one process that stop together: only one of them can receive the process's stop signals,
// and when one fails, the others are of no use. A node that joins after stop() is asked to stop at
// once.

class Node;

class StopGroup {
public:
    StopGroup() = default;
    StopGroup(const StopGroup&) = delete;
    StopGroup& operator=(const StopGroup&) = delete;

    // Any thread.
    void stop();
    [[nodiscard]] bool is_stopped() const;

private:
    friend class Node;
    void enter(Node& node);
    void leave(Node& node);

    mutable std::mutex mutex_;
    std::set<Node*> nodes_;
    bool stopped_ = false;
};

struct NodeOptions {
    NodeId node;
    base::ClusterId cluster;
    std::size_t reactors = 1;

    std::string data_directory;  // Empty: none.

    // One port takes the peers of all reactors; 0 picks a free one. If unset, none listens.
    std::optional<Endpoint> listen;
    std::map<world::Address, Endpoint> peers;
    std::optional<TlsOptions> tls;         // With peers.
    std::optional<TlsOptions> client_tls;  // For streams with an endpoint "tls://host:port".
    NetworkOptions network;
    StreamOptions streams;

    // An offset that is added to the machine's wall clock; called on each reading.
    std::function<Duration()> wall_ahead;

    std::optional<std::uint64_t> seed;  // If unset, the system's randomness supplies it.
    Duration grace = 10s;

    // SIGTERM and SIGINT stop the node, and so does SIGHUP unless on_hangup is set. This blocks
    // them in the calling thread and its children, so the process must have no other threads yet.
    bool stop_on_signals = false;
    std::function<void()> on_hangup;  // On the first reactor's thread; must not wait.
    StopGroup* together = nullptr;    // Nodes that one signal stops. Must outlive the node.

    base::LogLevel log_level = base::LogLevel::kInfo;
    const base::LogDial* log_dial = nullptr;          // Overrides log_level; must outlive the node.
    base::Log::Sink log_lines = base::stderr_sink();  // Called from every reactor's thread.
};

// Returns how many cores this process may keep busy, by its affinity and its control group.
std::size_t usable_cores();

class Node {
public:
    static Result<std::unique_ptr<Node>> make(NodeOptions options);

    // Stops and joins.
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // Returns the port for peers, or 0 if it does not listen.
    [[nodiscard]] std::uint16_t port() const { return port_; }

    // Call before start(). Afterwards a task must call its own Network's set_peer() instead.
    void set_peer(const world::Address& peer, const Endpoint& endpoint);

    // Call while the node runs, on a thread that may block. See TlsContext::reload().
    Result<void> reload_certificates();
    // Any thread. See TlsContext.
    void set_tls_exceptions(const TlsExceptions& exceptions);
    bool take_revocation() { return tls_ != nullptr && tls_->take_revocation(); }
    // Any thread. Returns when the first of its certificates expires; nullopt without any.
    [[nodiscard]] std::optional<WallTime> certificates_expire() const;

    void start(Main main);
    void stop();
    void kill();
    void join();

private:
    explicit Node(NodeOptions options) : options_(std::move(options)) {}

    Result<void> prepare();
    Result<void> add_reactor(base::ReactorId id, std::uint64_t seed, std::uint64_t incarnation);
    Result<Fd> listener_for(base::ReactorId id);
    std::unique_ptr<Network> network_for(Reactor& reactor, base::ReactorId id,
                                         std::uint64_t incarnation, Fd listener);

    NodeOptions options_;
    Main main_;
    std::optional<DataDirectory> directory_;
    std::unique_ptr<TlsContext> tls_;
    std::unique_ptr<TlsContext> client_tls_;
    std::uint16_t port_ = 0;
    Siblings siblings_;  // Outlives the workers, which post to it.
    std::unique_ptr<Worker> resolver_;
    std::vector<std::unique_ptr<FileThreads>> files_;
    std::vector<std::unique_ptr<Reactor>> reactors_;
    std::unique_ptr<StopSignals> signals_;
    std::vector<std::thread> threads_;
};

}  // namespace distkv::os
