// Tracks whether a socket is ready for one kind of operation (reading, writing, accepting), and the
// task that performs it.
//
// The socket counts as ready until the kernel says otherwise: a task tries first, and waits only if
// the kernel had nothing. Epoll then reports once (see poller.h).
#pragma once

#include "world/exclusive.h"
#include "world/signal.h"

namespace distkv::os {

struct Readiness {
    Readiness(world::Scheduler& scheduler, bool at_first) : ready(at_first), changed(scheduler) {}

    bool ready;
    world::Exclusive only;
    std::size_t spent = 0;  // Bytes since the task last waited.
    world::Signal changed;

    // A socket that always has more would let its task starve all others, so the task yields after
    // this many bytes. A small piece counts as kPieceBytesMin, since each is a system call.
    static constexpr std::size_t kTurnBytesMax = std::size_t{256} << 10;
    static constexpr std::size_t kPieceBytesMin = std::size_t{4} << 10;

    void spend(std::size_t bytes) { spent += std::max(bytes, kPieceBytesMin); }
    [[nodiscard]] bool must_rest() {
        if (spent < kTurnBytesMax) {
            return false;
        }
        spent = 0;
        return true;
    }

    void set_ready() {
        ready = true;
        changed.wake_all();
    }
    [[nodiscard]] world::Signal::Wait wait() {
        spent = 0;
        return changed.wait();
    }
};

}  // namespace distkv::os
