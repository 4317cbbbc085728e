// Tells handlers that their descriptors are ready (epoll, edge-triggered: a handler is told once,
// and must read or write until the kernel has no more before it is told again).
//
// Edge-triggered, because pausing a reader or waiting for a socket to drain then costs no system
// call: docs/decisions/0003-epoll.md has the figures.
#pragma once

#include <sys/epoll.h>

#include "os/fd.h"
#include "time/instant.h"
#include "world/scheduler.h"

namespace distkv::os {

class PollHandler {
public:
    struct Ready {
        bool readable;  // Or the peer is gone: reading says which.
        bool writable;
        bool hung_up;  // No more bytes will come after those already here.
    };
    // May remove or destroy any handler, itself included.
    virtual void on_ready(Ready ready) = 0;

protected:
    ~PollHandler() = default;
};

class Poller {
public:
    static Result<Poller> make();

    // The handler must be removed before it or the descriptor goes.
    Result<void> add(int fd, PollHandler& handler);
    void remove(int fd, PollHandler& handler);

    // Waits for at most `timeout` (for ever when there is none), then tells the handlers.
    void wait(std::optional<Duration> timeout);

private:
    explicit Poller(Fd epoll) : epoll_(std::move(epoll)) {}

    int wait_nanos(std::span<epoll_event> events, std::optional<Duration> timeout);
    int wait_millis(std::span<epoll_event> events, std::optional<Duration> timeout) const;

    Fd epoll_;
    bool wait_precisely_ = true;
    std::span<epoll_event> undelivered_;
};

// Timers for connections. They are separate from the timers of tasks, so that the scheduler's
// census counts only what node code has started.

using Alarms = world::TimerQueue;

// Calls a function once, unless it is set again or destroyed before.
class Alarm : private world::Timer {
public:
    Alarm(Alarms& alarms, std::function<void()> action)
        : alarms_(alarms), action_(std::move(action)) {}

    void set(MonoTime due) {
        disarm();
        alarms_.arm(*this, due);
    }
    void clear() { disarm(); }

    // The action may destroy its alarm.
    static void fire_due(Alarms& alarms, MonoTime now) {
        while (world::Timer* due = alarms.take_due(now)) {
            const auto action = static_cast<Alarm*>(due)->action_;
            action();
        }
    }

private:
    Alarms& alarms_;
    std::function<void()> action_;
};

}  // namespace distkv::os
