// What the leader checks before a write, and its evaluation.

#include "commands/coordination/sagas.h"
#include "commands/coordination/sequences.h"
#include "partition/replica/evaluation.h"
#include "partition/replica/route.h"
#include "partition/state/spans.h"
#include "partition/write/writes.h"
#include "time/offset.h"

namespace distkv::partition {

using model::Reply;
using model::Request;

namespace {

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

}  // namespace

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
        return pending_write(*leading, state, request, 0, TRY(decode_answer(*answer)));
    }
    if (state.rules().has_peers && request.id.sequence != 0) {
        TRY(check_serves(replica.machine.now(), &leading->active, request.context,
                         world_.mono_now()));
    } else if (state.rules().has_peers && !leading->active.proposed.is_whole(state)) {
        // Upkeep writes travel like any others. One from a branch without a copy would not depend
        // on what the peers have collected, so they would take the branch for outdated
        // (Merger::is_next).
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
    if (const auto clear = leading->writes.pending_clear(replica.machine.now().mark.at.index)) {
        return TryResult{AwaitApplied{{*clear, leading->tenure.term}}};
    }
    if (state.limit.is_set() && !request.clears && (request.ops.empty() || needs_room(request))) {
        if (auto first = TRY(
                make_room(replicas_, proposer_, replica, *leading, state, request.ops.empty()))) {
            return *std::move(first);
        }
    }
    TRY(proposer_.stamp_above(*leading, replica, request.context.seen));
    if (request.replay) {
        return TryResult{NeedsDriver{}};
    }
    return request.clears ? proposer_.clear(id, *leading, replica, request)
                          : evaluate(batch, request, waits);
}

// Nothing waits between the first stamp and the append, so no other request comes in between.
Result<TryResult> Writes::evaluate(Batch& batch, const Request& request, const LockWaits& waits) {
    const GroupId id = batch.id;
    const LocalReplica& here = batch.here;
    Leading& leading = batch.leading;
    const GroupState& state = batch.state;
    CHECK(state.is_home());
    CHECK(state.epoch == leading.tenure.epoch, "a write waits for a new epoch to be applied");
    CHECK(batch.permitted.has_value(), "only a home with permission evaluates a write");
    CHECK(!leading.writes.pending_clear(here.machine.now().mark.at.index));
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
    if (auto first = TRY(proposer_.take_stamps(leading, here, stamps_for(request), reply.at))) {
        return *std::move(first);
    }
    // A cut relies on this: no write that stays may rest on one that goes (regions/follower.cc).
    CHECK(reply.at > request.context.seen || MUTANT(partition_ignores_what_writers_saw) ||
          MUTANT(partition_stamps_go_back));
    evaluation.workspace().set_lag(clock_.lag());
    if (state.rules().has_peers) {
        proposer_.begin_active(evaluation, leading, request, reply.at);
    } else {
        evaluation.workspace().begin(leading.promises.expired_until(), {reply.at, state.origin},
                                     leading.writes.seen());
    }
    evaluation.workspace().set_notified(options_.notified());
    evaluation.workspace().set_feature_level(options_.feature_level());
    Result<bool> ran = evaluation.run(request, request.id.sequence, leading.writes.gone(), reply);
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
        // The error may rest on a pending write. The driver confirms what it has read before it
        // reports an error.
        return TryResult{NeedsDriver{}};
    }
    static_cast<void>(TRY(ran));
    if (!TRY(stays_in_tick(reply.at, evaluation.workspace().writer().dot.hlc))) {
        leading.promises.raise_floor(end_of_tick(reply.at));
        return TryResult{Yield{}};
    }
    CHECK(model::fits(reply, request));
    return proposer_.finish(id, leading, request, evaluation, std::move(reply));
}

Result<void> Writes::check_standby(const GroupState& state) {
    if (state.needs_standby && !state.has_standbys) {
        return fail(Errc::kRetry,
                    "the keyspace is sync or has tags, and no second region has it yet");
    }
    return {};
}

