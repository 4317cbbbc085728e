// What all parts of one simulated run share.
#pragma once

#include "base/rng.h"
#include "sim/event_queue.h"
#include "sim/faults.h"
#include "sim/trace.h"
#include "sim/weather.h"
#include "world/marks.h"
#include "world/network.h"

namespace distkv::sim {

struct Stage {
    explicit Stage(std::uint64_t seed) : rng(base::Rng(seed).fork("stage")) {}

    EventQueue events;
    Trace trace;
    FaultCounts faults{};
    world::MarkCounts marks{};  // Summed over the worlds that have ended.
    base::Rng rng;
    Weather weather = Weather::calm();
    bool peers_are_strangers = false;  // Peers must be introduced first, as with sockets.
    std::set<NodeId> good_clocks;      // Their walls never err.
    world::Address ran_last;           // The reactor that ran last; a checker may reset it.
    Lines diary;  // Receives the nodes' log lines with their time; may be empty.

    [[nodiscard]] TrueTime now() const { return events.now(); }

    [[nodiscard]] bool may_err(NodeId node) const { return !good_clocks.contains(node); }

    // Whether any wall clock was wrong at some time.
    [[nodiscard]] bool walls_erred() const {
        return count(Fault::kClockOffset) + count(Fault::kClockJumpForward) +
                   count(Fault::kClockJumpBack) + count(Fault::kClockFreeze) >
               0;
    }
    [[nodiscard]] std::uint64_t count(Fault fault) const {
        return faults[static_cast<std::size_t>(fault)];
    }

    void fired(Fault fault) { ++faults[static_cast<std::size_t>(fault)]; }

    // Draws whether a fault with this rate strikes here, and counts it if so.
    [[nodiscard]] bool strikes(Fault fault, std::uint32_t ppm) {
        if (ppm == 0 || !rng.chance(ppm)) {
            return false;
        }
        fired(fault);
        return true;
    }

    [[nodiscard]] Duration up_to(Duration longest) {
        return Duration(rng.between(0, longest.count()));
    }
};

}  // namespace distkv::sim
