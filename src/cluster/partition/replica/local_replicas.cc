#include "partition/replica/local_replicas.h"

#include "partition/replica/evaluation.h"
#include "world/deadline.h"

namespace distkv::partition {

namespace {

// Long enough to reach the handover or the seal. If neither comes, ceilings are as before.
constexpr Duration kWindsDownFor = std::chrono::seconds(3);
// A lock that lapses, or is lost with its leader, wakes no request. So each request looks again.
constexpr Duration kLookAtLockEvery = std::chrono::milliseconds(100);
constexpr Duration kComparesWithPeersFor = std::chrono::seconds(3);

}  // namespace

LocalReplicas::LocalReplicas(World& world, multiraft::Host& host, Store& store,
                             clock::DurableClock& clock, PartitionOptions options)
    : world_(world), host_(host), store_(store), clock_(clock), options_(std::move(options)) {}

Result<LocalReplica> LocalReplicas::here(GroupId id) const {
    const multiraft::GroupView* group = host_.find(id);
    const StoreMachine* machine = store_.find(id);
    if (group == nullptr || machine == nullptr) {
        return fail(Errc::kRedirect, "group " + to_string(id) + " has no replica here");
    }
    if (group->loading || group->reopening) {
        return fail(Errc::kRetry, "the replica is loading a snapshot");
    }
    if (group->core.has_diverged()) {
        return fail(Errc::kRedirect, "the replica has writes that its group has lost");
    }
    return LocalReplica{*group, *machine};
}

// A write must build on all earlier ones, and a retry must find the first answer. So a new leader
// does nothing until it has applied an entry of its own term, and with it all earlier entries.
Result<Leading*> LocalReplicas::lead(GroupId id, const LocalReplica& here) {
    const raft::Core& core = here.group.core;
    if (core.role() != raft::Role::kLeader) {
        leading_.erase(id);
        return fail(Errc::kRedirect, core.leader() == raft::kNobody
                                         ? fmt::format("group {} has no known leader", id)
                                         : fmt::format("replica {} is the leader", core.leader()));
    }
    if (here.group.applied.at.term != core.term() && !MUTANT(partition_leads_too_early)) {
        return fail(Errc::kRetry, "the new leader is still applying its log");
    }
    if (clock_.asks()) {
        return fail(Errc::kRetry, "this node has not checked its clock against its peers yet");
    }
    // Raft may elect a node whose stamps are far ahead. A single write of it would move the stamps
    // of the whole group ahead, so it waits until it has handed the lead to another node.
    if (clock_.is_ahead() && options_.has_other_leader(id)) {
        return fail(Errc::kRetry, "the timestamps of this node are ahead, so another will lead");
    }
    Leading& leading = leading_[id];
    if (leading.tenure != Tenure{here.group.life, core.term(), here.machine.now().state.epoch}) {
        // An only voter elects itself, also on an old disk from before its group moved or grew. No
        // other replica need ever call it, so only the directory can tell. A home with branches
        // asks the directory for each answer anyway, and an active branch must serve without it.
        const GroupState& state = here.machine.now().state;
        if (core.decides_alone() && state.is_decided() && state.is_home() && !state.has_branches &&
            !state.rules().serves_cut_off && !options_.confirms_only_voter(here.group)) {
            leading_.erase(id);
            return fail(Errc::kRetry,
                        "the metadata group has not confirmed yet that this node still has "
                        "the only replica of the partition");
        }
        begin_tenure(leading, here);
    }
    const std::uint64_t applied = here.machine.now().mark.at.index;
    leading.writes.note_applied(applied);
    leading.proposals.note_applied(applied);
    leading.locks.note_applied(applied);
    if (here.machine.now().state.rules().has_peers) {
        leading.active.news.count(here.machine.now().seen);
        if (leading.active.writer != here.machine.now().state.origin) {
            compare_with_peers(id, leading.active, here.machine.now());
        }
    }
    return &leading;
}

// Chooses the origin of this leader's writes (active/peering.h). The branch's own is safe once all
// peers have been heard, or if another leader has used it since this node started.
void LocalReplicas::compare_with_peers(GroupId id, ActiveLead& lead, const Record& record) {
    const model::Origin& own = record.state.origin;
    const WallTime started = clock_.stamping_wall() - (world_.mono_now() - started_at_);
    if (lead.news.has_heard_all(record.state) ||
        record.seen.of(own) >
            std::max(Hlc::at(started), clock_.floor()).ahead_by(kComparesWithPeersFor)) {
        compared_.insert(id);
    }
    const model::Origin stand_in{own.region,
                                 kFirstStandIn + (clock_.incarnation() % kFirstStandIn)};
    lead.writer = compared_.contains(id) && !lead.proposed.is_outdated ? own : stand_in;
}

void LocalReplicas::begin_tenure(Leading& leading, const LocalReplica& here) {
    const raft::Core& core = here.group.core;
    const Record& record = here.machine.now();
    const MonoTime now = world_.mono_now();
    CHECK(core.role() == raft::Role::kLeader);
    CHECK(here.group.applied.at.term == core.term() || MUTANT(partition_leads_too_early),
          "a tenure builds on all that earlier leaders proposed");
    CHECK(record.mark.at == here.group.applied.at, "the record has all that Raft has applied");
    store_.pool().drop_pending(here.group.id);
    const Leading before =
        std::exchange(leading, Leading{.tenure = {here.group.life, core.term(), record.state.epoch},
                                       .writes = WritesInFlight(record.seen),
                                       .following = Following(now),
                                       .backlog = consistency::Backlog(now)});
    if (before.tenure.life == here.group.life && before.tenure.term == core.term()) {
        // The same leader in a new epoch: its promises still hold. A later state of the group may
        // be in the log already, such as a seal, and no write must be appended behind that.
        leading.proposals = before.proposals;
        leading.promises = before.promises;
        leading.acknowledgements.inherit(before.acknowledgements);
        leading.following.inherit(before.following);
    }
    if (!MUTANT(partition_forgets_former_promises)) {
        leading.promises.raise_floor(record.state.after);
    }
    leading.active = {.proposed = record.peering, .compares_until = now + kComparesWithPeersFor};
    // Keys must not expire by an earlier time than an earlier leader has used, so the time begins
    // at the latest stamp that one may have promised. It is capped, because a wrong clock may have
    // pushed stamps far ahead, whereas no leader reads keys more than `looks_ahead_max` ahead.
    leading.clock.base_ =
        std::min(std::max({core.stamp_floor(), record.seen.newest(), record.state.after}),
                 Hlc::at(clock_.stamping_wall()).ahead_by(options_.looks_ahead_max));
    leading.clock.base_at_ = now;
}

Result<Leading*> LocalReplicas::lead_now(GroupId id) {
    return lead(id, TRY(here(id)));
}

std::uint64_t LocalReplicas::requests_of(GroupId id) const {
    const Leading* const found = leading_.find(id);
    return found == nullptr ? 0 : found->requests;
}

std::optional<consistency::Freshness> LocalReplicas::freshness_of(GroupId id) const {
    const Leading* const found = leading_.find(id);
    const multiraft::GroupView* const group = host_.find(id);
    if (found == nullptr || group == nullptr || group->core.role() != raft::Role::kLeader ||
        group->core.term() != found->tenure.term || group->life != found->tenure.life ||
        found->tenure.epoch != store_.find(id)->now().state.epoch) {
        return std::nullopt;
    }
    const MonoTime now = world_.mono_now();
    if (const GroupState& state = store_.find(id)->now().state; state.rules().has_peers) {
        const auto current_at = found->active.news.current_at(state, now);
        return current_at ? std::optional<consistency::Freshness>({now - *current_at})
                          : std::nullopt;
    }
    return found->following.current_at() ? std::optional(found->freshness(now)) : std::nullopt;
}

std::optional<Duration> LocalReplicas::age_of(GroupId id) const {
    const auto now = freshness_of(id);
    return now ? std::optional(now->age) : std::nullopt;
}

Task<Result<StoreMachine::Copy>> LocalReplicas::copy(GroupId id, const TakeRow& take) {
    static_cast<void>(CO_TRY(lead_now(id)));
    const GroupState& state = store_.find(id)->now().state;
    if (!state.is_decided() || !state.is_home()) {
        co_return fail(Errc::kRetry, "the group is not the home");
    }
    // Only a copy for another region needs the counts. A branch that lists its lost writes reads
    // the same rows, and must not wait: it can count only once it follows the new home.
    if (!state.is_counted()) {
        co_return fail(Errc::kRetry, "the partition has just split, and is counting its keys");
    }
    StoreMachine::Copy made = CO_TRY(co_await store_.find(id)->copy(take));
    CHECK(made.record.state.is_counted(), "the counts of a copy are those of its rows");
    co_return made;
}

Result<raft::Position> LocalReplicas::append_control(GroupId id, decltype(Entry::what) what) {
    CHECK(!std::holds_alternative<Changes>(what), "a write needs a stamp");
    CHECK(!std::holds_alternative<Clear>(what), "a write needs a stamp");
    CHECK(!std::holds_alternative<Merged>(what), "a merge needs a stamp");
    return host_.append(id, raft::Body(encode(Entry{.what = std::move(what)})));
}

// ---- Time

// Returns the time by which the keys of a group expire. It follows the leader's wall clock, but
// never falls behind the time that earlier leaders promised not to look beyond. While it is ahead
// of the wall clock, it runs a tenth slower than the monotonic clock. So a wall clock that was
// briefly an hour ahead does not stop it for an hour, and the lead that each change of the leader
// adds does not accumulate. A lead that only a wrong clock explains is lost sooner, at half speed:
// writes are stamped by this time, and stay ahead for as long as it does (decision 61).
Hlc LocalReplicas::expiry_time(Leading& leading, const time::ClockReading& reading) {
    const Hlc wall = Hlc::at(clock_.time_at(reading));
    LeaderClock& own = leading.clock;
    const MonoTime now = std::max(reading.mono, own.base_at_);  // The tenure may be younger.
    // Stamps count microseconds, so shorter steps would be lost to rounding.
    using Steps = std::chrono::duration<std::int64_t, std::ratio<1, 100'000>>;
    const Duration elapsed = std::chrono::duration_cast<Steps>(now - own.base_at_);
    own.base_ =
        MUTANT(partition_time_stays_ahead)
            ? own.base_.ahead_by(elapsed)
            : std::clamp(wall.ahead_by(clock::kAheadFrom / 2), own.base_.ahead_by(elapsed / 2),
                         own.base_.ahead_by(elapsed - elapsed / 10));
    own.base_at_ += elapsed;
    if (wall >= own.base_) {
        own.base_ = wall;
        own.base_at_ = now;
    }
    return std::max(own.base_, leading.promises.expired_until());
}

Hlc LocalReplicas::ahead_until(GroupId id) const {
    const Leading* const leading = leading_.find(id);
    if (leading == nullptr) {
        return {};
    }
    const LeaderClock& own = leading->clock;
    const Hlc reached = own.base_.ahead_by((world_.mono_now() - own.base_at_) / 2);
    const Duration lead = reached.physical() - clock_.stamping_wall();
    return lead > clock::kAheadFrom ? reached.ahead_by(lead) : Hlc{};
}

// Returns how long before it is needed a ceiling is requested. A global group takes a round trip to
// get one, and its time would stand still meanwhile. So would that of a group that winds down, if
// it asked for nothing in advance. It asks for about as much as its handover will take.
Duration LocalReplicas::ceiling_lead(GroupId id) const {
    const Duration most = options_.ceiling_window;
    const Result<LocalReplica> replica = here(id);
    if (replica && winds_down(id)) {
        return std::clamp(replica->group.timeouts.rtt_p99, most / 40, most / 2);
    }
    return replica && replica->machine.now().state.is_global
               ? std::clamp(2 * replica->group.timeouts.rtt_p99, most / 4, most)
               : most / 4;
}

// The ceiling is ahead of the wall clock, so that other reads need not wait. No window is added to
// `moment`: it may be ahead through a former leader's ceiling, and would grow with each leader.
Hlc LocalReplicas::ceiling_for(GroupId id, Hlc moment) {
    const Duration least = winds_down(id) ? Duration{} : options_.ceiling_window;
    const Duration window = std::max(least, 2 * ceiling_lead(id));
    return std::max(Hlc::at(clock_.stamping_wall()).ahead_by(window), moment);
}

Task<void> LocalReplicas::wind_down(std::vector<GroupId> ids, Duration change_takes) {
    Duration wait{};
    for (const GroupId id : ids) {
        if (const Result<Leading*> leading = lead_now(id)) {
            LeaderClock& own = (*leading)->clock;
            own.winds_down_until_ = world_.mono_now() + kWindsDownFor;
            const Hlc promised = std::max(own.ceiling_wanted_, host_.find(id)->core.ceiling());
            const Duration lead = promised.physical() - clock_.stamping_wall();
            wait = lead <= 2 * options_.ceiling_window ? std::max(wait, lead) : wait;
        }
    }
    if (wait > change_takes) {
        co_await world_.sleep_for(wait - change_takes);
    }
}

// A sealed home winds down too, for however long the decision on its successor takes.
bool LocalReplicas::winds_down(GroupId id) const {
    const Leading* const leading = leading_.find(id);
    const Result<LocalReplica> replica = here(id);
    return (leading != nullptr && world_.mono_now() < leading->clock.winds_down_until_) ||
           (replica && replica->machine.now().state.sealed);
}

// Returns whether every later leader will find the key expired too: none falls behind the ceiling.
// More keys may expire soon, so this renews the ceiling.
bool LocalReplicas::ceiling_covers(GroupId id, const LocalReplica& here, Leading& leading,
                                   Hlc since) {
    const Hlc ceiling = here.group.core.ceiling();
    if (since > ceiling) {
        return false;
    }
    renew_ceiling(id, leading, ceiling, since);
    leading.promises.raise_expired_until(since);
    return true;
}

void LocalReplicas::renew_ceiling(GroupId id, Leading& leading, Hlc ceiling, Hlc moment) {
    Hlc& wanted = leading.clock.ceiling_wanted_;
    if (moment.ahead_by(ceiling_lead(id)) > std::max(ceiling, wanted)) {
        wanted = ceiling_for(id, moment);
        host_.want_ceiling(id, wanted);
    }
}

// ---- Transactions

std::optional<AttemptId> LocalReplicas::holder_of(GroupId id, Leading& leading,
                                                  const Record& record, ByteView key) {
    while (!leading.locks.holders_of(key).empty()) {
        const Locks::Holder* const holder =
            leading.locks.find(leading.locks.holders_of(key).front());
        CHECK(holder != nullptr, "a locked key has a holder");
        if (!holder->has_lapsed(world_.mono_now())) {
            return holder->attempt;
        }
        world_.mark(world::Mark::kLockLapsed);
        unlock(id, leading, holder->attempt);
    }
    const Intent* const intent = record.transactions.intent_on(key);
    return intent == nullptr ? std::nullopt : std::optional(intent->attempt);
}

std::optional<AttemptId> LocalReplicas::writer_of(GroupId id, Leading& leading,
                                                  const Record& record, ByteView key) {
    const std::optional<AttemptId> attempt = holder_of(id, leading, record, key);
    const Locks::Holder* const holder = attempt ? leading.locks.find(*attempt) : nullptr;
    return holder != nullptr && holder->is_shared ? std::nullopt : attempt;
}

void LocalReplicas::unlock(GroupId id, Leading& leading, const AttemptId& attempt) {
    wake(id, leading.locks.remove(attempt));
}

void LocalReplicas::wake(GroupId id, const std::vector<Bytes>& keys) {
    for (const Bytes& key : keys) {
        store_.key_waits().wake(id, key);
    }
}

// A large request goes to the driver of transactions, which runs it in steps. But a driver can list
// neither keys nor conflicts, and upkeep and fills come in small pieces anyway.
std::uint64_t LocalReplicas::work_at_once(const GroupState& state, const model::Request& request,
                                          const LockWaits& waits) const {
    const bool is_upkeep_or_fill =
        request.writes() && (request.id.sequence == 0 || state.access != model::Access::kReadWrite);
    return !driver_ || waits.lists_keys() || is_upkeep_or_fill || state.may_have_conflicts()
               ? UINT64_MAX
               : options_.work_at_once;
}

Task<LocalReplicas::Driven> LocalReplicas::drive(GroupId id, const model::Request& request,
                                                 Drive how) {
    if (!store_.find(id)->now().state.rules().has_transactions) {
        co_return consistency::needs_primary(
            "BEGIN, or one request on keys (or an idempotency key) without a common {hash tag},");
    }
    if (!driver_) {
        co_return fail(Errc::kRedirect, "this node drives no transactions");
    }
    co_return co_await driver_(id, request, how);
}

// ---- Waiting

Task<Result<void>> LocalReplicas::wait(GroupId id, TryResult& tried,
                                       const model::Context& context) {
    const MonoTime began = world_.mono_now();
    if (auto* needs = std::get_if<NeedsRows>(&tried.result)) {
        auto loading = needs->is_for_all ? load_rows_once(id, std::move(needs->rows))
                                         : store_.load_rows(std::move(needs->rows));
        CO_TRY(co_await std::move(loading));
        explain(id, context, began, {.kind = model::StepKind::kLoadedKeys});
    } else if (const auto* applied = std::get_if<AwaitApplied>(&tried.result)) {
        // The outcome is ignored: the next try sees it.
        static_cast<void>(co_await host_.outcome(id, applied->at));
        explain(id, context, began, {.kind = model::StepKind::kAwaitedWrite});
    } else if (const auto* ceiling = std::get_if<AwaitCeiling>(&tried.result)) {
        const Hlc wanted = ceiling_for(id, ceiling->moment);
        if (Leading* const leading = leading_.find(id)) {
            leading->clock.ceiling_wanted_ = std::max(leading->clock.ceiling_wanted_, wanted);
        }
        host_.want_ceiling(id, wanted);
        CO_TRY(co_await host_.ceiling_reaches(id, ceiling->moment));
        explain(id, context, began, {.kind = model::StepKind::kAwaitedCeiling});
    } else if (auto* lock = std::get_if<AwaitLock>(&tried.result)) {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), began + kLookAtLockEvery,
            store_.key_waits().wait({id, std::move(lock->key), lock->age})));
        ++lock_counts_.waits;
        lock_counts_.waited += world_.mono_now() - began;
        explain(id, context, began, {.kind = model::StepKind::kAwaitedLock});
    } else if (std::holds_alternative<AwaitClock>(tried.result)) {
        co_await clock_.ceiling_raised();
        explain(id, context, began, {.kind = model::StepKind::kAwaitedClock});
    } else {
        CHECK(std::holds_alternative<Yield>(tried.result));
        co_await world_.yield();
        explain(id, context, began, {.kind = model::StepKind::kYielded});
    }
    co_return Result<void>();
}

