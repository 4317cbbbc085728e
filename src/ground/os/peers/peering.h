// What all connections of one reactor share: settings, counters, and the parts of the reactor that
// they use. Owned by Network, which outlives them.
#pragma once

#include "base/rng.h"
#include "os/endpoint.h"
#include "os/peers/transport.h"
#include "os/poller.h"
#include "os/tls/tls.h"
#include "time/instant.h"
#include "wire/frame.h"
#include "world/line_budget.h"
#include "world/network.h"
#include "world/world.h"

namespace distkv::os {

struct NetworkOptions {
    // Timeout for the first round trip, which takes at most 0.4 s on earth. The kernel alone would
    // retry after one, three and seven seconds, and a repaired link would have to wait for that.
    Duration connect_limit = 1s;

    // Timeout from then until both hellos are accepted. Two transatlantic round trips (TLS, hello)
    // take 0.2 s; a lost packet costs another second.
    Duration hello_limit = 5s;

    // The pause between attempts to reach a peer. It doubles each time, with jitter, so that the
    // peers of a restarted node do not arrive all at once. With connect_limit, it bounds how long a
    // repaired link waits for its first frame.
    Duration backoff_min = 20ms;
    Duration backoff_max = 500ms;

    // Frames for a peer that cannot be reached are dropped at this age: protocols have given them
    // up by then, and an outbox full of them would delay what is still wanted.
    Duration frame_age_max = 5s;

    // Extra one-way delay for frames to an endpoint; nullopt drops them. The answer may change at
    // any time. For planets in one process, and for tests.
    std::function<std::optional<Duration>(const Endpoint&)> extra_delay = nullptr;

    // Gets the hellos of nodes of other clusters, on the reactor that refuses them.
    std::function<void(const wire::Hello&)> on_foreign_hello = nullptr;

    std::size_t inbound_max = 4 * base::limits::kPeersMax;  // Each reactor of a peer may call.

    // Nodes send to each other many times a second, so a cut is noticed soon. The kernel's
    // acknowledgements decide, since a new connection would not help a node that is busy or paused.
    // The kernel bridges shorter cuts: it retransmits after at most 1.6 s.
    SocketOptions socket{.unacknowledged_ms_max = 3'000};
};

struct NetworkCounters {
    std::uint64_t frames_sent = 0;  // Handed to a connection's outbox.
    std::uint64_t frames_received = 0;
    std::uint64_t frames_stale = 0;  // Dropped at frame_age_max.
    std::uint64_t connects = 0;      // Outbound connections that reached the right peer.
    std::uint64_t disconnects = 0;   // Those of `connects` that broke.
    std::uint64_t connect_failures = 0;
    std::uint64_t hellos_refused = 0;  // Wrong cluster, wrong node, wrong certificate.
    std::uint64_t hellos_late = 0;
    std::uint64_t malformed = 0;  // Inbound connections closed for what they sent.
    std::uint64_t evicted = 0;    // Connections without a hello that were closed to make room.
};

class Inbound;
class Outbound;

struct Peering {
    World& world;
    Poller& poller;
    Alarms& alarms;
    NetworkOptions options;
    const TlsContext* tls;  // Null without TLS.
    base::ClusterId cluster;
    world::Address me;
    std::uint64_t incarnation;
    base::Rng rng;
    NetworkCounters counters;
    world::LineBudget strangers{};  // Limits log lines about unidentified connections.

    // Resolves the endpoint on a thread that may block, then calls the function on this reactor.
    using Addresses = Result<std::vector<SocketAddress>>;
    std::function<void(Endpoint, std::function<void(Addresses)>)> resolve_off_reactor;

    [[nodiscard]] std::unique_ptr<Transport> calling(Fd socket) const {
        return tls == nullptr ? plain_transport(std::move(socket))
                              : tls->calling(std::move(socket));
    }
    [[nodiscard]] std::unique_ptr<Transport> answering(Fd socket) const {
        return tls == nullptr ? plain_transport(std::move(socket))
                              : tls->answering(std::move(socket));
    }
    [[nodiscard]] wire::Hello hello_to(const world::Address& peer) const {
        return {.cluster = cluster,
                .from = {.node = me.node, .reactor = me.reactor},
                .incarnation = incarnation,
                .to = {.node = peer.node, .reactor = peer.reactor}};
    }
};

}  // namespace distkv::os
