#include "multiraft/loop.h"

#include "multiraft/group.h"
#include "multiraft/notes.h"
#include "time/offset.h"
#include "world/deadline.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// Limits warnings: a leader with a wrong clock asks again and again, for all its groups.
constexpr Duration kWarnEvery = 10s;

constexpr Duration kReportAfter = 1s;  // Elections with one cause fall within this time.
constexpr std::size_t kLinesMax = 4;

// Bounds a pass, so that frames and callers get a turn in between.
constexpr std::size_t kGroupsPerPass = 256;

// A batch of this size is submitted at once, so that the disk starts while the pass goes on.
constexpr std::size_t kBatchBytes = std::size_t{1} << 20;

// The pause before a machine that had no room is asked again.
constexpr Duration kApplyAgainAfter = 10ms;

// A group that has adopted the largest term of the format could never elect a leader again. So the
// largest term that is taken lies halfway there, far above those that count milliseconds (decision
// 63), and grows by one each microsecond, which is faster than elections raise a term. A fixed
// bound would only move the problem. A bound on the leap would shut out new and lagging replicas
// once the others had taken the largest leap.
bool is_plausible_term(std::uint64_t term, World& world) {
    constexpr std::uint64_t kHalfway = std::uint64_t{1} << 61;
    return term <= kHalfway ||
           std::cmp_less_equal(term - kHalfway, world.wall_now().time_since_epoch() / 1us);
}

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
            // The loop goes on both when work arrives and when the deadline passes.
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
    if (!is_plausible_term(item.message.term, host_.world)) {
        host_.world.mark(world::Mark::kFrameMalformed);
        return;
    }
    Group* const group = host_.find(item.group);
    // A candidate gives way to a rival with a lower id. A rival that hears nothing campaigns for
    // ever, and would keep a healthy majority from electing a leader.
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

// ---- Elections

void Elections::after_step(Group& group) {
    const bool leads = group.is_leader();
    if (group.elections.led_term != 0 &&
        (!leads || group.elections.led_term != group.core.term())) {
        group.elections.led_term = 0;
        ++host_.counts.leaderships_lost;
        // A damaged leader hands over so that another can send the snapshot. If it leads again, it
        // stays until the next one is needed. Otherwise no leader would last for an audit.
        group.damaged = false;
    }
    if (leads && group.elections.led_term == 0) {
        const MonoTime now = host_.world.mono_now();
        const Duration took = now - group.elections.leaderless_since.value_or(now);
        group.elections.led_term = group.core.term();
        ++host_.counts.elections_won;
        host_.counts.elections_took += took;
        unreported_.push_back(
            {.at = now, .group = group.id, .term = group.elections.led_term, .took = took});
    }
    if (group.core.leader() != raft::kNobody) {
        group.elections.leaderless_since.reset();
    } else if (!group.elections.leaderless_since) {
        group.elections.leaderless_since = host_.world.mono_now();
    }
}

void Elections::report() {
    if (unreported_.empty() || host_.world.mono_now() - unreported_.front().at < kReportAfter) {
        return;
    }
    if (unreported_.size() <= kLinesMax) {
        for (const Won& one : unreported_) {
            host_.world.log().info("leader_elected", {{"group", one.group},
                                                      {"node", host_.world.node()},
                                                      {"term", one.term},
                                                      {"took_ms", one.took / 1ms}});
        }
    } else {
        const auto longest = std::ranges::max_element(unreported_, {}, &Won::took);
        host_.world.log().info("leaders_elected", {{"groups", unreported_.size()},
                                                   {"node", host_.world.node()},
                                                   {"took_ms_max", longest->took / 1ms}});
    }
    unreported_.clear();
}

// ---- Passes
//
// Carries out the effects of cores: a bounded number of groups per pass, one log append for all.

void Loop::Batch::add(wal::Record record) {
    bytes += record.body.size();
    records.push_back(std::move(record));
}

