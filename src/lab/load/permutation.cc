#include "load/permutation.h"

namespace distkv::load {

Permutation::Permutation(std::uint64_t size)
    : size_(size), bits_(std::max(2U, static_cast<unsigned>(std::bit_width(size - 1)))) {
    CHECK(size > 0);
}

// Multiplying by an odd number and folding the upper half into the lower are both reversible, so no
// two numbers collide. A result beyond the size is mixed again. That takes fewer than two rounds on
// average, because the size is more than half of the power of two.
std::uint64_t Permutation::operator()(std::uint64_t number) const {
    CHECK(number < size_);
    const std::uint64_t mask = bits_ == 64 ? UINT64_MAX : (std::uint64_t{1} << bits_) - 1;
    do {
        number = (number + 0x632be59bd9b4e019U) & mask;  // Else 0 would stay where it is.
        number = (number * 0xff51afd7ed558ccdU) & mask;
        number ^= number >> (bits_ / 2);
        number = (number * 0xc4ceb9fe1a85ec53U) & mask;
        number ^= number >> (bits_ / 2);
    } while (number >= size_);
    return number;
}

}  // namespace distkv::load
