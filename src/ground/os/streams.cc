#include "os/streams.h"

#include "os/off_reactor.h"
#include "os/stream_listener.h"
#include "os/tls/tls_stream.h"

namespace distkv::os {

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
