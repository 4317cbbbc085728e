#include "partition/txn/key_waits.h"

namespace distkv::partition {

Task<Result<void>> KeyWaits::wait(Waiter waiter) {
    struct Listed {
        decltype(waiters_)& all;
        decltype(waiters_)::iterator place;
        ~Listed() { all.erase(place); }
    };
    world::Signal woken(scheduler_);
    const Listed listed{waiters_, waiters_.emplace(std::move(waiter), &woken)};
    co_await woken.wait();
    co_return Result<void>();
}

void KeyWaits::wake(GroupId group, ByteView key) {
    if (waiters_.empty()) {
        return;
    }
    const auto end = waiters_.upper_bound({group, Bytes(key), time::kHlcMax});
    for (auto each = waiters_.lower_bound({group, Bytes(key), {}}); each != end; ++each) {
        each->second->wake_all();
    }
}

}  // namespace distkv::partition
