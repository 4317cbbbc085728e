#include "partition/txn/key_waits.h"

#include <utility>

namespace distkv::partition {

world::Task<base::Result<void>> KeyWaits::wait(Place place) {
    struct Listed {
        decltype(waiters_)& all;
        decltype(waiters_)::iterator place;
        ~Listed() { all.erase(place); }
    };
    world::Signal woken(scheduler_);
    const Listed listed{waiters_, waiters_.emplace(std::move(place), &woken)};
    co_await woken.wait();
    co_return base::Result<void>();
}

void KeyWaits::wake(base::GroupId group, base::ByteView key) {
    if (waiters_.empty()) {
        return;
    }
    const auto end = waiters_.upper_bound({group, base::Bytes(key), time::kHlcMax});
    for (auto each = waiters_.lower_bound({group, base::Bytes(key), {}}); each != end; ++each) {
        each->second->wake_all();
    }
}

}  // namespace distkv::partition