Task<Result<void>> Tries::wait(TryResult& tried, const model::Context& context) {
    constexpr int kTriesMax = 1000;
    if (++failed_ == kTriesMax) {
        co_return fail(Errc::kRetry, std::holds_alternative<NeedsRows>(tried.result)
                                         ? "the keys left the cache before they could be used"
                                         : "the request could not start after many attempts");
    }
    co_return co_await replicas_.wait(group_, tried, context);
}

Task<Result<void>> LocalReplicas::await_true_time(GroupId id, const model::Context& context,
                                                  Hlc stamp) {
    const MonoTime began = world_.mono_now();
    CO_TRY(co_await commit_wait_.await(stamp));
    explain(id, context, began, {.kind = model::StepKind::kCommitWait, .at = stamp});
    co_return Result<void>();
}

// One writer reads the disk. The others wait for it, and then try again.
Task<Result<void>> LocalReplicas::load_rows_once(GroupId id, std::vector<storage::Range> rows) {
    if (!loading_.insert(id).second) {
        while (loading_.contains(id)) {
            co_await loaded_.wait();
        }
        co_return Result<void>();
    }
    struct End {
        LocalReplicas& all;
        GroupId id;
        ~End() {
            CHECK(all.loading_.contains(id));
            all.loading_.erase(id);
            all.loaded_.wake_all();
        }
    };
    const End end{*this, id};
    co_return co_await store_.load_rows(std::move(rows));
}

void LocalReplicas::explain(GroupId id, const model::Context& context, MonoTime began,
                            model::Step step) const {
    if (context.explanation != nullptr) {
        step.node = world_.node();
        step.group = id;
        step.span = model::Span::of(began, world_.mono_now());
        context.explanation->add(std::move(step));
    }
}

// ---- Eviction's record of use

void LocalReplicas::note_read(Leading& leading, const Record& record, ByteView key) {
    const model::Eviction by = record.state.limit.eviction;
    if (model::goes_by_use(by)) {
        leading.cache.uses.note(key, by, expiry_time(leading), record.counts.keys);
    }
}

// The stamp of a key says when it was written, so only LFU needs a place in the table for that.
void LocalReplicas::note_read(Leading& leading, const Record& record, Evaluation& evaluation) {
    const bool counts_writes = model::goes_by_frequency(record.state.limit.eviction);
    for (const auto& [name, key] : evaluation.workspace().keys()) {
        if ((counts_writes || !key.changed) &&
            crdt::type_at(key.core, key.header, {}) != crdt::Type::kNone) {
            note_read(leading, record, name);
        }
    }
}

}  // namespace distkv::partition
