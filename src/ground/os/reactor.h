// One thread's event loop, and the world that the tasks on it see. A pass: run what siblings have
// sent, fire timers, run tasks (a bounded number), send what they have queued, then wait for
// sockets, or for the next timer when nothing is left to do.
#pragma once

#include <atomic>

#include "os/disk.h"
#include "os/mailbox.h"
#include "os/peers/network.h"
#include "os/poller.h"
#include "os/streams.h"
#include "time/instant.h"
#include "world/world.h"

namespace distkv::os {

// Says how long work with a tenth of a reactor (World::pace) must rest after a step. Pure.
class Pacer {
public:
    // Notes time in which the reactor has slept, or has run a paced step.
    void note_spare(MonoTime from, MonoTime until) {
        spare_ += until - from;
        if (const Duration window = until - window_began_; window >= kWindow) {
            load_ = 100 * (window - std::min(spare_, window)) / window;
            window_began_ = until;
            spare_ = {};
        }
    }

    [[nodiscard]] Duration rest_after(Duration step) const {
        return std::min(kRestMax, 9 * step * std::min(load_, kBusyLoad) / kBusyLoad);
    }

private:
    static constexpr Duration kWindow = std::chrono::milliseconds(50);
    // A reactor under full load still sleeps a lot: it waits for its disk and its peers.
    static constexpr std::int64_t kBusyLoad = 25;
    // A step may seem long only because the process was stopped.
    static constexpr Duration kRestMax = std::chrono::milliseconds(100);

    MonoTime window_began_{};
    Duration spare_{};       // Since then.
    std::int64_t load_ = 0;  // Percent of the last window that other work took.
};

using Main = std::function<Task<void>(World&)>;

// What the reactors of a node have in common, apart from their threads.
struct Siblings {
    std::vector<std::unique_ptr<Mailbox>> mailboxes;
    std::atomic<std::size_t> mains_running = 0;
    std::mutex mutex;  // For `tallies`.
    world::Tallies tallies;

    // Call when a main function has ended. The last call wakes all reactors, so their loops end.
    void main_ended();
};

class Reactor final : public World, private world::Reactors {
public:
    struct Identity {
        Duration grace;  // The time from a request to stop until tasks are cancelled.
        std::function<Duration()> wall_ahead;  // See NodeOptions.
    };

    Reactor(Parts parts, Identity identity, Siblings& siblings, Poller poller);
    ~Reactor() override;

    // Once, before run().
    void attach(std::unique_ptr<Network> network, std::unique_ptr<Streams> streams,
                std::unique_ptr<Disk> disk);

    [[nodiscard]] Poller& poller() { return poller_; }
    [[nodiscard]] Alarms& alarms() { return alarms_; }
    [[nodiscard]] Mailbox& mailbox() { return *siblings_.mailboxes[reactor().value]; }
    [[nodiscard]] Network& os_network() { return *network_; }

    // Returns when the main functions of all reactors have ended. Siblings are served until then.
    void run(const Main& main);

    // Call on this reactor's thread. A second call skips the grace period.
    void begin_stop();

    MonoTime mono_now() override;
    WallTime wall_now() override;
    MonoTime pass_began() override { return now_; }
    Duration spare_time() override { return spare_; }
    world::Network& network() override { return *network_; }
    world::Streams& streams() override { return *streams_; }
    world::Disk& disk() override { return *disk_; }
    world::Reactors& reactors() override { return *this; }
    void start_blocking(BlockingWork work) override;
    void start_computing(BlockingWork work) override;

private:
    [[nodiscard]] world::Tally tally(const std::string& name) override;
    [[nodiscard]] bool post(base::ReactorId to, Work work) override;
    void answer(base::ReactorId to, Work work) override;

    void queue_step(world::Timer& step, world::Share share) override;

    void pass();
    void run_steps();
    Duration run_step(world::WaitList& steps);
    void run_tasks();
    void sleep_until_something_happens();

    Identity identity_;
    Siblings& siblings_;
    Poller poller_;
    Alarms alarms_;
    Alarm grace_;
    bool has_begun_stop_ = false;
    MonoTime now_;  // When this pass began.
    MonoTime polled_;
    Duration spare_{};
    world::WaitList half_steps_;
    world::WaitList tenth_steps_;
    MonoTime next_tenth_step_{};
    Pacer pacer_;
    world::Scope scope_;
    std::unique_ptr<Network> network_;
    std::unique_ptr<Streams> streams_;
    std::unique_ptr<Disk> disk_;
};

}  // namespace distkv::os
