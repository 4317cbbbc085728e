// The machine's connections with clients, over TCP; apart from those between nodes (network.h).
// An endpoint "tls://host:port" has TLS on top (tls/tls_stream.h).
#pragma once

#include "os/mailbox.h"
#include "os/stream.h"
#include "os/worker.h"

namespace distkv::os {

class Streams final : public world::Streams {
public:
    // Names are looked up on the worker, whose answers come to the reactor's mailbox.
    struct Resolving {
        Mailbox& home;
        Worker& worker;
    };

    struct Contexts {
        const TlsContext* peers;  // Either may be null.
        const TlsContext* clients;
    };

    Streams(World& world, Poller& poller, Alarms& alarms, Resolving resolving,
            StreamOptions options, Contexts tls);

    Task<Result<std::unique_ptr<world::Listener>>> listen(std::string endpoint) override;
    Task<Result<std::unique_ptr<world::Stream>>> connect(std::string endpoint) override;

    // Wakes the tasks that have something to send.
    void end_pass() { streaming_.pass_ends.wake_all(); }
    [[nodiscard]] bool has_more() const { return streaming_.pass_ends.has_waiters(); }

private:
    // Removes "tls://", and returns whether it was there.
    Result<bool> take_scheme(std::string& endpoint) const;
    Task<Result<std::vector<SocketAddress>>> addresses_of(std::string endpoint);
    Result<std::unique_ptr<world::Listener>> listen_there(const SocketAddress& at);
    Task<Result<std::unique_ptr<world::Stream>>> connect_to(SocketAddress to);

    Streaming streaming_;
    Resolving resolving_;
};

}  // namespace distkv::os
