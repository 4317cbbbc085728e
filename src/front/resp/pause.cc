#include "resp/pause.h"

#include <algorithm>

#include "resp/command.h"
#include "world/deadline.h"

namespace distkv::resp {

namespace {

// These have no flag that says so, but may write.
constexpr ByteView kMayWrite[] = {"commit", "exec", "explain", "with"};
// An operator must be able to log in, see the pause, and end it.
constexpr ByteView kNeverPaused[] = {"auth",  "client|pause", "client|unpause",
                                     "hello", "info",         "shutdown"};

}  // namespace

void Pause::begin(time::Duration length, bool holds_reads) {
    until_ = world_.mono_now() + std::max(length, left());
    holds_reads_ = holds_reads_ || holds_reads;
}

void Pause::lift() {
    until_.reset();
    holds_reads_ = false;
    lifted_.wake_all();
}

time::Duration Pause::left() {
    const time::MonoTime now = world_.mono_now();
    if (until_ && *until_ <= now) {
        lift();
    }
    return until_.value_or(now) - now;
}

bool Pause::still_holds(const Command& command) {
    if (left() == time::Duration::zero()) {
        return false;
    }
    return holds_reads_ ? std::ranges::count(kNeverPaused, command.name) == 0
                        : (command.flags & flag::kWrite) != 0 ||
                              std::ranges::count(kMayWrite, command.name) > 0;
}

Task<Result<void>> Pause::await_lift() {
    if (until_) {
        co_await lifted_.wait();
    }
    co_return Result<void>();
}

Task<void> Pause::await_turn(const Command& command) {
    while (holds(command)) {
        static_cast<void>(co_await world::with_deadline(world_.scheduler(), *until_, await_lift()));
    }
}

}  // namespace distkv::resp
