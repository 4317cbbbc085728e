// Estimates the number of distinct elements. An origin's cell holds its own registers;
// readers take the maximum of each register over the living cells.
//
// An origin writes an element even if other origins have counted it already: otherwise a deletion
// that saw only their cells would remove it. It does not write an element that it has counted
// itself, so a concurrent deletion wins over adding that again.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// Estimates the number of distinct elements in 12 KiB: 16384 registers, each holding the greatest
// rank among the hashes that fell to it (HyperLogLog; Flajolet et al., 2007). The relative error is
// about 1.04 / sqrt(16384) = 0.8 %.
//
// The hash is MurmurHash64A with the seed of Redis, so that a sketch can move in and out. Its low
// 14 bits name the register, and the number of trailing zeros of the other 50, plus one, is the
// rank. It is part of what is stored, as the bytes below:
//
//     byte    version, 1
//     byte    0 sparse, 1 dense: whichever is shorter
//     sparse  varint count, then of each register that is not zero, ascending:
//             varint (registers skipped since the last one) * 64 + rank
//     dense   12288 bytes: register 0 in the low 6 bits of the first, then upwards
//
// The estimate is Ertl's improved raw estimator (New cardinality estimation algorithms for
// HyperLogLog sketches, 2017, section 4): no tables of bias, no switch between regimes. It takes
// square roots, which IEEE 754 rounds the same everywhere, and nothing of it is stored.
class Sketch {
public:
    static constexpr unsigned kIndexBits = 14;
    static constexpr std::size_t kRegisters = std::size_t{1} << kIndexBits;
    static constexpr unsigned kRankBits = 64 - kIndexBits;
    static constexpr std::uint8_t kRankMax = kRankBits + 1;  // Of a hash whose 50 bits are zeros.

    using Ranks = std::array<std::uint8_t, kRegisters>;

    // Both return whether a register changed.
    bool add(ByteView element);
    bool join(const Sketch& other);

    [[nodiscard]] std::uint64_t estimate() const;

    [[nodiscard]] Bytes encode() const;
    static Result<Sketch> decode(ByteView bytes);

    // The string in which Redis keeps a HyperLogLog. kInvalid: its header is not that of one.
    // kCorrupt: the header is, but the registers are wrong.
    [[nodiscard]] Bytes to_redis_string() const;
    static Result<Sketch> from_redis_string(ByteView string);

    bool operator==(const Sketch&) const = default;

private:
    Ranks ranks_{};
};

// To count several keys, join their sketches. Returns an empty one if there is no such key.
Result<Sketch> sketch_of(const KeyState& state, Hlc now);

// Reply: whether the estimate may have changed, or the key is new.
Result<Outcome<bool>> sketch_merge(const KeyState& state, const Sketch& other,
                                   const Writer& writer);

}  // namespace distkv::crdt
