#include "os/streams.h"

#include <sys/socket.h>

#include <cerrno>

#include "os/fd.h"
#include "os/poller.h"
#include "os/tls/tls_stream.h"
#include "world/dealer.h"

namespace distkv::os {

// Accepts one connection for each call. The others wait in the kernel's backlog.

namespace {

class StreamListener final : public world::Listener, private PollHandler {
public:
    // Only the first reactor has a socket.
    StreamListener(Streaming& streaming, Fd socket, std::uint16_t port);
    ~StreamListener() override;

    // Call once, before anything else.
    Result<void> watch();

    Task<Result<std::unique_ptr<world::Stream>>> accept() override;
    [[nodiscard]] std::uint16_t port() const override { return port_; }

private:
    void on_ready(Ready ready) override;
    void try_accept();
    std::unique_ptr<world::Stream> admit(Fd socket, const SocketAddress& peer);
    void cannot_accept(int error);

    Streaming& streaming_;
    Fd socket_;
    std::uint16_t port_;
    Readiness accepting_;
    ConnectionCount count_;
    Alarm again_;
    bool watched_ = false;
    world::Dealer<std::pair<Fd, SocketAddress>> dealer_{streaming_.world, port_,
                                                        [this] { accepting_.set_ready(); }};
};

// Retry delay when out of descriptors. Clients wait in the backlog.
constexpr Duration kAcceptPause = 100ms;

StreamListener::StreamListener(Streaming& streaming, Fd socket, std::uint16_t port)
    : streaming_(streaming),
      socket_(std::move(socket)),
      port_(port),
      accepting_(streaming.world.scheduler(), false),
      again_(streaming.alarms, [this] { accepting_.set_ready(); }) {}

StreamListener::~StreamListener() {
    CHECK(!accepting_.only.in_use(), "a listener ends in the middle of an accept");
    if (watched_) {
        streaming_.poller.remove(socket_.get(), *this);
    }
}

Result<void> StreamListener::watch() {
    TRY(streaming_.poller.add(socket_.get(), *this));
    watched_ = true;
    return {};
}

void StreamListener::on_ready(Ready ready) {
    if (ready.readable) {
        accepting_.set_ready();
    }
}

Task<Result<std::unique_ptr<world::Stream>>> StreamListener::accept() {
    const world::Exclusive::Use use(accepting_.only);
    for (;;) {
        if (accepting_.must_rest()) {
            co_await streaming_.world.yield();
        }
        while (!accepting_.ready) {
            co_await accepting_.wait();
        }
        if (socket_) {
            try_accept();
        }
        auto dealt = dealer_.take();
        if (auto stream = dealt ? admit(std::move(dealt->first), dealt->second) : nullptr) {
            co_return stream;
        }
        if (!socket_ && !dealt) {
            accepting_.ready = false;
        }
    }
}

void StreamListener::try_accept() {
    SocketAddress peer;
    sockaddr_storage from{};
    socklen_t size = sizeof from;
    auto* const into = reinterpret_cast<sockaddr*>(&from);
    Fd socket(::accept4(socket_.get(), into, &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!socket) {
        cannot_accept(errno);
        return;
    }
    accepting_.spend(0);
    if (from.ss_family == AF_UNIX && !is_own_user(socket)) {
        return;
    }
    peer.bytes.assign(reinterpret_cast<const char*>(&from), size);
    dealer_.deal({std::move(socket), std::move(peer)});
}

void StreamListener::cannot_accept(int error) {
    if (error == EAGAIN || error == EWOULDBLOCK) {
        accepting_.ready = false;
    } else if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
        const MonoTime now = streaming_.world.mono_now();
        if (const auto left_out = streaming_.lines.admit(now)) {
            streaming_.world.log().error(
                "accept_failed", {{"why", errno_text("accept", error)}, {"left_out", *left_out}});
        }
        accepting_.ready = false;
        again_.set(now + kAcceptPause);
    }
    // Otherwise that one connection broke before we took it.
}

// Returns null if the connection is refused.
std::unique_ptr<world::Stream> StreamListener::admit(Fd socket, const SocketAddress& peer) {
    const auto refuse = [&](const std::string& why) {
        if (const auto left_out = streaming_.lines.admit(streaming_.world.mono_now())) {
            streaming_.world.log().warn(
                "client_refused",
                {{"peer", to_string(peer)}, {"why", why}, {"left_out", *left_out}});
        }
        return nullptr;
    };
    if (count_.taken() >= streaming_.options.accepted_max) {
        return refuse(std::to_string(count_.taken()) + " connections are open");
    }
    prepare_socket(socket, streaming_.options.socket);
    auto stream =
        std::make_unique<Stream>(streaming_, std::move(socket), peer, Stream::Made::kConnected);
    if (auto watched = stream->watch(); !watched) {
        return refuse(watched.error().detail);
    }
    stream->counted().take(count_);
    return stream;
}

}  // namespace

Streams::Streams(World& world, Poller& poller, Alarms& alarms, Resolving resolving,
                 StreamOptions options, Contexts tls)
    : streaming_{.world = world,
                 .poller = poller,
                 .alarms = alarms,
                 .options = options,
                 .peer_tls = tls.peers,
                 .client_tls = tls.clients},
      resolving_(resolving) {}

Result<bool> Streams::take_scheme(std::string& endpoint) const {
    constexpr std::string_view kScheme = "tls://";
    if (!endpoint.starts_with(kScheme)) {
        return false;
    }
    if (streaming_.client_tls == nullptr) {
        return fail(Errc::kInvalid, "TLS for clients is not set up");
    }
    endpoint.erase(0, kScheme.size());
    return true;
}

Task<Result<std::vector<SocketAddress>>> Streams::addresses_of(std::string endpoint) {
    const Endpoint at = CO_TRY(parse_endpoint(endpoint));
    if (is_numeric(at)) {
        co_return resolve(at);
    }
    co_return co_await off_reactor(streaming_.world, resolving_.home, resolving_.worker,
                                   [at] { return resolve(at); });
}

Task<Result<std::unique_ptr<world::Listener>>> Streams::listen(std::string endpoint) {
    if (constexpr std::string_view kLocal = "local://"; endpoint.starts_with(kLocal)) {
        co_return listen_there(local_address(endpoint.substr(kLocal.size())));
    }
    const bool has_tls = CO_TRY(take_scheme(endpoint));
    const auto addresses = co_await addresses_of(endpoint);
    if (!addresses) {
        co_return fail(Errc::kInvalid, addresses.error().detail);
    }
    std::unique_ptr<world::Listener> listener;
    if (streaming_.world.is_first_reactor()) {
        listener = CO_TRY(listen_there(addresses->front()));
    } else {
        listener =
            std::make_unique<StreamListener>(streaming_, Fd(), parse_endpoint(endpoint)->port);
    }
    co_return has_tls ? listen_with_tls(streaming_, std::move(listener)) : std::move(listener);
}

Result<std::unique_ptr<world::Listener>> Streams::listen_there(const SocketAddress& at) {
    Fd socket = TRY(listen_at(at));
    const std::uint16_t port = TRY(port_of(socket));
    auto listener = std::make_unique<StreamListener>(streaming_, std::move(socket), port);
    TRY(listener->watch());
    return listener;
}

// "tls://name@address:port" calls the address, and expects a certificate for the name.
Task<Result<std::unique_ptr<world::Stream>>> Streams::connect(std::string endpoint) {
    const bool has_tls = CO_TRY(take_scheme(endpoint));
    std::string name;
    if (const std::size_t at = endpoint.find('@'); has_tls && at != std::string::npos) {
        name = endpoint.substr(0, at);
        endpoint.erase(0, at + 1);
    }
    auto addresses = CO_TRY(co_await addresses_of(endpoint));
    // A name may resolve to several addresses, and not all of them may have a listener.
    Result<std::unique_ptr<world::Stream>> stream = fail(Errc::kRetry, "the name has no address");
    for (SocketAddress& address : addresses) {
        stream = co_await connect_to(std::move(address));
        if (stream) {
            break;
        }
    }
    if (stream && has_tls) {
        const std::string host = name.empty() ? parse_endpoint(endpoint)->host : name;
        co_return co_await call_with_tls(streaming_, *std::move(stream), host);
    }
    co_return stream;
}

Task<Result<std::unique_ptr<world::Stream>>> Streams::connect_to(SocketAddress to) {
    Fd socket = CO_TRY(begin_connect(to, streaming_.options.socket));
    auto stream =
        std::make_unique<Stream>(streaming_, std::move(socket), to, Stream::Made::kConnecting);
    CO_TRY(stream->watch());
    CO_TRY(co_await stream->connected());
    co_return stream;
}

}  // namespace distkv::os
