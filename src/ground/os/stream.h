// A TCP connection, either accepted from a client or made by us.
//
// The socket is added to epoll once, for its whole life. A batch of requests costs one recv and its
// answers one send; epoll_wait is shared with all others. docs/decisions/0003-epoll.md has figures.
#pragma once

#include "os/endpoint.h"
#include "os/fd.h"
#include "os/poller.h"
#include "os/tls/tls.h"
#include "world/line_budget.h"
#include "world/signal.h"
#include "world/stream.h"
#include "world/world.h"

namespace distkv::os {

// Tracks whether a socket is ready for one kind of operation (reading, writing, accepting), and the
// task that performs it.
//
// The socket counts as ready until the kernel says otherwise: a task tries first, and waits only if
// the kernel had nothing. Epoll then reports once (see poller.h).
struct Readiness {
    Readiness(world::Scheduler& scheduler, bool at_first) : ready(at_first), changed(scheduler) {}

    bool ready;
    world::Exclusive only;
    std::size_t spent = 0;  // Bytes since the task last waited.
    world::Signal changed;

    // A socket that always has more would let its task starve all others, so the task yields after
    // this many bytes. A small piece counts as kPieceBytesMin, since each is a system call.
    static constexpr std::size_t kTurnBytesMax = std::size_t{256} << 10;
    static constexpr std::size_t kPieceBytesMin = std::size_t{4} << 10;

    void spend(std::size_t bytes) { spent += std::max(bytes, kPieceBytesMin); }
    [[nodiscard]] bool must_rest() {
        if (spent < kTurnBytesMax) {
            return false;
        }
        spent = 0;
        return true;
    }

    void set_ready() {
        ready = true;
        changed.wake_all();
    }
    [[nodiscard]] world::Signal::Wait wait() {
        spent = 0;
        return changed.wait();
    }
};

// Counts the open connections that a listener has accepted. The listener or a connection may be
// destroyed first: a node that stops listening still finishes what it has begun.

class ConnectionCount;

class CountedConnection {
public:
    CountedConnection() = default;
    inline ~CountedConnection();
    CountedConnection(const CountedConnection&) = delete;
    CountedConnection& operator=(const CountedConnection&) = delete;

    inline void take(ConnectionCount& count);

private:
    friend class ConnectionCount;

    ConnectionCount* count_ = nullptr;
};

class ConnectionCount {
public:
    ConnectionCount() = default;
    ~ConnectionCount() {
        for (CountedConnection* counted : taken_) {
            counted->count_ = nullptr;
        }
    }
    ConnectionCount(const ConnectionCount&) = delete;
    ConnectionCount& operator=(const ConnectionCount&) = delete;

    [[nodiscard]] std::size_t taken() const { return taken_.size(); }

private:
    friend class CountedConnection;

    std::set<CountedConnection*> taken_;
};

inline CountedConnection::~CountedConnection() {
    if (count_ != nullptr) {
        count_->taken_.erase(this);
    }
}

inline void CountedConnection::take(ConnectionCount& count) {
    count_ = &count;
    count.taken_.insert(this);
}

struct StreamOptions {
    std::size_t accepted_max = base::limits::kStreamsPerListenerMax;  // Of each listener.

    // A client may stall for a minute, as in Redis, before unread data breaks its connection. A
    // machine that has vanished is noticed after the same time.
    SocketOptions socket{.unacknowledged_ms_max = 60'000, .keepalive_s = 60};

    // TLS handshakes under way, of each listener. A hostile one holds about 50 KiB. When there are
    // too many, the oldest is ended once it has had the least time: three far round trips.
    std::size_t handshakes_max = 256;
    Duration handshake_time_min = std::chrono::seconds(1);
    Duration handshake_time_max = std::chrono::seconds(10);
};

// What all streams of one reactor share. Owned by Streams, which outlives them.
struct Streaming {
    World& world;
    Poller& poller;
    Alarms& alarms;
    StreamOptions options;
    const TlsContext* peer_tls = nullptr;  // Either may be null.
    const TlsContext* client_tls = nullptr;

    // The writes of a pass are sent together at its end. Each send wakes the other side: if answers
    // went one by one, requests would come back one by one, and each would cost a wait.
    world::Signal pass_ends{world.scheduler()};

    world::LineBudget lines{};  // Limits log lines about incoming connections.

    // Reads land here, and are then copied into Bytes of their size. Larger reads gain nothing on
    // loopback (see inbound.cc).
    std::vector<char> landing = std::vector<char>(std::size_t{64} << 10);
};

class Stream final : public world::Stream, private PollHandler {
public:
    enum class Made : std::uint8_t { kConnected, kConnecting };

    Stream(Streaming& streaming, Fd socket, const SocketAddress& peer, Made made);
    ~Stream() override;

    // Call once, before anything else.
    Result<void> watch();

    // Waits until an outgoing connection is established. Call once, before reading or writing.
    Task<Result<void>> connected();

    // Counts this stream towards its listener's limit.
    [[nodiscard]] CountedConnection& counted() { return counted_; }

    Task<Result<Bytes>> read(std::size_t bytes_max) override;
    Task<Result<void>> write(Bytes bytes) override;
    Task<Result<void>> finish() override;
    [[nodiscard]] std::string peer() const override { return to_string(peer_); }

private:
    void on_ready(Ready ready) override;
    Result<std::optional<Bytes>> try_read(std::size_t bytes_max);
    Result<std::size_t> try_write(ByteView bytes);
    std::unexpected<Error> broken(const char* call, int error);

    Streaming& streaming_;
    Fd socket_;
    SocketAddress peer_;
    CountedConnection counted_;
    Readiness reading_;
    Readiness writing_;
    std::string broken_;  // Why the connection broke; the kernel reports it only once.
    bool watched_ = false;
    bool hung_up_ = false;
    bool finished_ = false;
};

}  // namespace distkv::os
