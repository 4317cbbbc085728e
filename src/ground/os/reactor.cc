#include "os/reactor.h"

#include <ctime>

namespace distkv::os {
namespace {

// Tasks resumed in one pass. Then sockets and timers have a turn, however busy the tasks are.
constexpr int kTasksPerPass = 256;

// A busy reactor polls its sockets this often. A system call in every pass would cost more than the
// pass, and this delay is shorter than a wake-up.
constexpr Duration kPollEvery = 20us;

constexpr Duration kStepsOfPassMax = 4ms;

Duration read_clock(clockid_t clock) {
    timespec now{};
    CHECK(::clock_gettime(clock, &now) == 0);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

}  // namespace

void Siblings::main_ended() {
    if (mains_running.fetch_sub(1) == 1) {
        for (const auto& mailbox : mailboxes) {
            mailbox->post([](World&) {});
        }
    }
}

Reactor::Reactor(Parts parts, Identity identity, Siblings& siblings, Poller poller)
    : World(std::move(parts)),
      identity_(identity),
      siblings_(siblings),
      poller_(std::move(poller)),
      grace_(alarms_,
             [this] {
                 log().warn("stop_forced", {{"tasks", scheduler().census().tasks}});
                 scope_.cancel();
             }),
      scope_(scheduler()) {
    const auto added = poller_.add(mailbox().fd(), mailbox());
    CHECK(added.has_value(), "no room in epoll for the first descriptors");
}

Reactor::~Reactor() {
    poller_.remove(mailbox().fd(), mailbox());
}

void Reactor::attach(std::unique_ptr<Network> network, std::unique_ptr<Streams> streams,
                     std::unique_ptr<Disk> disk) {
    CHECK(!network_ && !streams_ && !disk_);
    network_ = std::move(network);
    streams_ = std::move(streams);
    disk_ = std::move(disk);
}

void Reactor::run(const Main& main) {
    now_ = mono_now();
    scope_.spawn("main", main(*this));
    bool running = true;
    while (siblings_.mains_running > 0) {
        pass();
        if (running && scope_.size() == 0) {
            running = false;
            siblings_.main_ended();  // If it is the last, the mailbox keeps us from sleeping.
        }
        sleep_until_something_happens();
    }
    network_->end_pass();  // Sends what the last task has queued.
}

void Reactor::pass() {
    for (Mailbox::Work& work : mailbox().take()) {
        work(*this);
    }
    Alarm::fire_due(alarms_, now_);
    scheduler().fire_timers(now_);
    network_->begin_pass(now_);
    run_tasks();
    streams_->end_pass();
    run_tasks();
    network_->end_pass();
    if (!half_steps_.empty() || !tenth_steps_.empty()) {
        run_steps();  // The replies of this pass have left.
        network_->end_pass();
    }
}

void Reactor::queue_step(world::Timer& step, world::Share share) {
    (share == world::Share::kHalf ? half_steps_ : tenth_steps_).push_back(step);
}

// Work with half of the reactor runs for as long as the pass has, and for one step at least.
void Reactor::run_steps() {
    if (!half_steps_.empty()) {
        Duration left = std::min(mono_now() - now_, kStepsOfPassMax);
        do {
            left -= run_step(half_steps_);
        } while (left > Duration::zero() && !half_steps_.empty());
    }
    if (!tenth_steps_.empty() && next_tenth_step_ <= now_) {
        const Duration took = run_step(tenth_steps_);
        next_tenth_step_ = mono_now() + pacer_.rest_after(took);
    }
}

Duration Reactor::run_step(world::WaitList& steps) {
    const MonoTime began = mono_now();
    scheduler().run_now(steps.front());
    const MonoTime ended = mono_now();
    pacer_.note_spare(began, ended);
    spare_ += ended - began;
    return ended - began;
}

void Reactor::run_tasks() {
    for (int ran = 0; ran < kTasksPerPass && scheduler().run_one(); ++ran) {
    }
}

void Reactor::sleep_until_something_happens() {
    now_ = mono_now();
    std::optional<MonoTime> due = scheduler().next_due();
    if (const auto alarm = alarms_.next_due(); alarm && (!due || *alarm < *due)) {
        due = alarm;
    }
    if (!tenth_steps_.empty()) {
        due = std::min(next_tenth_step_, due.value_or(next_tenth_step_));
    }
    if ((due && *due <= now_) || scheduler().has_ready() || !half_steps_.empty() ||
        network_->has_more() || streams_->has_more() || !mailbox().may_sleep()) {
        if (now_ - polled_ >= kPollEvery) {
            polled_ = now_;
            poller_.wait(Duration(0));
        }
        return;
    }
    poller_.wait(due ? std::optional(*due - now_) : std::nullopt);
    mailbox().awake();
    polled_ = mono_now();
    spare_ += polled_ - now_;
    pacer_.note_spare(std::exchange(now_, polled_), polled_);
}

void Reactor::begin_stop() {
    if (std::exchange(has_begun_stop_, true)) {
        scope_.cancel();
        return;
    }
    ask_to_stop();
    grace_.set(mono_now() + identity_.grace);
}

MonoTime Reactor::mono_now() {
    // Leases and permissions must also run out while the machine is suspended.
    return MonoTime(read_clock(CLOCK_BOOTTIME));
}

WallTime Reactor::wall_now() {
    const WallTime now(read_clock(CLOCK_REALTIME));
    return identity_.wall_ahead ? now + identity_.wall_ahead() : now;
}

world::Tally Reactor::tally(const std::string& name) {
    const std::scoped_lock lock(siblings_.mutex);
    return siblings_.tallies.find_or_add(name);
}

bool Reactor::post(base::ReactorId to, Work work) {
    CHECK(to.value < siblings_.mailboxes.size());
    return siblings_.mailboxes[to.value]->try_post(std::move(work));
}

void Reactor::answer(base::ReactorId to, Work work) {
    CHECK(to.value < siblings_.mailboxes.size());
    siblings_.mailboxes[to.value]->post(std::move(work));
}

void Reactor::start_blocking(BlockingWork work) {
    run_blocking(mailbox(), disk_->threads().other, std::move(work));
}

void Reactor::start_computing(BlockingWork work) {
    run_blocking(mailbox(), disk_->threads().computing, std::move(work));
}

}  // namespace distkv::os
