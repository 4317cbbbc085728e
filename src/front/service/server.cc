#include "service/server.h"

#include "world/deadline.h"

namespace distkv::service {

using world::Stream;

// Keeps a session registered while it is served, and removes it even if it is cancelled.
class Server::Seat {
public:
    Seat(Server& server, std::uint64_t id, Served& served) : server_(server), id_(id) {
        server_.sessions_.emplace(id, &served);
        ++server_.protocol_.counters.connections_open;
        server_.open_.add(1);
    }
    ~Seat() {
        server_.sessions_.erase(id_);
        --server_.protocol_.counters.connections_open;
        server_.open_.subtract(1);
    }
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

private:
    Server& server_;
    std::uint64_t id_;
};

Server::Server(World& world, Options options, Protocol protocol)
    : world_(world),
      options_(std::move(options)),
      protocol_(std::move(protocol)),
      connections_(world.scheduler()),
      accepting_(world.scheduler()) {}

Task<Result<void>> Server::start(std::uint16_t port) {
    if (options_.endpoint.empty()) {
        co_return Result<void>();
    }
    if (port != 0) {
        options_.endpoint.replace(options_.endpoint.rfind(':') + 1, std::string::npos,
                                  std::to_string(port));
    }
    listener_ = CO_TRY(co_await world_.streams().listen(options_.endpoint));
    port_ = listener_->port();
    open_ = world_.shared_tally("clients at " + std::to_string(port_));
    protocol_.counters.connections_max = options_.connections_max;
    protocol_.counters.silence_max = options_.silence_max;
    accepting_.spawn("accept_clients", accept_all());
    if (options_.silence_max > Duration()) {
        start_watching_silence();
    }
    co_return Result<void>();
}

void Server::start_watching_silence() {
    if (!std::exchange(watches_silence_, true)) {
        accepting_.spawn("watch_silence", watch_silence());
    }
}

// Checks all sessions periodically: a timer for each read would slow every client.
Task<void> Server::watch_silence() {
    const auto or_never = [](Duration limit) {
        return limit > Duration() ? limit : Duration::max();
    };
    const Duration of_all = or_never(options_.silence_max);
    for (;;) {
        co_await world_.sleep_for(std::min<Duration>(of_all / 4, std::chrono::seconds(1)));
        const MonoTime now = world_.mono_now();
        for (const auto& [id, served] : sessions_) {
            const std::uint64_t turns = served->session->turns();
            if (std::exchange(served->turns, turns) != turns ||
                !served->session->waits_for_client()) {
                served->heard = now;
            } else if (now - served->heard >= std::min(of_all, or_never(served->silence_max))) {
                ++protocol_.counters.connections_silent;
                served->scope.cancel();
            }
        }
    }
}

Task<void> Server::accept_all() {
    for (;;) {
        auto stream = co_await listener_->accept();
        if (!stream) {
            world_.log().error("accept_failed",
                               {{"protocol", protocol_.name}, {"why", stream.error()}});
            co_return;
        }
        if (open_.value() >= options_.connections_max) {
            ++protocol_.counters.connections_refused;
            co_await refuse(*std::move(stream));
            continue;
        }
        ++protocol_.counters.connections_accepted;
        connections_.spawn("client_connection", serve(*std::move(stream), ++last_id_));
    }
}

Task<void> Server::refuse(std::unique_ptr<Stream> stream) {
    const auto said = co_await stream->write(protocol_.refusal());
    if (said) {
        static_cast<void>(co_await stream->finish());
    }
}

Task<void> Server::serve(std::unique_ptr<Stream> stream, std::uint64_t id) {
    Served served{.session = protocol_.begin(*stream, id),
                  .scope = world::Scope(world_.scheduler()),
                  .heard = world_.pass_began()};
    served.session->cancel = [&served] { served.scope.cancel(); };
    served.session->limit_silence = [this, &served](Duration most) {
        served.silence_max = most;
        if (most > Duration()) {
            start_watching_silence();
        }
    };
    const Seat seat(*this, id, served);
    served.scope.spawn("client_session", served.session->run());
    co_await served.scope.join();
}

Task<Result<void>> Server::all_left() {
    co_await connections_.join();
    co_return Result<void>();
}

Task<void> Server::stop() {
    accepting_.cancel();
    watches_silence_ = true;  // So that no session starts it again.
    for (const auto& [id, served] : sessions_) {
        if (served->session->is_idle()) {
            served->scope.cancel();
        } else {
            served->session->leave();
        }
    }
    const auto due = world_.mono_now() + options_.shutdown_grace;
    const auto left = co_await world::with_deadline(world_.scheduler(), due, all_left());
    if (!left) {
        world_.log().warn("sessions_cut",
                          {{"protocol", protocol_.name}, {"count", sessions_.size()}});
        connections_.cancel();
    }
    co_await world_.yield();  // Lets the accepting task end first.
    listener_.reset();
}

namespace {

Task<Result<void>> drain(world::Stream& stream) {
    constexpr std::size_t kReadBytes = std::size_t{16} << 10;
    CO_TRY(co_await stream.finish());
    while (!CO_TRY(co_await stream.read(kReadBytes)).empty()) {
    }
    co_return Result<void>();
}

}  // namespace

Task<void> send_away(World& world, world::Stream& stream) {
    constexpr Duration kLingerTimeout = std::chrono::seconds(2);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), world.mono_now() + kLingerTimeout, drain(stream)));
}

Task<bool> hangs_up(world::Stream& stream, Bytes& early) {
    constexpr std::size_t kEarlyBytesMax = std::size_t{64} << 10;
    while (early.size() < kEarlyBytesMax) {
        const auto received = co_await stream.read(kEarlyBytesMax);
        if (!received || received->empty()) {
            co_return true;
        }
        early += *received;
    }
    co_return false;
}

}  // namespace distkv::service
