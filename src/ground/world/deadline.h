// Runs a task until a deadline, and cancels it if it has not finished by then.
#pragma once

#include "world/scheduler.h"
#include "world/task.h"

namespace distkv::world {

// Resumes its parent when the work is done or the timer fires, whichever comes first.
template <class T>
struct DeadlineRace {
    Scheduler& scheduler;
    MonoTime due;
    Task<Result<T>> work;
    Timer timer;

    static bool await_ready() { return false; }
    template <class P>
    void await_suspend(std::coroutine_handle<P> parent) {
        timer.capture(parent);
        scheduler.arm(timer, due);
        work.start(parent);
    }
    Result<T> await_resume() {
        timer.disarm();
        if (!work.has_result()) {
            work.drop();
            return fail(Errc::kUnknown, "the deadline passed before an answer");
        }
        return work.take();
    }
};

// Returns the result of `work`, or kUnknown if the deadline comes first. The work is then cancelled
// midway, and the caller must find out whether it took effect. If both happen at the same moment,
// whichever the scheduler resumes first decides.
template <class T>
DeadlineRace<T> with_deadline(Scheduler& scheduler, MonoTime due, Task<Result<T>> work) {
    return {scheduler, due, std::move(work), {}};
}

}  // namespace distkv::world
