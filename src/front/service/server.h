// Serves clients at one endpoint: a session for each connection, up to a limit. A Protocol says
// what they speak; see resp/server.h, http/server.h.
//
// Without an endpoint it does nothing.
//
// stop() is graceful: it accepts no more connections, closes idle ones, and gives those that are
// answering some time to finish. The destructor ends all at once.
#pragma once

#include "service/service.h"
#include "service/session.h"
#include "world/scope.h"
#include "world/stream.h"

namespace distkv::service {

class Server {
public:
    struct Options {
        std::string endpoint;
        std::size_t connections_max = base::limits::kStreamsPerListenerMax;
        // A client that neither sends nor reads for this long is disconnected. Zero: never.
        Duration silence_max{};
        // How long sessions that are answering may take when the server stops.
        Duration shutdown_grace = std::chrono::seconds(5);
    };
    struct Protocol {
        ByteView name;  // For log lines.
        Counters& counters;
        std::function<Bytes()> refusal;  // What a client is told when there are too many.
        std::function<std::unique_ptr<Session>(world::Stream& stream, std::uint64_t id)> begin;
    };

    // The world must outlive the server, and so must what the protocol refers to.
    Server(World& world, Options options, Protocol protocol);
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    // Returns kInvalid if it cannot listen at the endpoint.
    // A reactor other than the first passes the first's port().
    Task<Result<void>> start(std::uint16_t port = 0);
    Task<void> stop();

    // Applies to clients that connect from now on.
    void set_connections_max(std::size_t most) {
        protocol_.counters.connections_max = options_.connections_max = most;
    }

    [[nodiscard]] std::uint16_t port() const { return port_; }
    [[nodiscard]] std::size_t connections() const { return sessions_.size(); }

private:
    // Cancelling `scope` ends the session; this object ends with the session.
    struct Served {
        std::unique_ptr<Session> session;
        world::Scope scope;
        std::uint64_t turns = 0;  // The session's turns() at the last check.
        MonoTime heard{};         // The last check that did not find it silent.
        Duration silence_max{};   // The session's own limit; zero if it has none.
    };
    class Seat;

    Task<void> accept_all();
    void start_watching_silence();
    Task<void> watch_silence();
    Task<void> serve(std::unique_ptr<world::Stream> stream, std::uint64_t id);
    Task<Result<void>> all_left();
    Task<void> refuse(std::unique_ptr<world::Stream> stream);

    World& world_;
    Options options_;
    Protocol protocol_;
    std::unique_ptr<world::Listener> listener_;
    std::uint16_t port_ = 0;
    std::map<std::uint64_t, Served*> sessions_;  // By the connection's id.
    world::Tally open_;                          // The sessions of all reactors at this port.
    std::uint64_t last_id_ = 0;
    bool watches_silence_ = false;
    world::Scope connections_;
    world::Scope accepting_;
};

}  // namespace distkv::service
