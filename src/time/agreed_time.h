// What time a node goes by. Nobody knows the true one, so it is what most clocks agree on.
//
// Each node tells what its wall shows, and what time it goes by itself, which may be another one.
// The first of these that applies decides:
//
//   1. Nearly all walls agree: all but a third of them, rounded down.
//   2. Somebody goes by what a majority once agreed on. So a right time stays when two of three
//      nodes come back with the same wrong one, one after the other.
//   3. A majority of the walls agrees.
//   4. Somebody serves already, by a time that nobody else has confirmed: who starts yields.
//   5. What most of those show that are there. Of equals the earliest: a key that stays too long
//      can still be removed, and one that goes too early is lost. But walls come first that
//      show up to a minute more than the nodes had stamped before they stopped.
//
// From the third on, whoever starts waits until all have been heard, or have had the time for it.
//
// What nobody can see: clocks that are wrong by the same, while those that knew better are silent.
#pragma once

#include <optional>
#include <vector>

#include "base/id.h"
#include "time/offset.h"

namespace distkv::time {

// What stands behind the time that a node goes by.
enum class Standing : std::uint8_t {
    kAsks = 0,    // Nothing yet: it has just started, and stamps nothing.
    kAlone = 1,   // Nobody else.
    kAgreed = 2,  // A majority, once.
};

struct ToldClock {
    base::NodeId node;
    OffsetInterval wall;  // What it shows minus what ours shows.
    // The time that it goes by, minus its own wall. While it asks, that is its last ceiling.
    Duration goes_by{};
    Standing standing = Standing::kAsks;
};

struct Hearing {
    std::size_t clocks = 1;  // That there are, told or not, ours included.
    Duration good{};         // Within this of the true time a clock is right.
    bool all_heard = false;  // Or they have had the time for it.
    bool decides = false;    // Those that were heard may go on without the others.
};

struct AgreedTime {
    OffsetInterval where;  // Minus our wall.
    Standing standing = Standing::kAlone;

    [[nodiscard]] Duration middle() const { return where.low + where.width() / 2; }
};

// `told` includes our own clock, whose wall is nothing ahead of itself. Nothing: it cannot be known
// yet.
std::optional<AgreedTime> agree_on_time(const std::vector<ToldClock>& told, const Hearing& hearing);

}  // namespace distkv::time
