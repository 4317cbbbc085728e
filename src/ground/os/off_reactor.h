// Runs a blocking call on a worker thread, and posts its result back to the reactor.
#pragma once

#include <type_traits>

#include "os/mailbox.h"
#include "os/worker.h"
#include "world/off_reactor.h"

namespace distkv::os {

// `home` is the mailbox of a reactor and outlives the worker.
inline void run_blocking(Mailbox& home, Worker& worker, World::BlockingWork work) {
    worker.push([&home, work = std::move(work)]() mutable { home.post(work()); });
}

template <class Work, class T = std::invoke_result_t<Work>>
Task<T> off_reactor(World& here, Mailbox& home, Worker& worker, Work work) {
    co_return co_await world::off_reactor_through(
        here,
        [&home, &worker](World::BlockingWork blocking) {
            run_blocking(home, worker, std::move(blocking));
        },
        std::move(work));
}

}  // namespace distkv::os
