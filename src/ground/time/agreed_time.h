// Chooses the time that a node goes by. The true time is unknown, so it is what most clocks show.
//
// Each node reports its wall clock and the time that it goes by, which may differ. The first rule
// that applies decides:
//
//   1. Nearly all walls agree: all but a third of them, rounded down.
//   2. A node goes by a time that a majority once agreed on. So a correct time survives when two of
//      three nodes restart, one after the other, with the same wrong time.
//   3. A majority of the walls agrees.
//   4. A node already serves by a time that no other has confirmed. A starting node adopts it.
//   5. The largest group of agreeing walls wins, and in a tie the earliest: a key that stays too
//      long can still be removed, but one that goes too early is lost. Walls take precedence if
//      they show up to a minute more than the nodes had stamped before they stopped.
//
// From rule 3 on, a starting node waits until all nodes have reported or have had time to do so.
//
// Clocks that share one error go undetected while the nodes that knew better are silent.
#pragma once

#include "time/offset.h"

namespace distkv::time {

// How well the time that a node goes by is confirmed.
enum class Standing : std::uint8_t {
    kAsks = 0,    // Not at all: the node has just started, and stamps nothing.
    kAlone = 1,   // No other node has confirmed it.
    kAgreed = 2,  // A majority once agreed on it.
};

struct ToldClock {
    NodeId node;
    OffsetInterval wall;  // The node's wall minus ours.
    // The time that the node goes by, minus its own wall. In kAsks, that time is its last ceiling.
    Duration goes_by{};
    Standing standing = Standing::kAsks;
};

struct Hearing {
    std::size_t clocks = 1;  // All clocks, whether they have reported or not, ours included.
    Duration good{};         // A clock within this distance of the true time is right.
    bool all_heard = false;  // All nodes have reported, or have had time to do so.
    bool decides = false;    // The nodes that have reported may go on without the others.
};

struct AgreedTime {
    OffsetInterval where;  // The agreed time minus our wall.
    Standing standing = Standing::kAlone;

    [[nodiscard]] Duration middle() const { return where.low + where.width() / 2; }
};

// `told` includes our own clock, with a wall offset of zero. Returns nullopt if the time is not
// known yet.
std::optional<AgreedTime> agree_on_time(const std::vector<ToldClock>& told, const Hearing& hearing);

}  // namespace distkv::time
