// The conformance suite for connections, which every world must pass. A case is a conversation of
// two programs. They run on one reactor, or on two nodes that share only a Meeting and may be on
// different threads.
#pragma once

#include <atomic>

#include "world/stream.h"
#include "world/world.h"

namespace distkv::world::conformance {

// The state that the two programs share outside their connections.
struct Meeting {
    std::atomic<std::uint16_t> port = 0;
    std::atomic<std::uint16_t> empty_port = 0;  // Nobody listens there.
    std::atomic<int> step = 0;
    std::atomic<bool> served = false;
    std::atomic<bool> called = false;
};

struct StreamCase {
    const char* name;
    Task<void> (*serve)(World& world, std::unique_ptr<Listener> listener, Meeting& meeting);
    Task<void> (*call)(World& world, std::string host, Meeting& meeting);
};
std::span<const StreamCase> stream_cases();

// The two programs of a case. `host` is where the first one runs, without a port. Each returns when
// both have finished, or after a timeout.
Task<void> serve(World& world, const StreamCase& which, std::string host, Meeting& meeting);
Task<void> call(World& world, const StreamCase& which, std::string host, Meeting& meeting);

// Runs both programs on one reactor.
Task<void> talk_to_oneself(World& world, const StreamCase& which, std::string host);

// These catch planted bugs, within one reactor. They return whether the other side sees the end of
// the stream, and whether many bytes arrive in order.
Task<bool> end_arrives(World& world, std::string host);
Task<bool> order_holds(World& world, std::string host);

}  // namespace distkv::world::conformance
