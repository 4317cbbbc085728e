// Chooses the time to stamp with while a forward leap of our own wall clock is unconfirmed.
//
// A hybrid clock never goes back, so one stamp taken from a wall that was an hour ahead for a
// moment would leave the node ahead, and refused by its peers, for that hour. So a forward jump
// beyond a limit (ClockWatch measures jumps against the monotonic clock) is held back: stamps go on
// as if the wall had not jumped, until a majority of clocks agrees with ours. If the jump was right
// (a machine that had started with a wrong date), that takes one round of probes; meanwhile
// stamps are behind, which is harmless.
//
// A wall that was wrong when the node started is not seen: there is nothing to compare it with.
#pragma once

#include "time/instant.h"

namespace distkv::time {

class WallDoubt {
public:
    // A forward jump of up to `unquestioned` is taken at once.
    explicit WallDoubt(Duration unquestioned) : unquestioned_(unquestioned) {
        CHECK(unquestioned >= Duration(0));
    }

    // Call when our wall has moved by this much against our monotonic clock, beyond its drift.
    void jumped(Duration by);

    // Call when a majority of clocks agrees with ours, or there is no other clock.
    void confirmed() { held_back_ = Duration(0); }

    [[nodiscard]] bool doubted() const { return held_back_ > Duration(0); }
    [[nodiscard]] WallTime stamping(WallTime wall) const { return wall - held_back_; }

private:
    Duration unquestioned_;
    Duration held_back_{0};
};

}  // namespace distkv::time
