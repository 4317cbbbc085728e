// Commit-wait, for keyspaces with the setting commit_wait=true (Corbett et al., 2012, 4.1.2).
//
//   1. A write is stamped above the clock's `latest`, so above the true time at which it began.
//   2. An answer that shows it waits until the clock's `earliest` has passed that stamp.
//
// So if A was answered before B began, A has the lower stamp, whichever nodes stamped them. The
// wait is for a moment, so the time that replication takes counts towards it. It needs no state of
// a group: any later leader or home can wait for the same stamp by its own clock.
#pragma once

#include "clock/durable_clock.h"
#include "consistency/need.h"
#include "model/request.h"
#include "partition/state/group_state.h"

namespace distkv::partition {

class CommitWait {
public:
    CommitWait(World& world, clock::DurableClock& clock) : world_(world), clock_(clock) {}

    // Rule 1: returns the stamp that a write must be above. kRetry: the clock has no bound.
    Result<Hlc> floor();

    // Rule 2. An eventual read promises nothing, and does not wait.
    [[nodiscard]] static bool holds_back(const GroupState& state, const consistency::Need& need) {
        return state.commit_wait && !need.takes_anything();
    }
    // Returns a stamp that true time has passed. It stands still while the clock has no bound.
    [[nodiscard]] Hlc passed();
    // Waits until true time has passed the stamp. kRetry: the clock has no bound.
    Task<Result<void>> await(Hlc stamp);

    // A commit interval lasts from the append of a write to the end of its wait.
    class Interval {
    public:
        explicit Interval(CommitWait& all) : gauge_(all.counts_.intervals) { gauge_.begin(); }
        ~Interval() { gauge_.end(); }
        Interval(const Interval&) = delete;
        Interval& operator=(const Interval&) = delete;

    private:
        time::OverlapGauge& gauge_;
    };

    struct Counts {
        std::uint64_t waits = 0;  // Only those that had time left to wait.
        Duration waited{};
        std::uint64_t refusals = 0;
        time::OverlapGauge intervals;
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }

private:
    std::unexpected<Error> refuse(const Error& why);

    World& world_;
    clock::DurableClock& clock_;
    Counts counts_;
};

}  // namespace distkv::partition
