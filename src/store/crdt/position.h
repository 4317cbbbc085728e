// The position of a list's element: bytes that sort in the order of the list, so that a store can
// seek to any place in it. The inserter makes it once, and it never changes.
//
// A position is a path of steps. A step names one element of one run: a run is what one command
// inserted side by side, and its elements are numbered, backwards too. The first step lies at the
// top; every other one lies in the left or the right gap of the element that the steps before name.
//
//     position  step (gap step)* 0x02
//     gap       0x01 left of the element, 0x03 right of it
//     step      rank, 8 bytes stamp of the run (big-endian), region, incarnation, index
//     numbers   0x80 + n for -64 <= n < 64. n >= 64: 0xbf + count of bytes, then those bytes,
//               big-endian, as few as possible. n < -64: 0x40 - count of bytes, then the inverted
//               bytes of -1 - n. Their order as bytes is their order as numbers.
//
// No step is a prefix of another, so everything that hangs on an element sorts next to it: all of
// its left gap, the element itself, all of its right gap.
//
// What is promised, and why:
//
//   * All replicas agree on the order: it is the order of the bytes, which never change.
//   * What one command inserts is one run, and stays together. What several origins insert at one
//     place at the same time may interleave, run by run.
//   * Length follows depth, not size: at most 36 bytes a step, about 13 in practice. At the ends of
//     a list a position has one step for ever. Depth grows by one when no rank is free between two
//     elements. In the worst case each insertion is beside the previous one, on alternating sides,
//     and the list reaches its limit. In random places, depth is logarithmic.
//
// Rejected: RGA and Fugue with their trees of origins. An element's place is there found by walking
// the tree, and a store wants to seek. Fractions between neighbours (LSEQ, Logoot): short, but the
// elements of one command interleave with those of another.
#pragma once

#include <compare>

#include "model/origin.h"

namespace distkv::crdt {

enum class Gap : std::uint8_t { kLeft = 0x01, kTop = 0x02, kRight = 0x03 };

struct Step {
    Gap gap = Gap::kTop;  // A gap of the element that the previous steps name; kTop if first.
    std::int64_t rank = 0;
    model::Dot run;  // The command that began it.
    std::int64_t index = 0;

    auto operator<=>(const Step&) const = default;
};

struct Position {
    std::vector<Step> steps;

    bool operator==(const Position&) const = default;
};

Bytes encode_position(const Position& position);
Result<Position> decode_position(ByteView bytes);

// Returns a new position for the writer of the dot, between the neighbours `left` and `right`.
// Either is null if there is no element on that side. It begins a run, so it is never the position
// of an element that was removed. A dot may be used for it once. The run stands as near to the top
// as it can, with the next rank.
Position position_between(const Position* left, const Position* right, const model::Dot& writer);

}  // namespace distkv::crdt
