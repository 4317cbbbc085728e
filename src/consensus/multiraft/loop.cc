#include "multiraft/loop.h"

#include "multiraft/group.h"
#include "time/offset.h"
#include "world/deadline.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// Limits warnings: a leader with a wrong clock asks again and again, for all its groups.
constexpr Duration kWarnEvery = 10s;

}  // namespace

Loop::Loop(Context& host, Elections& elections, Sleep& sleep, Snapshots& snapshots,
           Retention& retention, Replicas& replicas)
    : host_(host),
      elections_(elections),
      sleep_(sleep),
      snapshots_(snapshots),
      retention_(retention),
      replicas_(replicas),
      work_(host.world.scheduler()),
      leads_more_(host.world.scheduler()) {}

Task<Result<void>> Loop::run() {
    while (!failed_ && !ended_) {
        take_completed();
        fire_timers();
        pass();
        if (ready_.empty() && completed_.empty()) {
            const MonoTime due = timers_.empty() ? MonoTime::max() : timers_.top().first;
            // The deadline is as good a reason to go on as work is.
            static_cast<void>(
                co_await world::with_deadline(host_.world.scheduler(), due, wait_for_work()));
        } else {
            co_await host_.world.yield();
        }
    }
    if (failed_) {
        co_return std::unexpected(*failed_);
    }
    co_return Result<void>();
}

void Loop::end() {
    ended_ = true;
    work_.wake_all();
}

void Loop::fail(Error why) {
    if (!failed_) {
        host_.world.log().error("host_failed", {{"error", why}});
        failed_ = std::move(why);
        work_.wake_all();
    }
}

Task<Result<void>> Loop::wait_for_work() {
    while (ready_.empty() && completed_.empty() && !failed_ && !ended_) {
        co_await work_.wait();
    }
    co_return Result<void>();
}

void Loop::add(Group& group, const raft::HardState& state) {
    group.loop.ceiling_written = state.ceiling;
    group.loop.repair_written = state.repair;
    make_ready(group);
}

void Loop::make_ready(Group& group) {
    if (!group.loop.is_ready) {
        group.loop.is_ready = true;
        ready_.push_back(group.id);
        work_.wake_all();
    }
}

void Loop::step(Group& group, raft::Input input) {
    sleep_.update_core(group);
    group.core.step(host_.world.mono_now(), std::move(input));
    after_step(group);
}

void Loop::request(Group& group, raft::Input input) {
    sleep_.keep_awake(group);
    step(group, std::move(input));
}

Result<raft::Position> Loop::propose(Group& group, raft::Body body) {
    sleep_.keep_awake(group);
    sleep_.update_core(group);
    std::vector<raft::Body> bodies;
    bodies.push_back(std::move(body));
    Result<raft::Position> at = group.core.propose(group.sleep.last_used_at, std::move(bodies));
    after_step(group);
    return at;
}

void Loop::after_step(Group& group) {
    sleep_.after_step(group);
    elections_.after_step(group);
    make_ready(group);
}

void Loop::set_timer(Group& group) {
    MonoTime due = group.core.next_tick();
    if (!group.loop.to_apply.empty() && !group.loading) {
        due = std::min(due, group.loop.apply_again);
    }
    if (due < group.loop.timer_at) {
        group.loop.timer_at = due;
        timers_.emplace(due, group.id);
    }
}

void Loop::fire_timers() {
    const MonoTime now = host_.world.mono_now();
    while (!timers_.empty() && timers_.top().first <= now) {
        const auto [due, id] = timers_.top();
        timers_.pop();
        Group* group = host_.find(id);
        if (group == nullptr || group->loop.timer_at != due) {
            continue;  // The timer was rescheduled since.
        }
        group->loop.timer_at = MonoTime::max();
        group->core.set_guard(now, host_.services.guard(id));
        if (group->core.next_tick() <= now) {
            step(*group, raft::Tick{});
            sleep_.after_tick(*group);
        } else if (!group->loop.to_apply.empty() && group->loop.apply_again <= now) {
            make_ready(*group);
        } else {
            set_timer(*group);
        }
    }
}

void Loop::take(Address from, GroupMessage& item) {
    Group* const group = host_.find(item.group);
    // A candidate gives way to a rival with a lower id. A rival that hears nothing campaigns for
    // ever, and would keep a healthy majority from electing anybody.
    if (group != nullptr && item.message.kind == raft::MessageKind::kPreVote &&
        group->core.role() == raft::Role::kPreCandidate) {
        if (const Neighbour* const rival = sleep_.find(from); rival != nullptr && rival->silent) {
            return;
        }
    }
    if (group != nullptr && trim_to_room(*group, item.message)) {
        if (item.message.term != group->core.term() || group->core.leader() == raft::kNobody) {
            group->core.set_guard(host_.world.mono_now(), host_.services.guard(group->id));
        }
        refuse_future(from, *group, item.message);
        step(*group, std::move(item.message));
    }
}

// On a full disk, drops new proposals, except those up to an essential, no-op or membership entry,
// which must be written. The core must not see them: it would have to persist them before its next
// vote. Returns false if nothing is left of the message. The leader will resend it.
bool Loop::trim_to_room(const Group& group, raft::Message& message) const {
    std::vector<raft::Entry>& entries = message.entries;
    if (host_.has_room || entries.empty()) {
        return true;
    }
    while (!entries.empty() && entries.back().kind == raft::EntryKind::kNormal &&
           !group.core.log().holds(entries.back().position()) &&
           !host_.services.is_essential(group.id, entries.back().body.view())) {
        entries.pop_back();
    }
    return !entries.empty();
}

// A promised ceiling binds all later leaders, so a new one must be near the present time, or not
// far above the group's last one. Otherwise it is removed; the rest of the message still counts.
void Loop::refuse_future(Address from, const Group& group, raft::Message& message) {
    const Hlc before = group.loop.ceiling_written.value_or(Hlc{});
    if (message.kind != raft::MessageKind::kHeartbeat || message.ceiling <= before ||
        message.ceiling <= before.ahead_by(time::SkewLimits{}.refusal) ||
        message.ceiling <= host_.services.ceiling_max(from)) {
        return;
    }
    if (host_.world.mono_now() >= warn_again_) {
        warn_again_ = host_.world.mono_now() + kWarnEvery;
        host_.world.log().warn("ceiling_refused", {{"node", from.node},
                                                   {"group", group.id},
                                                   {"ceiling", time::to_string(message.ceiling)}});
    }
    message.ceiling = {};
}

}  // namespace distkv::multiraft
