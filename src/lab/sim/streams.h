// Connections as the programs of one simulated reactor see them; exchange.h carries them.
#pragma once

#include "sim/exchange.h"
#include "world/stream.h"
#include "world/world.h"

namespace distkv::sim {

class SimStreams final : public world::Streams {
public:
    // `run` runs what is ready on the reactor.
    SimStreams(Exchange& exchange, World& world, std::function<void()> run)
        : exchange_(exchange), world_(world), run_(std::move(run)) {}

    Task<Result<std::unique_ptr<world::Listener>>> listen(std::string endpoint) override;
    Task<Result<std::unique_ptr<world::Stream>>> connect(std::string endpoint) override;

private:
    friend class SimStream;
    friend class SimListener;

    Exchange& exchange_;
    World& world_;
    std::function<void()> run_;
};

}  // namespace distkv::sim
