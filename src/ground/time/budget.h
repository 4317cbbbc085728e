// Deadline budgets: how much time a request has left. The budget travels with the request and
// shrinks at every hop, so that no node works on a request that its caller has given up.
//
// It travels as a duration, never as a point in time: clocks of two machines cannot be compared.
#pragma once

#include "time/drift.h"

namespace distkv::time {

// A child gets at most this part of what its parent has left; the rest is for the parent's own
// answer, also when the child times out.
inline constexpr std::int64_t kChildPercentMax = 95;

// The timeout for a caller that gave none.
inline constexpr Duration kDefaultTimeout = 30s;

class Budget {
public:
    Budget() = default;  // A budget that was never set has no time left.

    // `left` comes from a message, or is kDefaultTimeout. If it is negative, no time is left.
    static Budget starting(MonoTime now, Duration left) { return Budget(shifted(now, left)); }

    [[nodiscard]] MonoTime deadline() const { return deadline_; }
    [[nodiscard]] Duration left(MonoTime now) const {
        return std::max(distance(now, deadline_), Duration::zero());
    }
    [[nodiscard]] bool spent(MonoTime now) const { return now >= deadline_; }

private:
    explicit Budget(MonoTime deadline) : deadline_(deadline) {}

    MonoTime deadline_{};
};

}  // namespace distkv::time
