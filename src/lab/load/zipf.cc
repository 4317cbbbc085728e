#include "load/zipf.h"

namespace distkv::load {

Zipf::Zipf(std::uint64_t ranks, double theta) : theta_(theta) {
    CHECK(theta > 0 && theta < 1);
    area_first_ = integral(1.5) - 1;
    sure_ = 2 - inverse(integral(2.5) - std::pow(2, -theta));
    set_ranks(ranks);
}

void Zipf::set_ranks(std::uint64_t ranks) {
    CHECK(ranks > 0);
    ranks_ = ranks;
    area_last_ = integral(static_cast<double>(ranks) + 0.5);
}

double Zipf::integral(double x) const {
    return (std::pow(x, 1 - theta_) - 1) / (1 - theta_);
}

double Zipf::inverse(double area) const {
    return std::pow(1 + (area * (1 - theta_)), 1 / (1 - theta_));
}

// Draws a point under the curve, and takes the rank whose bar of width one is nearest. The curve
// covers more area than the bar, so a point outside the bar is drawn again.
std::uint64_t Zipf::draw(base::Rng& rng) const {
    for (;;) {
        const double area = area_last_ + (rng.unit() * (area_first_ - area_last_));
        const double x = inverse(area);
        const double rank = std::clamp(std::floor(x + 0.5), 1.0, static_cast<double>(ranks_));
        if (rank - x <= sure_ || area >= integral(rank + 0.5) - std::pow(rank, -theta_)) {
            return static_cast<std::uint64_t>(rank);
        }
    }
}

}  // namespace distkv::load
