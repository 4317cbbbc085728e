#include "os/stream_listener.h"

#include <sys/socket.h>

#include <cerrno>

#include "os/errno_text.h"

namespace distkv::os {
namespace {

// Retry delay when out of descriptors. Clients wait in the backlog.
constexpr Duration kAcceptPause = 100ms;

}  // namespace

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
    if (seats_.taken() >= streaming_.options.accepted_max) {
        return refuse(std::to_string(seats_.taken()) + " connections are open");
    }
    prepare_socket(socket, streaming_.options.socket);
    auto stream =
        std::make_unique<Stream>(streaming_, std::move(socket), peer, Stream::Made::kConnected);
    if (auto watched = stream->watch(); !watched) {
        return refuse(watched.error().detail);
    }
    stream->seat().take(seats_);
    return stream;
}

}  // namespace distkv::os
