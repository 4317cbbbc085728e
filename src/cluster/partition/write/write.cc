// Writes, at the leader.

#include "commands/coordination/guard.h"
#include "commands/coordination/sagas.h"
#include "commands/coordination/sequences.h"
#include "crdt/header.h"
#include "partition/route.h"
#include "partition/write/evaluation.h"
#include "partition/write/ticks.h"
#include "partition/write/writes.h"
#include "time/offset.h"
namespace distkv::partition {

using model::Reply;
using model::Request;

namespace {

// A request joins a bundle only up to this size, so that messages and replication batches keep their bounds.
constexpr std::size_t kBundleBytesMax = std::size_t{64} << 10;

// A session may move a group's stamps this far ahead of the clock. A write that needs more waits.
constexpr Duration kStampedAheadMax = std::chrono::seconds(2);

// A short command such as SETRANGE can make a large entry, which limits.in_flight never sees. So
// the leaders of a reactor together hold only a few of those. The coordinator tries again.
constexpr std::size_t kLargeEntryBytes = std::size_t{1} << 20;
Result<void> check_large_entries(const Store& store, const multiraft::Host& host,
                                 std::size_t bytes_max) {
    std::size_t bytes = 0;
    for (const auto& [id, machine] : store.machines()) {
        const multiraft::GroupView* const group = host.find(id);
        if (group != nullptr && group->is_leader() &&
            group->core.log().bytes_in_memory() > kLargeEntryBytes) {
            bytes += group->core.log().bytes_in_memory();
        }
    }
    if (bytes > bytes_max) {
        return fail(Errc::kRetry,
                    "overloaded: other large writes fill the memory for them (memory.limit)");
    }
    return {};
}

bool needs_room(const Request& request) {
    return std::ranges::any_of(request.ops, model::needs_room, &model::Op::action);
}

// A call may take several stamps, a script any number.
std::size_t stamps_for(const Request& request) {
    std::size_t count = 0;
    for (const model::Op& op : request.ops) {
        count += model::is_wide(op)                               ? Hlc::kCounterMax
                 : std::holds_alternative<model::Call>(op.action) ? 4
                                                                  : 1;
    }
    return count;
}

// A request without an id is upkeep. No client hears of it, and it goes on without a clock bound.
bool follows_true_time(const GroupState& state, const Request& request) {
    return state.commit_wait && request.id.sequence != 0;
}

TryResult pending(const Leading& leading, const GroupState& state, const Request& request,
                  std::uint64_t index, Reply&& reply) {
    return {PendingWrite{.reply = std::move(reply),
                         .at = {index, leading.tenure.term},
                         .life = leading.tenure.life,
                         .epoch = leading.tenure.epoch,
                         .awaits_true_time = follows_true_time(state, request)}};
}

// Returns the fields of an outcome that its view lacks. Most requests in one region have none.
Changes hints_of(const GroupState& state, const Request& request, Span span,
                 commands::Written& written) {
    Changes changes;
    const bool spans_regions = state.reaches_other_regions();
    if (!spans_regions && span.empty() && written.messages.empty() && !written.labels) {
        return changes;
    }
    Outcome& outcome = changes.outcomes.emplace_back();
    outcome.span = span;
    outcome.messages = std::move(written.messages);
    outcome.labels = std::move(written.labels);
    outcome.cause = state.journal_ms > 0 ? request.context.seen : Hlc{};
    Hints& hints = outcome.hints;
    if (spans_regions) {
        for (const auto& [place, by, sum] : written.increments) {
            hints.increments.push_back({.place = place, .by = by, .sum = sum});
        }
        hints.is_pipeline =
            request.is_pipeline && std::ranges::none_of(request.ops, model::is_wide);
    }
    if (state.has_branches) {
        hints.summaries = std::move(written.summaries);
        hints.skips_standbys = request.context.write_level == model::WriteLevel::kQuorum;
        hints.is_strong = request.context.write_level == model::WriteLevel::kStrong;
    }
    if (state.has_branches || state.is_global) {
        hints.is_guarded = std::ranges::any_of(request.ops, commands::is_guarded);
    }
    return changes;
}

}  // namespace

// Returns the stamp above which the leader's next write will be.
Hlc Writes::stamped_until(const Leading& leading, const LocalReplica& here) {
    return std::max(
        {here.group.core.stamp_floor(), leading.writes.newest(), leading.promises.floor()});
}

// A request is remembered by the stamp in its id, so that must not be too far ahead. If the group's
// own stamps are ahead, the id may be as late as they are.
Result<void> Writes::check_request_id(const Leading& leading, const Request& request) const {
    const Hlc named{request.id.sequence};
    const NodeId node = request.id.node();
    if (node != world_.node()) {
        TRY(check_sender_(node));
    }
    const Hlc seen = leading.writes.newest();
    if (named <= seen.ahead_by(time::SkewLimits{}.refusal) || named <= options_.latest_from(node)) {
        return {};
    }
    return fail(
        Errc::kInvalid,

        "the request has the timestamp {}, which is too far ahead: check the clock of node {}",
        time::to_string(named), node);
}

// A client's write is stamped above all that the client has seen, in other partitions too. So a
// session that sees this write also sees those earlier ones, wherever it reads. A token may be
// forged, so the limit counts from this node's clock, which no session moves.
Result<void> Writes::stamp_above(Leading& leading, const LocalReplica& here, Hlc seen) {
    if (seen <= stamped_until(leading, here) || MUTANT(partition_ignores_what_writers_saw)) {
        return {};
    }
    const Hlc now = std::max(Hlc::at(clock_.stamping_wall()), clock_.last());
    if (seen <= now.ahead_by(kStampedAheadMax)) {
        leading.promises.raise_floor(seen);
        return {};
    }
    const bool is_soon = seen <= now.ahead_by(time::SkewLimits{}.refusal);
    return fail(
        is_soon ? Errc::kRetry : Errc::kInvalid,
        fmt::format("the write needs a timestamp after {}, which its session has seen, but the "
                    "clock of node {} shows {}; wait until then, or begin a new session",
                    to_string(seen.physical()), to_string(world_.node()),
                    to_string(now.physical())));
}

Result<TryResult> Writes::check_and_append(Batch& batch, const Request& request,
                                           const LockWaits& waits) {
    const GroupId id = batch.id;
    const LocalReplica& replica = batch.here;
    Leading* const leading = &batch.leading;
    const GroupState& state = batch.state;
    TRY(check_route(state, request));
    TRY(check_reign(replica.machine.now().reigns, request.epoch));
    ++leading->requests;
    leading->traffic.note(state.slots, request);
    if (leading->proposals.state() && leading->proposals.state()->epoch != leading->tenure.epoch) {
        return TryResult{AwaitApplied{{leading->proposals.state_index(), leading->tenure.term}}};
    }
    TRY(std::as_const(batch.permitted));
    if (request.context.write_level == model::WriteLevel::kStrong && !state.has_branches &&
        !state.is_global && (request.ops.size() != 1 || !commands::is_lease(request.ops.front()))) {
        return fail(Errc::kInvalid,
                    "a strong write waits for a second region, and this keyspace has none; "
                    "add one, or write at the level quorum");
    }
    if (const auto index = leading->writes.index_of(request.id)) {
        return TryResult{AwaitApplied{{*index, leading->tenure.term}}};
    }
    if (const auto logged = TRY(replica.machine.now().remembered.find(request.id))) {
        const std::optional<ByteView> answer =
            store_.long_replies().find(id, leading->tenure, request.id, *logged);
        if (!answer) {
            // A sender that is in doubt stops at a refusal, and reports an unknown outcome.
            return fail(request.is_repeated ? Errc::kInvalid : Errc::kUnknown,
                        "the write was applied, but its reply was too large to keep");
        }
        return pending(*leading, state, request, 0, TRY(decode_answer(*answer)));
    }
    if (state.rules().has_peers && request.id.sequence != 0) {
        TRY(check_serves(replica.machine.now(), &leading->active, request.context,
                         world_.mono_now()));
    } else if (state.rules().has_peers && !leading->active.proposed.is_whole(state)) {
        // Upkeep is a write too. Peers take one that lacks what they have collected for outdated.
        return fail(Errc::kRetry, "this region has no copy yet");
    }
    TRY(check_access(state, request));
    TRY(check_request_id(*leading, request));
    if (follows_true_time(state, request)) {
        leading->promises.raise_floor(TRY(replicas_.commit_wait().floor()));
    }
    if (needs_room(request)) {
        TRY(std::as_const(batch.has_room));
    }
    if (leading->writes.clear_index_ > replica.machine.now().mark.at.index) {
        return TryResult{AwaitApplied{{leading->writes.clear_index_, leading->tenure.term}}};
    }
    if (state.limit.is_set() && !request.clears && (request.ops.empty() || needs_room(request))) {
        if (auto first = TRY(make_room(id, *leading, replica, state, request.ops.empty()))) {
            return *std::move(first);
        }
    }
    TRY(stamp_above(*leading, replica, request.context.seen));
    if (request.replay) {
        return TryResult{NeedsDriver{}};
    }
    return request.clears ? clear(id, *leading, replica, request) : evaluate(batch, request, waits);
}

// A Clear or a split would pull the keys from under a transaction. So it takes the loose locks,
// bars new ones, and waits for the others.
std::optional<TryResult> Writes::end_transactions(GroupId id, Leading& leading,
                                                  const Record& record) {
    constexpr Duration kBarredFor = std::chrono::milliseconds(250);
    std::optional<TryResult> waits;
    const auto& holders = leading.locks.holders();
    for (auto next = holders.begin(); next != holders.end();) {
        const Locks::Holder& holder = (next++)->second;
        if (!holder.is_firm) {
            replicas_.unlock(id, leading, holder.attempt);
        } else {
            waits = TryResult{AwaitLock{holder.keys.empty() ? "" : holder.keys.front()}};
        }
    }
    if (const auto& intents = record.transactions.intents(); !intents.empty()) {
        waits = TryResult{AwaitLock{intents.begin()->second.first_key()}};
    }
    leading.locks.barred_until = waits ? world_.mono_now() + kBarredFor : MonoTime{};
    return waits;
}

// All pending entries come before the Clear, and nothing is evaluated until it is applied. So the
// leader need not know which keys will exist by then.
Result<TryResult> Writes::clear(GroupId id, Leading& leading, const LocalReplica& here,
                                const Request& request) {
    CHECK(request.clears.has_value());
    CHECK(leading.writes.clear_index_ <= here.machine.now().mark.at.index, "one Clear at a time");
    if (auto waits = end_transactions(id, leading, here.machine.now())) {
        return *std::move(waits);
    }
    Reply reply;
    if (auto first = TRY(take_stamps(leading, here, 1, reply.at))) {
        return *std::move(first);
    }
    const GroupState state = leading.proposals.state().value_or(here.machine.now().state);
    Entry entry{.header = header_of(leading, state, reply.at),
                .what = Clear{.needs_from = request.needs_from, .answer = encode_answer(reply)}};
    entry.header.proposal = request.id;
    // The keys that go were written before the Clear. For a missing key it is no write.
    if (here.machine.now().counts.keys > 0 ||
        leading.proposals.last_index() > here.machine.now().mark.at.index) {
        leading.writes.gone_.add_all(leading.writes.newest());
    }
    leading.writes.removed_.add_all(reply.at);
    leading.writes.clear_index_ = TRY(append(id, leading, entry, request.id));
    return pending(leading, state, request, leading.writes.clear_index_, std::move(reply));
}

// Each write names the one before it, so a branch can tell whether its log has all its orphans.
model::EntryHeader Writes::header_of(const Leading& leading, const GroupState& state,
                                     Hlc at) const {
    const bool spans_regions =
        state.has_branches || (state.is_global && !MUTANT(partition_lets_join_a_lone_log));
    const bool begins_tenure = spans_regions && !leading.writes.has_begun_tenure_ &&
                               options_.feature_level() >= model::kFeatureLevel2;
    return {.feature_level = begins_tenure ? model::kFeatureLevel2 : 1U,
            .hlc = at,
            .origin = state.rules().has_peers ? leading.active.writer : state.origin,
            .epoch = state.epoch,
            .policy_version = state.policy_version,
            .dependencies = spans_regions || state.has_twins || state.rules().has_peers
                                ? leading.writes.seen_
                                : model::VersionVector(),
            .begins_tenure = begins_tenure};
}

// Returns the index of the entry, which the request shares with the others of this pass. From now
// on the request counts as pending.
Result<std::uint64_t> Writes::append(GroupId id, Leading& leading, Entry& entry,
                                     const model::ProposalId& request,
                                     std::span<OutcomeView> views) {
    CHECK(entry.header.hlc > leading.writes.newest() || MUTANT(partition_stamps_go_back),
          "stamps ascend along the log");
    CHECK(entry.header.epoch == leading.tenure.epoch);
    encoded_.clear();
    encoded_.raw(kBundleHead);
    encoded_.nested([&] { encode(entry, encoded_, views); },
                    views.empty() ? 0 : views[0].set.size());
    const ByteView body = encoded_.view();
    if (body.size() > kRequestEntryBytesMax) {
        TRY(leave_out_long_replies(id, leading, entry, views));
        return append(id, leading, entry, request, views);
    }
    if (body.size() > kLargeEntryBytes) {
        TRY(check_large_entries(store_, host_, options_.large_entries_bytes_max));
    }
    WritesInFlight::Bundle& bundle = leading.writes.bundle_;
    if (bundle.bytes + body.size() <= kBundleBytesMax &&
        host_.extend(id, bundle.at, body.substr(kBundleHead.size()))) {
        world_.mark(world::Mark::kEntryShared);
        bundle.bytes += body.size();
    } else {
        bundle = {TRY(host_.append(id, raft::Body(Bytes(body)))), body.size()};
    }
    const raft::Position at = bundle.at;
    CHECK(at.term == leading.tenure.term);

    leading.writes.seen_.raise({entry.header.hlc, entry.header.origin});
    leading.writes.has_begun_tenure_ |= entry.header.begins_tenure;
    leading.writes.note_request(at.index, request);
    leading.proposals.note_data(at.index);
    return at.index;
}

// Takes `count` stamps from `first` on. They are above everything stamped or read here before. They
// are not below expired_until(), the time of the evaluation, so a key found expired stays so. They
// need no ceiling: a later leader either has the entry and begins above it, or the entry was never
// seen. If the group is ahead of the clock, the clock does not follow, because it would pull all
// other groups along.
Result<std::optional<TryResult>> Writes::take_stamps(Leading& leading, const LocalReplica& here,
                                                     std::size_t count, Hlc& first) {
    if (times_) {
        times_->stamping = world_.mono_now();
    }
    const Hlc above = MUTANT(partition_stamps_go_back) ? Hlc{} : stamped_until(leading, here);
    const time::ClockReading now = now_ ? *now_ : clock_.read_clocks();
    now_ = batch_ != nullptr ? std::optional(now) : std::nullopt;
    const auto stamp = clock_.stamp_at(clock_.time_at(now));
    if (!stamp && stamp.error().code == Errc::kRetry) {
        return TryResult{AwaitClock{}};
    }
    if (batch_ == nullptr || !std::exchange(batch_->has_expiry_time, true)) {
        leading.promises.raise_expired_until(replicas_.expiry_time(leading, now));
    }
    first = std::max(TRY(stamp), Hlc{above.word + 1});
    if (!MUTANT(partition_gone_keys_return)) {
        first = std::max(first, leading.promises.expired_until());
    }
    // The past is read as of the end of a microsecond. Stay in one, so no read sees half a request.
    if (first.counter() + count > Hlc::kCounterMax + 1) {
        first = Hlc{first.end_of_micro().word + 1};
    }
    if (times_) {
        times_->evaluating = world_.mono_now();
    }
    return std::nullopt;
}

// Nothing waits between the first stamp and the append, so no other request comes in between.
Result<TryResult> Writes::evaluate(Batch& batch, const Request& request, const LockWaits& waits) {
    const GroupId id = batch.id;
    const LocalReplica& here = batch.here;
    Leading& leading = batch.leading;
    const GroupState& state = batch.state;
    CHECK(state.is_home());
    CHECK(leading.writes.clear_index_ <= here.machine.now().mark.at.index);
    const Record& record = here.machine.now();
    const bool has_locks = LocalReplicas::has_locks(leading, record);
    const auto lock_on = [&](ByteView key) -> std::optional<AttemptId> {
        const bool passes =
            MUTANT(partition_writes_past_intents) && leading.locks.holders_of(key).empty();
        return passes ? std::nullopt : replicas_.holder_of(id, leading, record, key);
    };
    Evaluation evaluation(store_, state, id);
    evaluation.allow_listing(record.counts);
    evaluation.limit_work(replicas_.work_at_once(state, request, waits));
    if (!TRY(evaluation.open_keys(request))) {
        batch.work += evaluation.work();
        return evaluation.needs();
    }
    Reply reply;
    if (auto first = TRY(take_stamps(leading, here, stamps_for(request), reply.at))) {
        return *std::move(first);
    }
    evaluation.workspace().set_lag(clock_.lag());
    if (state.rules().has_peers) {
        begin_active(evaluation, leading, request, reply.at);
    } else {
        evaluation.workspace().begin(leading.promises.expired_until(), {reply.at, state.origin},
                                     leading.writes.seen_);
    }
    evaluation.workspace().set_notified(options_.notified());
    evaluation.workspace().set_feature_level(options_.feature_level());
    Result<bool> ran = evaluation.run(request, request.id.sequence, leading.writes.gone_, reply);
    batch.work += evaluation.work();
    if (ran && !*ran) {
        const auto first = evaluation.before_large(request, reply);
        return first ? evaluate(batch, *first, waits) : evaluation.needs();
    }
    // Only now are all keys known: a script may use some that it has not named. Even an error must
    // not come from a key that a transaction has changed.
    for (const auto& [name, key] : evaluation.workspace().keys()) {
        if (const auto holder = has_locks ? lock_on(name) : std::nullopt) {
            return TryResult{AwaitLock{name, evaluation.has_listed() ? AttemptId{} : *holder}};
        }
    }
    if (const auto key = evaluation.has_listed() ? leading.locks.any_firm_key() : std::nullopt) {
        return TryResult{AwaitLock{*key}};  // A transaction's keys are never pending.
    }
    if (!ran && commands::is_failed_step(ran.error())) {
        return TryResult{
            NeedsDriver{}};  // It confirms errors. This one may rest on a pending write.
    }
    static_cast<void>(TRY(ran));
    if (!TRY(stays_in_tick(reply.at, evaluation.workspace().writer().dot.hlc))) {
        leading.promises.raise_floor(end_of_tick(reply.at));
        return TryResult{Yield{}};
    }
    CHECK(model::fits(reply, request));
    return finish(id, leading, request, evaluation, std::move(reply));
}

// A request that changed nothing is answered at once if a read would be: it depends on no pending
// write and on no expiry that a later leader may not know of, and this node is certainly the
// leader. Otherwise it goes into the log like any other.
Result<TryResult> Writes::finish(GroupId id, Leading& leading, const Request& request,
                                 Evaluation& evaluation, Reply&& reply) {
    commands::Written written = TRY(evaluation.workspace().finish());
    const Hlc first = reply.at;
    reply.at = evaluation.workspace().writer().dot.hlc;
    const Record& record = store_.find(id)->now();
    // An earlier attempt may still arrive, and must find this answer remembered. Or it changed
    // something at a former home, and must not count as an orphan there.
    // If the request has ended early, another attempt must not run the rest, which its client sends
    // under a new id.
    const bool may_be_retry = (request.is_pipeline && reply.answers.size() < request.ops.size()) ||
                              request.is_repeated ||
                              Retries::began_before(request.id, record.reigns.last());
    // A strong write makes the state that it has found firm (cut.h), and that takes an entry.
    const bool is_strong = request.context.write_level == model::WriteLevel::kStrong;
    const bool has_changes = evaluation.workspace().has_changes();
    if (!has_changes && !evaluation.rests_on_pending() && !may_be_retry && !is_strong &&
        evaluation.gone_since() <= host_.find(id)->core.ceiling() && host_.lease_index(id)) {
        reply.at = record.seen.newest();  // It leaves no stamp of its own.
        return pending(leading, evaluation.state(), request, 0, std::move(reply));
    }
    expired_ += written.expired;
    const Bytes answer = answer_to_log(id, leading, request.id, reply, has_changes);
    OutcomeView view{.request = request.id,
                     .needs_from = request.needs_from,
                     .client = {request.context.client.name, request.context.client.region},
                     .answer = answer,
                     .adds = evaluation.adds(),
                     .set = written.changes};
    Entry entry{.header = header_of(leading, evaluation.state(), reply.at),
                .what = hints_of(record.state, request, span_of(first, reply.at), written)};
    if (record.state.rules().has_peers) {
        entry.header.causes = request.context.elsewhere;
    }
    const std::uint64_t index = TRY(append(id, leading, entry, request.id, {&view, 1}));
    if (evaluation.state().limit.is_set()) {
        note_written(leading, record, evaluation);
    }
    note_pending(id, leading, {leading.tenure.term, index, reply.at}, evaluation);
    return pending(leading, evaluation.state(), request, index, std::move(reply));
}

}  // namespace distkv::partition
