// Runs a blocking call on another thread, and returns its result on this reactor. The result is
// addressed by a number, not a pointer: if the task was cancelled meanwhile, it is not found and
// the result is dropped. The call itself still takes place.
//
//     const Status done = co_await off_reactor(world, [store] { return store->flush(); });
#pragma once

#include <type_traits>

#include "world/reactors.h"
#include "world/signal.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::world {

// A value that another thread will send.
template <class T>
struct Awaited : PendingCalls::Call {
    explicit Awaited(World& world) : Call(world.pending_calls()), changed(world.scheduler()) {}

    static void deliver(World& here, std::uint64_t number, T&& sent) {
        if (auto* const waiting = static_cast<Awaited*>(here.pending_calls().find(number))) {
            waiting->value.emplace(std::move(sent));
            waiting->changed.wake_all();
        }
    }

    std::optional<T> value;
    Signal changed;
};

// `start` gets a function to call on another thread, and must post its result to this reactor.
// `work` must own all that it uses.
template <class Start, class Work, class T = std::invoke_result_t<Work>>
Task<T> off_reactor_through(World& here, Start start, Work work) {
    Awaited<T> answer(here);
    start(World::BlockingWork(
        [number = answer.number(), work = std::move(work)]() mutable -> Reactors::Work {
            return [number, value = work()](World& there) mutable {
                Awaited<T>::deliver(there, number, std::move(value));
            };
        }));
    while (!answer.value) {
        co_await answer.changed.wait();
    }
    co_return std::move(*answer.value);
}

template <class Work, class T = std::invoke_result_t<Work>>
Task<T> off_reactor(World& here, Work work) {
    co_return co_await off_reactor_through(
        here, [&here](World::BlockingWork blocking) { here.start_blocking(std::move(blocking)); },
        std::move(work));
}

}  // namespace distkv::world
