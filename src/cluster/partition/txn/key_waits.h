// The requests of this reactor that wait for a locked key. Those of one key wake oldest first.
#pragma once

#include <tuple>

#include "time/hlc.h"
#include "world/signal.h"
#include "world/task.h"

namespace distkv::partition {

class KeyWaits {
public:
    // The age is 0 for a request that takes no lock: it is done before the next one wakes.
    using Waiter = std::tuple<GroupId, Bytes, Hlc>;  // With the key and the age.

    explicit KeyWaits(world::Scheduler& scheduler) : scheduler_(scheduler) {}

    // Returns when the key may be free. It never fails, and has no deadline.
    Task<Result<void>> wait(Waiter waiter);
    void wake(GroupId group, ByteView key);

    [[nodiscard]] const std::multimap<Waiter, world::Signal*>& all() const { return waiters_; }

private:
    world::Scheduler& scheduler_;
    std::multimap<Waiter, world::Signal*> waiters_;
};

}  // namespace distkv::partition
