// One client's connection while it is served, whatever it speaks.
#pragma once

#include <cstdint>
#include <functional>

#include "world/stream.h"
#include "world/world.h"

namespace distkv::gateway {

class Session {
public:
    Session() = default;
    virtual ~Session() = default;
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    // Until the client leaves, or is sent away.
    virtual world::Task<void> run() = 0;

    // It waits for its client, and owes it nothing: it may be cancelled.
    [[nodiscard]] virtual bool is_idle() const = 0;
    // Ends when what it owes is answered.
    virtual void leave() = 0;

    // Whether nothing goes on before the client says more, or takes what it was sent; and how often
    // it has.
    [[nodiscard]] bool waits_for_client() const { return waits_; }
    [[nodiscard]] std::uint64_t turns() const { return turns_; }

    // Set by the server. It ends run() wherever that waits.
    std::function<void()> cancel = [] {};

protected:
    void begin_waiting() { waits_ = true; }
    void end_waiting() {
        waits_ = false;
        ++turns_;
    }

private:
    bool waits_ = false;
    std::uint64_t turns_ = 0;
};

// Sends a client away so that what was written last arrives: if it still sends, and nobody reads,
// the system would answer with a reset, which drops what is on its way. So the end is said, and
// what the client says until it closes is read and thrown away, for a while.
world::Task<void> send_away(world::World& world, world::Stream& stream);

}  // namespace distkv::gateway
