#include "partition/replica/commit_wait.h"

namespace distkv::partition {

std::unexpected<Error> CommitWait::refuse(const Error& why) {
    ++counts_.refusals;
    return std::unexpected(why);
}

Result<Hlc> CommitWait::floor() {
    const Result<time::Interval> now = clock_.interval();
    if (!now) {
        return refuse(now.error());
    }
    return Hlc::at(now->latest);
}

Hlc CommitWait::passed() {
    const Hlc earliest = Hlc::at(clock_.earliest());
    return Hlc{std::max<std::uint64_t>(earliest.word, 1) - 1};
}

// The bound may grow and the wall may jump meanwhile, so the clock is asked again after each sleep.
Task<Result<void>> CommitWait::await(Hlc stamp) {
    for (bool is_first = true; stamp > passed() && !MUTANT(txn_skips_commit_wait);
         is_first = false) {
        const Result<time::Interval> now = clock_.interval();
        if (!now) {
            co_return refuse(now.error());
        }
        const MonoTime began = world_.mono_now();
        counts_.waits += is_first ? 1 : 0;
        co_await world_.sleep_for(stamp.physical() + std::chrono::microseconds(1) - now->earliest);
        counts_.waited += world_.mono_now() - began;
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
