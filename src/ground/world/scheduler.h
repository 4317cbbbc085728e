// Runs the tasks of one reactor: those that are ready, in order, and those whose timer is due. The
// real and the simulated world share this code; only its caller and the source of `now` differ.
//
//     spawned ──► ready ──► running ──► waiting ──► ready ...     (a Waiter in some list)
//                    │          │           │
//                    └──────────┴───────────┴──► gone             finished, or its Scope ended
#pragma once

#include <coroutine>

#include "base/rng.h"
#include "time/instant.h"
#include "world/task.h"

namespace distkv::world {

// A suspended coroutine, waiting to be resumed. A Waiter lives inside the frame that it will
// resume (as part of an awaiter), so destroying the frame unlinks it from whatever it waits in:
// that is the whole mechanism of cancellation, and why nothing is left behind.

class Root;
class Scheduler;

class Waiter {
public:
    Waiter() = default;
    ~Waiter() { unlink(); }
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    // Remembers which coroutine to resume. Call it from await_suspend.
    template <class Promise>
    void capture(std::coroutine_handle<Promise> waiting) {
        handle_ = waiting;
        root_ = waiting.promise().root;
    }

    void unlink() {
        if (next_ != nullptr) {
            next_->prev_ = prev_;
            prev_->next_ = next_;
            next_ = prev_ = nullptr;
        }
    }

    [[nodiscard]] bool linked() const { return next_ != nullptr; }

    // Woken, but not yet resumed.
    [[nodiscard]] bool ready() const { return ready_ && linked(); }

private:
    friend class WaitList;
    friend class Root;
    friend class Scheduler;

    std::coroutine_handle<> handle_;
    Root* root_ = nullptr;
    Waiter* next_ = nullptr;
    Waiter* prev_ = nullptr;
    bool ready_ = false;
};

// A queue of waiters. It should outlive them: its destructor unlinks those still in it, and they
// then wait for ever, or until their own scope ends.
class WaitList {
public:
    WaitList() { head_.next_ = head_.prev_ = &head_; }
    ~WaitList() {
        while (!empty()) {
            front().unlink();
        }
        head_.next_ = head_.prev_ = nullptr;  // So that the head's destructor unlinks nothing.
    }
    WaitList(const WaitList&) = delete;
    WaitList& operator=(const WaitList&) = delete;

    [[nodiscard]] bool empty() const { return head_.next_ == &head_; }
    [[nodiscard]] Waiter& front() { return *head_.next_; }
    void push_back(Waiter& waiter) { insert_before(head_, waiter); }
    void push_front(Waiter& waiter) { insert_before(*head_.next_, waiter); }

private:
    static void insert_before(Waiter& place, Waiter& waiter) {
        waiter.unlink();
        waiter.prev_ = place.prev_;
        waiter.next_ = &place;
        place.prev_->next_ = &waiter;
        place.prev_ = &waiter;
    }

    Waiter head_;
};

// Timers in order of their due time, those due together in the order they were set. A binary heap
// in which every timer knows its place, so that cancelling one is O(log n) and leaves nothing.

class TimerQueue;

// A Waiter with a due time. Disarms itself when it is destroyed.
class Timer : public Waiter {
public:
    Timer() = default;
    ~Timer() { disarm(); }

    void disarm();
    [[nodiscard]] bool armed() const { return queue_ != nullptr; }

private:
    friend class TimerQueue;

    TimerQueue* queue_ = nullptr;
    std::size_t place_ = 0;
};

class TimerQueue {
public:
    TimerQueue() = default;
    ~TimerQueue();
    TimerQueue(const TimerQueue&) = delete;
    TimerQueue& operator=(const TimerQueue&) = delete;

    void arm(Timer& timer, MonoTime due);
    void disarm(Timer& timer);

    [[nodiscard]] std::optional<MonoTime> next_due() const;
    [[nodiscard]] std::size_t size() const { return heap_.size(); }

    // Removes and returns the first timer that is due at `now`, or null if there is none.
    Timer* take_due(MonoTime now);

private:
    struct Entry {
        MonoTime due;
        std::uint64_t sequence;
        Timer* timer;

        [[nodiscard]] bool before(const Entry& other) const {
            return due != other.due ? due < other.due : sequence < other.sequence;
        }
    };

    void put(std::size_t place, Entry entry);
    void sift_up(std::size_t place);
    void sift_down(std::size_t place);
    void remove(std::size_t place);

    std::vector<Entry> heap_;
    std::uint64_t sequence_ = 0;
};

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
