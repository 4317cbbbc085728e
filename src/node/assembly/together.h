// How the reactors of a node start and stop together.
//
// Each opens its own files. The first waits for all, opens the ports, and lets the others begin.
// When one stops or fails, all do.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

class Together {
public:
    // Construct it when all parts of this reactor exist.
    explicit Together(Running& running) : running_(running) {}

    // Returns false if the node stops before this reactor may begin.
    Task<bool> await_start();
    // The first reactor calls this once it listens.
    void start_others(Ports ports);
    [[nodiscard]] Ports ports() const { return ports_.value_or(Ports()); }

    // Call it when this reactor has no clients left. Those of the others still need its replicas.
    Task<void> await_last_client(MonoTime due);

private:
    Running& running_;
    World& world_ = running_.world;
    std::optional<Ports> ports_;
    world::Tally ready_ = world_.shared_tally("ready reactors");
    world::Tally without_clients_ = world_.shared_tally("reactors without clients");
    world::Counterparts<Together> others_{world_, *this};
};

// Runs `reactor` once the first reactor has checked all folders, and then stops the others.
Task<Result<void>> run_together(World& world, directory::Incarnation owner,
                                Task<Result<void>> reactor);

void stop_other_reactors(World& world);

// Runs on the first reactor of a node whose settings ask for fewer reactors than it has folders.
// Once the surplus reactors have no replicas, it gives up their folders, so that the next start
// need not run them.
Task<void> retire_reactors(Running& running, std::size_t wanted);

}  // namespace distkv::node
