#include "partition/commit_wait.h"

#include <algorithm>

#include "base/mutant.h"

namespace distkv::partition {

std::unexpected<base::Error> CommitWait::refuse(const base::Error& why) {
    ++counts_.refusals;
    return std::unexpected(why);
}

Result<time::Hlc> CommitWait::floor() {
    const Result<time::Interval> now = clock_.interval();
    if (!now) {
        return refuse(now.error());
    }
    return time::Hlc::at(now->latest);
}

time::Hlc CommitWait::passed() {
    const time::Hlc earliest = time::Hlc::at(clock_.earliest());
    return time::Hlc{std::max<std::uint64_t>(earliest.word, 1) - 1};
}

// The bound may grow and the wall may jump meanwhile, so the clock is asked again after each sleep.
Task<Result<void>> CommitWait::await(time::Hlc stamp) {
    for (bool is_first = true; stamp > passed() && !MUTANT(txn_skips_commit_wait);
         is_first = false) {
        const Result<time::Interval> now = clock_.interval();
        if (!now) {
            co_return refuse(now.error());
        }
        const time::MonoTime began = world_.mono_now();
        counts_.waits += is_first ? 1 : 0;
        co_await world_.sleep_for(stamp.physical() + std::chrono::microseconds(1) - now->earliest);
        counts_.waited += world_.mono_now() - began;
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