void Loop::pass() {
    Batch batch;
    for (std::size_t n = 0; n < kGroupsPerPass && !ready_.empty(); ++n) {
        Group* group = host_.find(ready_.front());
        ready_.pop_front();
        if (group == nullptr || !group->loop.is_ready) {
            continue;  // The group was destroyed, and perhaps created again.
        }
        group->loop.is_ready = false;
        if (group->reopening) {
            continue;
        }
        drain(*group, batch);
        if (batch.bytes >= kBatchBytes) {
            submit(batch);
        }
    }
    submit(batch);
    host_.outboxes.flush();
}

void Loop::drain(Group& group, Batch& batch) {
    do {
        while (group.core.has_effects()) {
            obey(group, group.core.take_effects(), batch);
        }
        apply(group);
    } while (group.core.has_effects());
    group.calls.after_pass();
    sleep_.after_pass(group);
    const bool led = std::exchange(group.leads, group.is_leader());
    if (group.leads && !led) {
        leads_more_.wake_all();
    }
    set_timer(group);
}

void Loop::obey(Group& group, raft::Effects effects, Batch& batch) {
    for (const raft::Persist& wanted : effects.persist) {
        persist(group, wanted, batch);
    }
    for (const raft::Message& message : effects.send) {
        host_.outboxes.add(group.id, message);
    }
    std::ranges::move(effects.apply, std::back_inserter(group.loop.to_apply));
    for (const raft::Fetch& what : effects.fetch) {
        group.tasks.spawn("fetch", fetch(group, what));
    }
    for (const raft::Proposed& proposed : effects.proposed) {
        group.calls.take(proposed);
    }
    for (const raft::ReadReady& read : effects.reads) {
        group.calls.take(read);
    }
    for (const raft::ReplicaId to : effects.snapshots) {
        group.tasks.spawn("send_snapshot", snapshots_.send(group, to));
    }
}

void Loop::persist(Group& group, const raft::Persist& persist, Batch& batch) {
    if (persist.hard_state) {
        const raft::HardState& state = *persist.hard_state;
        batch.add(wal::hard_state(
            group.id, {.term = state.term, .vote = state.vote.value, .commit = state.commit}));
        if (state.ceiling != group.loop.ceiling_written ||
            state.repair != group.loop.repair_written) {
            batch.add(note(group.id, Note::kPromises,
                           encode_promises({.ceiling = state.ceiling, .repair = state.repair})));
            group.loop.ceiling_written = state.ceiling;
            group.loop.repair_written = state.repair;
        }
    }
    if (persist.snapshot) {
        for (wal::Record& record : snapshots_.prepare_install(group, *persist.snapshot)) {
            batch.add(std::move(record));
        }
    }
    for (const raft::Entry& entry : persist.entries) {
        batch.add(wal::entry(group.id, entry.index, entry.term, encode_for_log(entry)));
        sleep_.keep_awake(group);
        Retention::after_append(group, raft::cost_of(entry));
    }
    const raft::Position last =
        persist.entries.empty() ? raft::Position{} : persist.entries.back().position();
    ++group.loop.writes_in_flight;
    batch.writes.push_back({.group = group.id,
                            .life = group.life,
                            .sequence = persist.sequence,
                            .last = last,
                            .installs = persist.snapshot.has_value()});
    if (MUTANT(multiraft_counts_on_the_disk)) {
        group.core.step(host_.world.mono_now(), raft::Persisted{persist.sequence, last});
    }
    if (batch.bytes >= kBatchBytes) {
        submit(batch);
    }
}

// The cores hear of the write only when it is durable, or has failed.
void Loop::submit(Batch& batch) {
    if (batch.records.empty()) {
        return;
    }
    host_.log->submit(std::move(batch.records), [this, writes = std::move(batch.writes)](
                                                    const Result<void>& outcome) mutable {
        completed_.push_back({std::move(writes), outcome});
        work_.wake_all();
    });
    batch = {};
}

