// Runs the tasks of one reactor: those that are ready, in order, and those whose timer is due. The
// real and the simulated world share this code; only its caller and the source of `now` differ.
//
//     spawned ──► ready ──► running ──► waiting ──► ready ...     (a Waiter in some list)
//                    │          │           │
//                    └──────────┴───────────┴──► gone             finished, or its Scope ended
#pragma once

#include "base/rng.h"
#include "time/instant.h"
#include "world/task.h"
#include "world/timer_queue.h"
#include "world/waiter.h"

namespace distkv::world {

class Scope;

class Scheduler {
public:
    // With `disorder`, a woken task goes to either end of the queue at random. Unrelated tasks may
    // run in any order, and the simulator uses this to find code that relies on one.
    explicit Scheduler(base::Rng* disorder = nullptr) : disorder_(disorder) {}
    ~Scheduler();
    Scheduler(const Scheduler&) = delete;
    Scheduler& operator=(const Scheduler&) = delete;

    // Moves a waiter from its wait list to the ready queue.
    void wake(Waiter& waiter);

    void arm(Timer& timer, MonoTime due) { timers_.arm(timer, due); }
    [[nodiscard]] std::optional<MonoTime> next_due() const { return timers_.next_due(); }

    // Wakes every task whose timer is due.
    void fire_timers(MonoTime now);

    // Ends cancelled scopes, then resumes one ready task. Returns false if none was ready.
    bool run_one();
    // Resumes that waiter ahead of the ready tasks.
    void run_now(Waiter& waiter) {
        ready_.push_front(waiter);
        run_one();
    }
    [[nodiscard]] bool has_ready() const;

    // Counts of live tasks and timers. Both are zero once every scope has ended.
    struct Census {
        std::size_t tasks;
        std::size_t timers;

        bool operator==(const Census&) const = default;
    };
    [[nodiscard]] Census census() const { return {tasks_, timers_.size()}; }

    // The name of the task that is running, for log lines; empty between tasks.
    [[nodiscard]] std::string_view running() const;

private:
    friend class Root;
    friend class Scope;
    friend void continue_with(Root& root, std::coroutine_handle<> frame);

    void end_doomed_scopes();

    WaitList ready_;
    TimerQueue timers_;
    base::Rng* disorder_;
    Root* running_ = nullptr;
    std::coroutine_handle<> next_frame_;  // Of the running task.
    Root* finished_ = nullptr;
    Scope* doomed_ = nullptr;
    std::size_t tasks_ = 0;
};

}  // namespace distkv::world
