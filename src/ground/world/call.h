// Runs a function on another reactor of the same node and waits for what it returns.
#pragma once

#include "world/off_reactor.h"
#include "world/reactors.h"
#include "world/signal.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::world {

// Where the answer to a call goes. Send exactly one.
template <class T>
struct ReplyTo {
    void send(World& here, Result<T> value) const {
        here.reactors().answer(reactor,
                               [to = number, value = std::move(value)](World& there) mutable {
                                   Awaited<Result<T>>::deliver(there, to, std::move(value));
                               });
    }
    static Task<void> await(ReplyTo asker, World& here, Task<Result<T>> work) {
        asker.send(here, co_await std::move(work));
    }

    base::ReactorId reactor;
    std::uint64_t number = 0;
};

// `work(World& there, ReplyTo<T>)` runs on that reactor and must not wait. Fails with kRetry if its
// inbox was full; nothing has happened then. Cancelling the caller does not stop the work.
template <class T, class Work>
Task<Result<T>> call_with_reply(World& here, base::ReactorId to, Work work) {
    Awaited<Result<T>> answer(here);
    auto sent = [asker = ReplyTo<T>{here.reactor(), answer.number()},
                 work = std::move(work)](World& there) mutable { work(there, asker); };
    if (!here.reactors().post(to, std::move(sent))) {
        co_return fail(Errc::kRetry, "reactor " + to_string(to) + " has no room for more messages");
    }
    while (!answer.value) {
        co_await answer.changed.wait();
    }
    co_return std::move(*answer.value);
}

// The same for `work(World& there)` that returns its answer.
template <class Work, class T = std::invoke_result_t<Work, World&>>
Task<Result<T>> call(World& here, base::ReactorId to, Work work) {
    return call_with_reply<T>(here, to,
                              [work = std::move(work)](World& there, ReplyTo<T> asker) mutable {
                                  asker.send(there, work(there));
                              });
}

}  // namespace distkv::world
