// A permutation of the numbers below a bound, computed without a table. It scatters the most
// popular keys among all keys.
//
// YCSB takes a hash modulo the number of keys instead, which gives some keys the shares of several
// ranks and others none.
#pragma once

#include "base/prelude.h"

namespace distkv::load {

class Permutation {
public:
    explicit Permutation(std::uint64_t size);  // size > 0.

    // number < size.
    [[nodiscard]] std::uint64_t operator()(std::uint64_t number) const;

private:
    std::uint64_t size_;
    unsigned bits_;  // Of the next power of two, whose numbers are mixed.
};

}  // namespace distkv::load
