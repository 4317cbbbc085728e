// Serves clients at one endpoint: a session for each connection, up to a limit. A Protocol says
// what they speak; see resp/server.h, http/server.h.
//
// Without an endpoint it does nothing.
//
// stop() is graceful: it accepts no more connections, closes idle ones, and gives those that are
// answering some time to finish. The destructor ends all at once.
#pragma once

#include "service/service.h"
#include "world/reactors.h"
#include "world/scope.h"
#include "world/stream.h"
#include "world/world.h"

namespace distkv::service {

// One client's connection while it is served, whatever it speaks.

class Session {
public:
    Session() = default;
    virtual ~Session() = default;
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    // Runs until the client leaves, or is disconnected.
    virtual Task<void> run() = 0;

    // Whether it waits for its client and owes it nothing, so that it may be cancelled.
    [[nodiscard]] virtual bool is_idle() const = 0;
    // Makes run() end once the pending requests are answered.
    virtual void leave() = 0;

    // For the idle timeout: whether the session is waiting for its client to send or to read, and
    // how many such waits have ended.
    [[nodiscard]] bool waits_for_client() const { return waits_; }
    [[nodiscard]] std::uint64_t turns() const { return turns_; }

    // Set by the server. It ends run() wherever that waits.
    std::function<void()> cancel = [] {};
    // Set by the server. Lowers its `silence_max` for this session; zero takes that back.
    std::function<void(Duration)> limit_silence = [](Duration) {};

protected:
    void begin_waiting() { waits_ = true; }
    void end_waiting() {
        waits_ = false;
        ++turns_;
    }

private:
    bool waits_ = false;
    std::uint64_t turns_ = 0;
};

// Closes a connection so that the last reply arrives. If the client still sends and nothing reads,
// the system answers with a reset, which drops data in flight. So this signals the end of the
// stream, then for a while reads and discards what the client sends until it closes.
Task<void> send_away(World& world, world::Stream& stream);

// For a request that waits: returns true when the client has gone. What it sends meanwhile is added
// to `early`. Returns false if that is too much.
Task<bool> hangs_up(world::Stream& stream, Bytes& early);

// Bounds the memory of requests whose user is not known yet. They have a budget of their own,
// because strangers must not use up what `limits.in_flight` grants to users.

// One connection's share of that budget.
class UncheckedBytes {
public:
    struct Budget {
        const char* name = "";
        std::size_t free_bytes = 0;  // A request up to this size does not count.
        std::size_t bytes_max = 0;   // Of all connections together.
    };

    // `all` counts the shares of all connections.
    UncheckedBytes(world::Tally all, Budget budget) : budget_(budget), all_(std::move(all)) {}
    UncheckedBytes(const UncheckedBytes&) = delete;
    UncheckedBytes& operator=(const UncheckedBytes&) = delete;
    ~UncheckedBytes() { release(); }

    // Sets the share. kRetry: there is no room, and the share is given back.
    Result<void> hold(std::size_t bytes) {
        release();
        held_ = bytes > budget_.free_bytes ? bytes : 0;
        if (held_ == 0 || all_.add(held_) <= budget_.bytes_max) {
            return {};
        }
        release();
        return fail(Errc::kRetry, "overloaded: {} would take more than {} bytes", budget_.name,
                    budget_.bytes_max);
    }
    void release() {
        if (held_ > 0) {
            all_.subtract(std::exchange(held_, 0));
        }
    }

private:
    Budget budget_;
    world::Tally all_;
    std::size_t held_ = 0;
};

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
