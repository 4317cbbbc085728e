// One client's connection while it is served, whatever it speaks.
#pragma once

#include "world/stream.h"
#include "world/world.h"

namespace distkv::service {

class Session {
public:
    Session() = default;
    virtual ~Session() = default;
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    // Runs until the client leaves, or is disconnected.
    virtual Task<void> run() = 0;

    // Whether it waits for its client and owes it nothing, so that it may be cancelled.
    [[nodiscard]] virtual bool is_idle() const = 0;
    // Makes run() end once the pending requests are answered.
    virtual void leave() = 0;

    // Whether it is blocked until the client sends more, or reads what it was sent; and how many
    // such waits have ended.
    [[nodiscard]] bool waits_for_client() const { return waits_; }
    [[nodiscard]] std::uint64_t turns() const { return turns_; }

    // Set by the server. It ends run() wherever that waits.
    std::function<void()> cancel = [] {};
    // Set by the server. Lowers its `silence_max` for this session; zero takes that back.
    std::function<void(Duration)> limit_silence = [](Duration) {};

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

// Closes a connection so that the last reply arrives. If the client still sends and nothing reads,
// the system answers with a reset, which drops data in flight. So this signals the end of the
// stream, then for a while reads and discards what the client sends until it closes.
Task<void> send_away(World& world, world::Stream& stream);

// For a request that waits: returns true when the client has gone. What it sends meanwhile is added
// to `early`. Returns false if that is too much.
Task<bool> hangs_up(world::Stream& stream, Bytes& early);

}  // namespace distkv::service