Result<void> Writes::check_disks(GroupId id) const {
    if (!has_room_(id)) {
        return fail(Errc::kFull, "too few replicas of this key have free disk space");
    }
    return {};
}

Result<std::optional<TryResult>> Writes::admit_step(GroupId id, Leading& leading,
                                                    const LocalReplica& here, bool needs_room) {
    const GroupState& state = here.machine.now().state;
    TRY(check_standby(state));
    if (needs_room) {
        TRY(check_disks(id));
    }
    return needs_room && state.limit.is_set()
               ? make_room(replicas_, proposer_, here, leading, state, false)
               : std::nullopt;
}

// ---- What a home's leader decides and promises, besides writes

// Writes the entry even if the state is unchanged, to be certain that the state is committed.
Task<Result<void>> Writes::configure(GroupId id, GroupState state) {
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    Leading* leading = CO_TRY(replicas_.lead(id, replica));
    CO_TRY(leading->proposals.state().value_or(replica.machine.now().state).check_next(state));
    if (const GroupState& now = replica.machine.now().state;
        now.is_home() && now.versions_behind > 0 && now.versions_behind != state.versions_behind &&
        !leading->backlog.retire(world_.mono_now())) {
        co_return fail(Errc::kRetry, "a region still relies on the former versions_behind");
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, Configure{state}));
    CHECK(at.term == leading->tenure.term);
    leading->proposals.note_state(state, at.index);
    Result<void> decided = co_await host_.outcome(id, at);
    standbys_.wake_answers(id);
    co_return decided;
}

bool Writes::make_way_for_split(GroupId id) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    return leading && !proposer_.end_transactions(id, **leading, store_.find(id)->now());
}

Result<Hlc> Writes::promised(GroupId id) {
    const Leading& leading = *TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.sealed) {
        return fail(Errc::kRetry, "the group is not sealed");
    }
    const raft::Core& core = host_.find(id)->core;
    return std::max({core.stamp_floor(), core.ceiling(), record.seen.newest(),
                     leading.promises.floor(), leading.promises.expired_until()});
}

// A former home asks this before it lists its writes as orphans. A retry of such a write may still
// be on its way here, and would make the list wrong, so a refusal is logged as its answer. This
// does not wait for the standbys, since the only one may be the branch that asks.
Task<Result<std::vector<Fate>>> Writes::judge(GroupId id, std::vector<LostWrite> writes) {
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    Leading& leading = *CO_TRY(replicas_.lead(id, replica));
    const Record& record = replica.machine.now();
    CO_TRY(check_takes_writes(record.state));
    if (leading.proposals.state() || !options_.directory_permits(id, record.state.epoch)) {
        co_return fail(Errc::kRetry, "the home of the partition may be changing");
    }
    std::vector<Fate> fates;
    std::set<model::ProposalId> may_come;
    for (const LostWrite& write : writes) {
        if (leading.writes.index_of(write.request) ||
            (write.reign > record.state.epoch && write.reign != kForgottenReign)) {
            co_return fail(Errc::kRetry, "the home is still applying its log");
        }
        for (const auto& [attempt, intent] : record.transactions.intents()) {
            if (intent.request == write.request) {  // The write may be its finish, once more.
                co_return fail(Errc::kRetry, "the home is still finishing a transaction");
            }
        }
        fates.push_back(fate_of(write, record));
        const auto answer = record.remembered.find(write.request);
        if (write.request.sequence > 0 && answer && !*answer) {
            may_come.insert(write.request);
        }
    }
    CHECK(fates.size() == writes.size());
    if (may_come.empty() || MUTANT(partition_takes_listed_requests)) {
        co_return fates;
    }
    const raft::Position at = CO_TRY(proposer_.append_refusals(id, leading, replica, may_come));
    CO_TRY(co_await host_.outcome(id, at));
    co_return fates;
}

}  // namespace distkv::partition
