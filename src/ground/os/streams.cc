#include "os/streams.h"

#include <utility>

#include "os/off_reactor.h"
#include "os/stream_listener.h"

namespace distkv::os {

using base::Errc;
using base::Result;
using world::Task;

Streams::Streams(world::World& world, Poller& poller, Alarms& alarms, Resolving resolving,
                 StreamOptions options)
    : streaming_{.world = world, .poller = poller, .alarms = alarms, .options = options},
      resolving_(resolving) {}

Task<Result<std::vector<SocketAddress>>> Streams::addresses_of(std::string endpoint) {
    const Endpoint at = CO_TRY(parse_endpoint(endpoint));
    if (is_numeric(at)) {
        co_return resolve(at);
    }
    co_return co_await off_reactor(streaming_.world, resolving_.home, resolving_.worker,
                                   [at] { return resolve(at); });
}

Task<Result<std::unique_ptr<world::Listener>>> Streams::listen(std::string endpoint) {
    const auto addresses = co_await addresses_of(std::move(endpoint));
    if (!addresses) {
        co_return base::fail(Errc::kInvalid, addresses.error().detail);
    }
    co_return listen_there(addresses->front());
}

Result<std::unique_ptr<world::Listener>> Streams::listen_there(const SocketAddress& at) {
    Fd socket = TRY(listen_at(at));
    const std::uint16_t port = TRY(port_of(socket));
    auto listener = std::make_unique<StreamListener>(streaming_, std::move(socket), port);
    TRY(listener->watch());
    return listener;
}

Task<Result<std::unique_ptr<world::Stream>>> Streams::connect(std::string endpoint) {
    auto addresses = CO_TRY(co_await addresses_of(std::move(endpoint)));
    // A name may resolve to several addresses, and not all of them may have a listener.
    Result<std::unique_ptr<world::Stream>> stream =
        base::fail(Errc::kRetry, "the name has no address");
    for (SocketAddress& address : addresses) {
        stream = co_await connect_to(std::move(address));
        if (stream) {
            break;
        }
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
