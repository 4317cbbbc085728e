#include "world/scheduler.h"

#include "world/scope.h"

namespace distkv::world {

void Timer::disarm() {
    if (queue_ != nullptr) {
        queue_->disarm(*this);
    }
    unlink();
}

TimerQueue::~TimerQueue() {
    for (const Entry& entry : heap_) {
        if (entry.timer != nullptr) {
            entry.timer->queue_ = nullptr;
        }
    }
}

void TimerQueue::arm(Timer& timer, MonoTime due) {
    CHECK(timer.queue_ == nullptr);
    timer.queue_ = this;
    heap_.push_back({});
    put(heap_.size() - 1, {due, sequence_++, &timer});
    sift_up(heap_.size() - 1);
}

void TimerQueue::disarm(Timer& timer) {
    CHECK(timer.queue_ == this);
    CHECK(timer.place_ < heap_.size() && heap_[timer.place_].timer == &timer);
    timer.queue_ = nullptr;
    if (MUTANT(cancel_leaks_timer)) {
        heap_[timer.place_].timer = nullptr;
        return;
    }
    remove(timer.place_);
}

std::optional<MonoTime> TimerQueue::next_due() const {
    if (heap_.empty()) {
        return std::nullopt;
    }
    return heap_.front().due;
}

Timer* TimerQueue::take_due(MonoTime now) {
    while (!heap_.empty() && heap_.front().due <= now) {
        Timer* timer = heap_.front().timer;
        remove(0);
        if (timer != nullptr) {
            timer->queue_ = nullptr;
            return timer;
        }
    }
    return nullptr;
}

void TimerQueue::put(std::size_t place, Entry entry) {
    heap_[place] = entry;
    if (entry.timer != nullptr) {
        entry.timer->place_ = place;
    }
}

void TimerQueue::sift_up(std::size_t place) {
    const Entry moving = heap_[place];
    while (place > 0) {
        const std::size_t parent = (place - 1) / 2;
        if (!moving.before(heap_[parent])) {
            break;
        }
        put(place, heap_[parent]);
        place = parent;
    }
    put(place, moving);
}

void TimerQueue::sift_down(std::size_t place) {
    const Entry moving = heap_[place];
    for (;;) {
        std::size_t child = 2 * place + 1;
        if (child >= heap_.size()) {
            break;
        }
        if (child + 1 < heap_.size() && heap_[child + 1].before(heap_[child])) {
            ++child;
        }
        if (!heap_[child].before(moving)) {
            break;
        }
        put(place, heap_[child]);
        place = child;
    }
    put(place, moving);
}

void TimerQueue::remove(std::size_t place) {
    const Entry last = heap_.back();
    heap_.pop_back();
    if (place == heap_.size()) {
        return;
    }
    put(place, last);
    sift_up(place);
    sift_down(last.timer == nullptr ? place : last.timer->place_);
}

void continue_with(Root& root, std::coroutine_handle<> frame) {
    Scheduler& scheduler = root.scope_.scheduler_;
    scheduler.next_frame_ = frame;
    if (!frame) {
        CHECK(scheduler.finished_ == nullptr && scheduler.running_ == &root);
        scheduler.finished_ = &root;  // Its frame is still on the stack; run_one() frees it.
    }
}

Scheduler::~Scheduler() {
    CHECK(tasks_ == 0, "a task outlived its scheduler");
}

void Scheduler::wake(Waiter& waiter) {
    waiter.ready_ = true;
    if (disorder_ != nullptr && (disorder_->next() & 1U) != 0) {
        ready_.push_front(waiter);
    } else {
        ready_.push_back(waiter);
    }
}

void Scheduler::fire_timers(MonoTime now) {
    while (Timer* timer = timers_.take_due(now)) {
        wake(*timer);
    }
}

bool Scheduler::has_ready() const {
    return doomed_ != nullptr || !ready_.empty();
}

bool Scheduler::run_one() {
    CHECK(running_ == nullptr, "a task must not run the scheduler");
    end_doomed_scopes();
    if (ready_.empty()) {
        return false;
    }
    Waiter& next = ready_.front();
    next.unlink();
    next.ready_ = false;
    running_ = next.root_;
    for (auto frame = next.handle_; frame; frame = std::exchange(next_frame_, {})) {
        frame.resume();
    }
    running_ = nullptr;
    if (finished_ != nullptr) {
        Root& root = *finished_;
        finished_ = nullptr;
        root.scope_.destroy(root);
    }
    end_doomed_scopes();
    return true;
}

void Scheduler::end_doomed_scopes() {
    while (doomed_ != nullptr) {
        Scope& scope = *doomed_;
        doomed_ = scope.next_doomed_;
        scope.doomed_ = false;
        scope.destroy_all();
    }
}

std::string_view Scheduler::running() const {
    return running_ == nullptr ? std::string_view() : running_->name_;
}

}  // namespace distkv::world
