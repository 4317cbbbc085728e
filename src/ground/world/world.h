// One reactor's interface to everything outside. Node code takes a World& and nothing else: no
// clocks, sockets, files or threads of its own. There are two kinds of world: the machine's
// (src/ground/os) and the simulated planet's (src/lab/sim). Node code never asks which.
#pragma once

#include "base/log.h"
#include "base/rng.h"
#include "time/budget.h"
#include "time/instant.h"
#include "world/disk.h"
#include "world/marks.h"
#include "world/network.h"
#include "world/reactors.h"
#include "world/scheduler.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/stream.h"
#include "world/task.h"

namespace distkv::world {

// How much of a busy reactor long work may take. On an idle one it runs without rest.
enum class Share : std::uint8_t {
    kHalf,   // Someone waits for it, or it must keep up: large requests, repairs, trimming.
    kTenth,  // Moves, audits and searches.
};

class World {
public:
    struct Parts {
        NodeId node;
        std::uint64_t seed;
        base::Log log;
        bool disorder = false;  // See Scheduler.
        base::ReactorId reactor = {};
        std::size_t reactor_count = 1;
    };
    explicit World(Parts parts);
    virtual ~World() = default;
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    [[nodiscard]] virtual MonoTime mono_now() = 0;
    [[nodiscard]] virtual WallTime wall_now() = 0;
    // The earliest time at which the running work could have begun: the reactor reads the clock
    // before it looks for work. The call is free. Waiting times are counted from here.
    [[nodiscard]] virtual MonoTime pass_began() { return mono_now(); }
    // How long this reactor has slept so far, or done work that could wait. Simulated work takes no
    // time, so a simulated reactor is never busy.
    [[nodiscard]] virtual Duration spare_time() { return mono_now().time_since_epoch(); }
    [[nodiscard]] virtual Network& network() = 0;
    [[nodiscard]] virtual Streams& streams() = 0;
    [[nodiscard]] virtual Disk& disk() = 0;
    [[nodiscard]] virtual Reactors& reactors() = 0;

    // Calls the function on a thread that may block (the simulator does not really block), then
    // runs what it returned on this reactor. Use off_reactor().
    using BlockingWork = std::move_only_function<Reactors::Work()>;
    virtual void start_blocking(BlockingWork work) = 0;
    // The same for long computations that strangers can ask for. They never delay the store.
    virtual void start_computing(BlockingWork work) { start_blocking(std::move(work)); }

    // Returns a time budget that begins now.
    [[nodiscard]] time::Budget budget(Duration span) {
        return time::Budget::starting(mono_now(), span);
    }

    [[nodiscard]] NodeId node() const { return node_; }
    [[nodiscard]] base::ReactorId reactor() const { return reactor_; }
    [[nodiscard]] bool is_first_reactor() const { return reactor_ == kFirstReactor; }
    [[nodiscard]] std::size_t reactor_count() const { return reactor_count_; }
    [[nodiscard]] Address address() const { return {node_, reactor_}; }
    // Each reactor asks once for a name, and keeps the result.
    [[nodiscard]] Tally shared_tally(const std::string& name) {
        return reactor_count_ == 1 ? Tally() : reactors().tally(name);
    }
    [[nodiscard]] base::Rng& rng() { return rng_; }
    [[nodiscard]] const base::Log& log() const { return log_; }
    [[nodiscard]] Scheduler& scheduler() { return scheduler_; }
    [[nodiscard]] PendingCalls& pending_calls() { return pending_calls_; }

    struct Sleep {
        Scheduler& scheduler;
        MonoTime due;
        Timer timer;

        static bool await_ready() { return false; }
        template <class P>
        void await_suspend(std::coroutine_handle<P> waiting) {
            timer.capture(waiting);
            scheduler.arm(timer, due);
        }
        static void await_resume() {}
    };
    [[nodiscard]] Sleep sleep_until(MonoTime due) { return {scheduler_, due, {}}; }
    [[nodiscard]] Sleep sleep_for(Duration span) { return sleep_until(mono_now() + span); }

    // For periodic work. Waking a thread and sending a packet are most of what an idle node does.
    // Loops that wake at the next multiple of their period wake together, and share their packets.
    [[nodiscard]] MonoTime next_multiple(Duration period) {
        const MonoTime now = mono_now();
        return now + (period - now.time_since_epoch() % period);
    }
    [[nodiscard]] Sleep sleep_aligned(Duration period) {
        return sleep_until(next_multiple(period));
    }

    // Lets other ready tasks, and the outside, have a turn.
    [[nodiscard]] Sleep yield() { return sleep_until(mono_now()); }

    // Long work waits here before each step. A step lasts until the task waits again, and should
    // take about half a millisecond. All work of one share takes turns.
    struct Pace {
        World& world;
        Share share;
        Timer timer;

        static bool await_ready() { return false; }
        template <class P>
        void await_suspend(std::coroutine_handle<P> waiting) {
            timer.capture(waiting);
            world.queue_step(timer, share);
        }
        static void await_resume() {}
    };
    [[nodiscard]] Pace pace(Share share) { return {*this, share, {}}; }

    // True once the node is asked to stop gracefully. It then has a grace period to finish, after
    // which the remaining tasks are cancelled.
    [[nodiscard]] bool stopping() const { return stopping_; }
    [[nodiscard]] Signal& stop_signal() { return stop_signal_; }
    void ask_to_stop();

    void mark(Mark mark) { ++marks_[static_cast<std::size_t>(mark)]; }
    [[nodiscard]] const MarkCounts& marks() const { return marks_; }

private:
    // Simulated steps take no time, so some passes before each.
    virtual void queue_step(Timer& step, Share /*share*/) {
        scheduler_.arm(step, mono_now() + std::chrono::microseconds(100));
    }

    NodeId node_;
    base::ReactorId reactor_;
    std::size_t reactor_count_;
    base::Rng rng_;
    base::Rng disorder_;
    base::Log log_;
    Scheduler scheduler_;
    PendingCalls pending_calls_;
    Signal stop_signal_;
    bool stopping_ = false;
    MarkCounts marks_{};
};

}  // namespace distkv::world

// All modules write this without its namespace.
namespace distkv {
using world::World;
}  // namespace distkv
