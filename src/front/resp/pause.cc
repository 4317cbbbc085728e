#include "resp/pause.h"

#include "resp/answer.h"
#include "world/deadline.h"

namespace distkv::resp {

namespace {

// Commands that CLIENT PAUSE WRITE holds although they lack the write flag. PFCOUNT is among them
// for compatibility: in Redis it writes.
constexpr ByteView kMayWrite[] = {"commit", "explain", "pfcount", "with"};

// A script may write unless it has declared `no-writes`, which its plan shows.
bool may_write(const Command& command, const Plan& plan) {
    return command.group == "scripting" && !plan.ops.empty()
               ? plan.writes()
               : (command.flags & flag::kWrite) != 0 ||
                     std::ranges::count(kMayWrite, command.name) > 0;
}

bool may_write(const Turn& turn) {
    if (turn.command.name == "exec" && turn.client.transaction) {
        return std::ranges::any_of(turn.client.transaction->queue, [](const Queued& each) {
            return may_write(*each.command, each.plan);
        });
    }
    Plan plan;
    if (turn.command.group == "scripting" && is_planned(turn.command) && !make_plan(turn, plan)) {
        plan.clear();
    }
    return may_write(turn.command, plan);
}

}  // namespace

void Pause::begin(Duration length, bool holds_reads) {
    until_ = world_.mono_now() + std::max(length, left());
    holds_reads_ = holds_reads_ || holds_reads;
}

void Pause::lift() {
    until_.reset();
    holds_reads_ = false;
    lifted_.wake_all();
}

Duration Pause::left() {
    const MonoTime now = world_.mono_now();
    if (until_ && *until_ <= now) {
        lift();
    }
    return until_.value_or(now) - now;
}

// CLIENT UNPAUSE is never held. Redis holds it too, but then only a restart can end a pause that
// was set too long by mistake.
bool Pause::holds(const Turn& turn) {
    return left() > Duration::zero() &&
           (holds_reads_ ? turn.command.name != "client|unpause" : may_write(turn));
}

Task<Result<void>> Pause::await_lift() {
    if (until_) {
        co_await lifted_.wait();
    }
    co_return Result<void>();
}

Task<void> Pause::await_end() {
    static_cast<void>(co_await world::with_deadline(world_.scheduler(), *until_, await_lift()));
}

}  // namespace distkv::resp
