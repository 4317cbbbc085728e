// Backoff between the attempts of a request, and the budget of retries. Pure.
//
// The pause doubles, with jitter, so that requests that failed together do not retry together. All
// requests of a coordinator share a budget of retries, and each success earns half a retry. When
// the budget is empty, every retry waits the longest pause. So retries do not overload a cluster
// that is already in trouble.
#pragma once

#include "base/rng.h"
#include "time/instant.h"

namespace distkv::coordinator {

class RetryBudget {
public:
    void succeeded() { halves_ = halves_ < kHalvesMax ? halves_ + 1 : kHalvesMax; }

    // Takes one retry from the budget. Returns false if none is left.
    bool take() {
        if (halves_ < 2) {
            return false;
        }
        halves_ -= 2;
        return true;
    }

private:
    static constexpr std::uint64_t kHalvesMax = 2000;
    std::uint64_t halves_ = kHalvesMax;
};

// The backoff of one request.
class Backoff {
public:
    explicit Backoff(base::Rng& rng) : rng_(rng) {}

    // Returns a random time between half of the next pause and all of it.
    Duration next(RetryBudget& budget) {
        pause_ = budget.take() ? std::min(2 * pause_, kPauseMax) : kPauseMax;
        return Duration(rng_.between(pause_.count() / 2, pause_.count()));
    }

private:
    static constexpr Duration kPauseMax = std::chrono::milliseconds(500);
    base::Rng& rng_;
    Duration pause_ = std::chrono::milliseconds(5);
};

}  // namespace distkv::coordinator
