// Ranks drawn from a zipfian distribution: rank r, of 1 to n, comes with a probability that is
// proportional to r^-theta. The first few ranks make up most draws, as in real workloads.
//
// By rejection-inversion (Hoermann and Derflinger, 1996): exact, and nothing is summed up over all
// ranks, so that their number may change with every draw. YCSB's own generator is an approximation
// that is off by some percent for the first ranks, and begins with a sum over all of them.
#pragma once

#include "base/rng.h"

namespace distkv::load {

class Zipf {
public:
    // ranks > 0; 0 < theta < 1.
    Zipf(std::uint64_t ranks, double theta);

    [[nodiscard]] std::uint64_t draw(base::Rng& rng) const;  // 1 to ranks.

    void set_ranks(std::uint64_t ranks);
    [[nodiscard]] std::uint64_t ranks() const { return ranks_; }

private:
    // The integral of x^-theta, and its inverse.
    [[nodiscard]] double integral(double x) const;
    [[nodiscard]] double inverse(double area) const;

    double theta_;
    double area_first_;  // Where the bar of rank 1 begins.
    double sure_;        // A draw this close to its rank is accepted without a further test.
    std::uint64_t ranks_ = 0;
    double area_last_ = 0;
};

}  // namespace distkv::load
