// Routes frames to the actors of a reactor. The first byte of every frame names its format, and so
// its actor. The switchboard receives all frames and hands each to that actor.
#pragma once

#include "world/network.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::world {

// These numbers are on the wire, so never reuse one for something else.
enum class FrameFormat : std::uint8_t {
    kGroups = 1,  // multiraft/frame.h
    kCalls = 2,   // peer/calls.h
    kUsers = 3,   // node/access/users_copy.h
};
inline constexpr std::size_t kFrameFormatsEnd = 4;

class Switchboard {
public:
    // Must not wait.
    using Actor = std::function<void(const Frame&)>;

    explicit Switchboard(World& world) : world_(world) {}

    // Call once for each format, before run().
    void connect(FrameFormat format, Actor actor);

    // While it runs, it is the reactor's only receiver of frames.
    Task<void> run();

    // While it is deaf, it drops the frames of other nodes, except kUsers. They then treat this one
    // as cut off, but a revocation still reaches it.
    void set_deaf(bool is_deaf) { is_deaf_ = is_deaf; }
    [[nodiscard]] bool is_deaf() const { return is_deaf_; }

    // Counts frames for which no actor is connected.
    [[nodiscard]] std::uint64_t refused() const { return refused_; }

private:
    void hand_over(const Frame& frame);

    World& world_;
    std::array<Actor, kFrameFormatsEnd> actors_;  // Index 0 is unused.
    std::uint64_t refused_ = 0;
    bool is_deaf_ = false;
};

}  // namespace distkv::world
