// Accepts one connection for each call. The others wait in the kernel's backlog.
#pragma once

#include "os/alarm.h"
#include "os/stream.h"
#include "world/dealer.h"

namespace distkv::os {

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
    Seats seats_;
    Alarm again_;
    bool watched_ = false;
    world::Dealer<std::pair<Fd, SocketAddress>> dealer_{streaming_.world, port_,
                                                        [this] { accepting_.set_ready(); }};
};

}  // namespace distkv::os