void Loop::write(std::vector<wal::Record> records) {
    Batch batch{.records = std::move(records)};
    submit(batch);
}

// Must run before anything else is written. A core must hear of a refusal before it asks for more,
// or the log would get entries after a gap.
void Loop::take_completed() {
    while (!completed_.empty()) {
        const Completed completed = std::move(completed_.front());
        completed_.pop_front();
        for (const Write& write : completed.writes) {
            Group* group = host_.find(write.group, write.life);
            if (group == nullptr) {
                continue;
            }
            CHECK(group->loop.writes_in_flight > 0);
            --group->loop.writes_in_flight;
            if (!completed.outcome) {
                // The log does not hold the values that were last handed to it.
                group->loop.ceiling_written.reset();
                group->loop.repair_written.reset();
                host_.world.mark(world::Mark::kPersistRefused);
                step(*group, raft::PersistRefused{write.sequence});
                continue;
            }
            replicas_.after_write(*group);
            if (write.installs) {
                group->loop.to_apply.clear();
                snapshots_.install(*group);
            }
            step(*group, raft::Persisted{write.sequence, write.last});
        }
    }
}

void Loop::apply(Group& group) {
    std::vector<raft::Entry>& waiting = group.loop.to_apply;
    if (waiting.empty() || group.loading) {
        return;
    }
    const MonoTime began = host_.world.mono_now();
    if (began < group.loop.apply_again) {
        return;
    }
    const auto last = std::find_if(waiting.begin(), waiting.end() - 1, [&](const raft::Entry& one) {
        return group.machine->ends_batch(one);
    });
    const std::span<const raft::Entry> entries(waiting.begin(), last + 1);
    Mark after = {.at = entries.back().position(), .membership = {}};
    std::size_t bytes = 0;
    bool same_members = true;
    for (const raft::Entry& entry : entries) {
        bytes += std::max(raft::cost_of(entry), kEntryBytesMin);
        if (entry.kind == raft::EntryKind::kMembership) {
            auto membership = raft::Membership::decode(entry.body.view());
            CHECK(membership.has_value());
            after.membership = *std::move(membership);
            same_members = false;
        }
    }
    if (same_members) {
        after.membership = group.applied.membership;
    }
    const Result<void> outcome = group.machine->apply(entries, after);
    if (!outcome) {
        if (outcome.error().code != Errc::kRetry) {
            fail(outcome.error());
        }
        group.loop.apply_again = host_.world.mono_now() + kApplyAgainAfter;
        return;
    }
    CHECK(entries.front().index == group.applied.at.index + 1);
    group.applied = std::move(after);
    group.apply_began = began;
    host_.counts.entries_applied += entries.size();
    group.calls.after_apply(entries);
    waiting.erase(waiting.begin(), last + 1);
    group.core.step(began, raft::Applied{group.applied.at.index});
    retention_.after_apply(group, bytes);
    if (!waiting.empty()) {
        make_ready(group);
    }
}

// Reads entries that are no longer in the core's memory.
Task<void> Loop::fetch(Group& group, raft::Fetch what) {
    raft::Fetched fetched{.what = what,
                          .entries = co_await read_entries(*host_.log, group.id, what)};
    const wal::GroupLog* log = host_.log->find(group.id);
    if (!fetched.entries && fetched.entries.error().code == Errc::kCorrupt && log != nullptr &&
        !log->holes().empty() && !group.reopening) {
        replicas_.restart(group);
        co_return;
    }
    step(group, std::move(fetched));
}

Task<Result<std::vector<raft::Entry>>> read_entries(wal::Log& log, GroupId id, raft::Fetch what) {
    const auto records =
        CO_TRY(co_await log.read(id, {.first = what.first, .last = what.last}, what.bytes_max));
    std::vector<raft::Entry> entries;
    for (const wal::Record& record : records) {
        entries.push_back(CO_TRY(raft::decode_from_log({record.index, record.term}, record.body)));
    }
    co_return entries;
}

}  // namespace distkv::multiraft
