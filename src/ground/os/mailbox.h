// Work for one reactor from other threads: its siblings, the file threads, a thread that stops the
// node. Posting wakes the reactor only if it sleeps; a busy one checks in every pass.
#pragma once

#include <atomic>
#include <mutex>
#include <type_traits>

#include "os/fd.h"
#include "os/poller.h"
#include "os/worker.h"
#include "world/off_reactor.h"
#include "world/reactors.h"
#include "world/world.h"  // Work takes a World&, and wants it complete.

namespace distkv::os {

class Mailbox final : public PollHandler {
public:
    using Work = world::Reactors::Work;

    static Result<std::unique_ptr<Mailbox>> make();
    explicit Mailbox(Fd event) : event_(std::move(event)) {}
    Mailbox(const Mailbox&) = delete;
    Mailbox& operator=(const Mailbox&) = delete;

    // Any thread. Returns false, and drops the work, if limits::kReactorInboxMax items wait.
    [[nodiscard]] bool try_post(Work work);

    // Any thread; for work that is bounded where it is made: answers, completions.
    void post(Work work);

    // Only the reactor may call the rest. Returns the work posted since the last call.
    std::vector<Work> take();

    // Returns false if there is work to take. Otherwise a later post is an edge on fd().
    [[nodiscard]] bool may_sleep();
    void awake();

    [[nodiscard]] int fd() const { return event_.get(); }
    // Each write is a new edge, so the counter need not be read. It takes 2^64 posts to fill.
    void on_ready(Ready /*ready*/) override {}

private:
    void append(Work work, std::unique_lock<std::mutex> held);

    Fd event_;
    std::mutex mutex_;
    std::vector<Work> waiting_;
    std::atomic<bool> has_work_ = false;  // Lets a busy reactor check for work without the lock.
    bool asleep_ = false;
};

// Runs a blocking call on a worker thread, and posts its result back to the reactor.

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
