#include "txn/attempt.h"

#include "commands/coordination/sagas.h"
#include "model/slot.h"
#include "partition/machine/applied_keys.h"
#include "partition/state/spans.h"
#include "time/offset.h"
#include "world/deadline.h"

namespace distkv::txn {

using partition::TxnReply;

namespace {

// An owner that has not answered by then counts as silent. A prepare waits for the standbys too.
constexpr Duration kFetchTimeout = std::chrono::milliseconds(1500);
constexpr Duration kPrepareTimeout = std::chrono::seconds(4);

bool is_refusal(Errc code) {
    return code == Errc::kInvalid || code == Errc::kFull || code == Errc::kNotFound;
}

// Each round runs the whole batch again. After this many, those that still miss cells leave it.
constexpr std::uint64_t kTxnBatchRoundsMax = 16;
// A request that needs more is large, and fetches while it runs.
constexpr std::uint64_t kRoundsMax = 64;
constexpr Duration kSlowRun = std::chrono::milliseconds(100);

}  // namespace

Attempt::Attempt(const Parts& parts, Counts& counts, Options options)
    : parts_(parts),
      counts_(counts),
      options_(std::move(options)),
      group_(batch().front()->decider),
      keyspace_(batch().front()->request.context.keyspace),
      policy_version_(batch().front()->request.policy_version),
      age_{batch().front()->request.id.sequence},
      decider_(partition_of(*batch().front()->request.slot())),
      fetched_(parts.partitions.replicas.store().interpreter(), base::limits::kBytesReadMax) {
    for (Member* const member : batch()) {
        CHECK(member->decider == group_);
        CHECK(member->request.first_key() == batch().front()->request.first_key());
        CHECK(member->request.id.sequence != 0, "wound-wait needs the age of each request");
        CHECK(!member->result, "an answered request must not run again");
        CHECK(!member->is_large || batch().size() == 1, "a large request runs alone");
        CHECK(!member->shares_locks || !member->request.writes(), "a write needs locks of its own");
        if (const model::Context& context = member->request.context; member->request.writes()) {
            floor_ = std::max(floor_, context.seen);
            is_strong_ = is_strong_ || context.write_level == model::WriteLevel::kStrong;
        }
        shares_locks_ = shares_locks_ && member->shares_locks;
        if (member->how) {
            member->how->add({.kind = model::StepKind::kQueued,
                              .node = parts_.world.node(),
                              .group = group_,
                              .span = model::Span::of(member->queued_at, began_),
                              .count = batch().size()});
        }
    }
}

Task<std::optional<Failure>> Attempt::decide() {
    CHECK(owners_.empty(), "an attempt runs once");
    if (Result<void> follows = follow_true_time(); !follows) {
        fail_here(std::move(follows).error());
    } else {
        auto evaluating = is_large_ ? evaluate_large() : evaluate();
        co_await std::move(evaluating);
    }
    // A fetch may have waited through a failover. After this, a failover would take the locks away.
    for (const Member* const member : batch()) {
        if (Result<void> known = parts_.coordinator.check_knows_losses(member->request); !known) {
            fail({Failure::Kind::kRefusal, std::move(known).error()});
        }
    }
    if (!failure_ && fetched_.take_refused_listing() && options_.partitions.size() == 1 &&
        std::ranges::any_of(batch(), &Member::may_return)) {
        batch().front()->lists_keys = batch().size() == 1;
        fail({Failure::Kind::kRefusal, commands::cannot_list_keys().error()});
    } else if (!failure_ && has_stalled_ && !replies_.front()) {
        fail({Failure::Kind::kRefusal, replies_.front().error()});
    } else if (!failure_ && !needs_entry()) {
        co_await confirm(*take_shares(false));
    } else if (!failure_) {
        if (auto shares = take_shares(true)) {
            co_await commit(*std::move(shares));
        } else {
            fail_here(std::move(shares).error());
        }
    }
    if (failure_ && failure_->kind == Failure::Kind::kRefusal && !has_prepared_) {
        co_await confirm_refusal();
    }
    if (failure_) {
        explain(began_, {.kind = model::StepKind::kAborted, .error = failure_->error});
    }
    CHECK(!failure_ || !decision_, "the driver aborts an attempt that has failed");
    CHECK(failure_ || has_prepared_, "no answer rests on locks that were not confirmed");
    co_return failure_;
}

Result<std::map<SlotId, Share>> Attempt::take_shares(bool with_changes) {
    CHECK(run_ != nullptr, "only a run that has ended has shares");
    if (shares_) {
        return *std::exchange(shares_, std::nullopt);
    }
    const Run::PartitionOf partition = [this](SlotId slot) { return partition_of(slot); };
    return with_changes ? run_->split(partition, decider_) : run_->reads(partition);
}

// An attempt without changes usually needs no entry, but there are two exceptions. A retry must
// leave its answer in the log: an earlier call of the same write may still arrive, find other
// values, and take effect after the client was told that nothing had changed. And a strong write
// promises that a second region has the state that it has found, which only an entry can prove.
bool Attempt::needs_entry() const {
    const auto here = parts_.partitions.replicas.here(group_);
    const auto may_be_retry = [&](const Member* member) {
        const model::Request& request = member->request;
        return request.writes() &&
               (request.is_repeated || !here ||
                partition::Retries::began_before(request.id, here->machine.now().reigns.last()));
    };
    return !shares_locks_ && replies_.front() &&
           (run_->has_changes() || is_strong_ || std::ranges::any_of(batch(), may_be_retry));
}

bool Attempt::needs_room() const {
    return std::ranges::any_of(batch(), [](const Member* member) {
        return std::ranges::any_of(member->request.ops, model::needs_room, &model::Op::action);
    });
}

// Asks each owner whether the attempt still has its locks there, and releases them. Even an error
// is confirmed in this way. If a lock was lost, the run may have seen one key before another
// transaction and a second key after it, and the error may come from that mixture.
Task<void> Attempt::confirm(std::map<SlotId, Share> shares) {
    CHECK(!failure_, "an earlier failure would hide a lost lock");
    std::vector<Owner*> asked;
    for (auto& [slot, owner] : owners_) {
        // The run has found a key expired that still lives by its owner's clock. A reader that
        // shares the lock could find it alive afterwards, so the next attempt locks it exclusively.
        if (shares_locks_ && shares[slot].expired_until > owner.reply.fetched.now) {
            batch().front()->shares_locks = false;
            co_return fail({Failure::Kind::kConflict, {Errc::kRetry, "a key is about to expire"}});
        }
        owner.call.step =
            partition::Prepare{.hold = owner.hold, .expired_until = shares[slot].expired_until};
        if (owner.hold != partition::Hold()) {  // Else it has refused the fetch.
            asked.push_back(&owner);
        }
    }
    co_await ask_all(asked, model::StepKind::kPrepared);
    for (const Owner* const owner : asked) {
        shown_ = std::max(shown_, owner->reply.at);
    }
    for (Result<model::Reply>& reply : replies_) {
        if (reply) {
            reply->at = reply->transacted = shown_;
        }
    }
}

// A refusal is confirmed too, since a request may have exceeded a limit only because it ran on keys
// whose locks were lost. But silence does not overturn it. A request that is too large may have
// stalled this node until it lost the lead, and a retry would stall the next leader too. So the
// refusal stands unless an owner says that a lock was lost.
Task<void> Attempt::confirm_refusal() {
    Failure refusal = *std::exchange(failure_, std::nullopt);
    co_await confirm({});
    if (!failure_ || failure_->kind != Failure::Kind::kConflict) {
        failure_ = std::move(refusal);
    }
}

// Says in a share of the changes where they come from. A failover lists the changes that it loses
// under the id of their request. The changes of a batch cannot be told apart by request, so they
// carry the id of the attempt.
void Attempt::describe(partition::Outcome& changes) const {
    changes.request = options_.id;
    changes.span = partition::span_of(start_.first.hlc, run_->last().hlc);
    changes.hints.is_strong = is_strong_;
    for (std::size_t i = 0; changes.labels && i < batch().size(); ++i) {
        changes.cause = std::max(changes.cause, batch()[i]->request.context.seen);
    }
    const model::Request& request = batch().front()->request;
    if (batch().size() == 1) {
        changes.request = request.id;
        changes.needs_from = request.needs_from;
        changes.client = request.context.client;
    } else if (changes.labels) {
        const bool is_of_one = std::ranges::all_of(batch(), [&request](const auto& member) {
            return member->request.context.client == request.context.client;
        });
        changes.client = is_of_one ? request.context.client : model::Client{.name = "(several)"};
    }
}

Result<partition::Prepare> Attempt::prepare_for(Share& share, const Owner& owner) {
    partition::Prepare prepare{.hold = owner.hold,
                               .committed_until = run_->last().hlc,
                               .expired_until = share.expired_until};
    if (share.keys.all.empty()) {
        CHECK(share.changes.encoded_set.empty(), "changes reach an owner only in an intent");
        CHECK(share.changes.messages.empty(), "messages reach an owner only in an intent");
        return prepare;
    }
    describe(share.changes);
    prepare.needs_room = needs_room();
    prepare.intent = {.attempt = options_.id,
                      .request = share.changes.request,
                      .decider = decider_,
                      .first = start_.first.hlc,
                      .last = run_->last(),
                      .keys = std::move(share.keys),
                      .changes = encode(share.changes)};
    if (prepare.intent->bytes() > partition::kIntentBytesMax) {
        return base::fail(
            Errc::kInvalid,
            "the transaction is too large: it writes {} bytes to a partition other "
            "than that of its first key, and at most {} are allowed; split it, or give "
            "its keys the same {{hash tag}}",
            prepare.intent->bytes(), partition::kIntentBytesMax);
    }
    return prepare;
}

Task<void> Attempt::commit(std::map<SlotId, Share> shares) {
    CHECK(!failure_);
    CHECK(!shares_locks_, "other readers may hold the same locks");
    CHECK(!has_prepared_, "an owner answers a second prepare with the intent of the first");
    CHECK(replies_.size() == batch().size(), "the decision logs an answer for each write");
    CHECK(owners_.contains(decider_), "only the holder of the first lock may decide");
    for (const auto& [slot, share] : shares) {
        CHECK(share.keys.all.empty() || owners_.contains(slot), "no owner would get these changes");
    }
    partition::Participant& participant = parts_.partitions.participant;
    Share& own = shares[decider_];
    describe(own.changes);
    partition::Decide decide{.decision = {.attempt = options_.id, .is_strong = is_strong_},
                             .above = run_->last().hlc,
                             .expired_until = own.expired_until,
                             .needs_room = needs_room() && !own.keys.all.empty(),
                             .changes = std::move(own.changes),
                             .keys = std::move(own.keys)};
    std::vector<Owner*> others;
    for (auto& [slot, owner] : owners_) {
        if (slot == decider_) {
            continue;
        }
        Result<partition::Prepare> prepare = prepare_for(shares[slot], owner);
        if (!prepare) {
            co_return fail_here(std::move(prepare).error());
        }
        if (prepare->intent) {
            decide.decision.owners.push_back(slot);
        }
        owner.call.step = *std::move(prepare);
        others.push_back(&owner);
    }
    // Once an owner has an intent, no older attempt may take the decider's locks: an inquiry would
    // find neither locks nor a decision, and the work of all owners would be lost.
    const Owner& decider = owner_at(decider_);
    if (!participant.hold_firm(group_, options_.id, decider.hold)) {
        co_return fail({Failure::Kind::kConflict, {Errc::kRetry, "it has lost its first lock"}});
    }
    co_await ask_all(others, model::StepKind::kPrepared);
    if (failure_) {
        co_return;
    }
    for (const Owner* const owner : others) {
        decide.above = std::max(decide.above, owner->reply.at);
    }
    for (std::size_t i = 0; i < batch().size(); ++i) {
        CHECK(replies_[i].has_value(), "a request that has failed may have left half its changes");
        if (batch()[i]->request.writes()) {
            decide.answers.push_back({&batch()[i]->request, &*replies_[i]});
        }
    }
    // Nothing waits between the append and the return, so the deadline cannot hide a decision.
    Result<partition::PendingWrite> pending = co_await world::with_deadline(
        parts_.world.scheduler(), parts_.world.mono_now() + kPrepareTimeout,
        participant.decide(group_, decider.call, decider.hold, decide));
    if (!pending) {
        co_return fail_here(std::move(pending).error());
    }
    pending_ = *std::move(pending);
    decision_ = std::move(decide.decision);
}

Task<Result<void>> Attempt::await_decision() {
    CHECK(decision_.has_value());
    using model::WriteLevel;
    const MonoTime began = parts_.world.mono_now();
    const model::Context context{.write_level = MUTANT(txn_skips_the_standbys) ? WriteLevel::kQuorum
                                                : is_strong_ ? WriteLevel::kStrong
                                                             : WriteLevel::kKeyspace};
    const Result<void> decided = co_await world::with_deadline(
        parts_.world.scheduler(), began + kPrepareTimeout,
        parts_.partitions.writes.await_step(group_, context, pending_));
    if (!decided) {
        co_return base::fail(Errc::kUnknown, decided.error().detail);
    }
    explain(began, {.kind = model::StepKind::kDecided,
                    .at = decision_->at,
                    .regions = pending_.reply.replicated_to});
    std::uint64_t regions = pending_.reply.replicated_to;
    for (const SlotId owner : decision_->owners) {
        regions &= owner_at(owner).reply.replicated_to;
    }
    for (Result<model::Reply>& reply : replies_) {
        reply->at = reply->transacted = decision_->at;  // Also for the members that only read.
        reply->replicated_to = regions;
    }
    co_return Result<void>();
}

Task<Result<void>> Attempt::await_true_time() {
    CHECK(!failure_);
    const MonoTime began = parts_.world.mono_now();
    const Hlc at = decision_ ? decision_->at : shown_;
    if (const auto passed = co_await parts_.partitions.replicas.commit_wait().await(at); !passed) {
        co_return base::fail(Errc::kUnknown, passed.error().detail);
    }
    explain(began, {.kind = model::StepKind::kCommitWait, .at = at});
    co_return Result<void>();
}

std::vector<partition::TxnCall> Attempt::abort() {
    CHECK(!decision_, "an appended decision may commit");
    CHECK(failure_.has_value(), "an attempt that has succeeded is answered, not aborted");
    parts_.partitions.participant.release(group_, options_.id);
    std::vector<partition::TxnCall> calls;
    for (auto& [slot, owner] : owners_) {
        if (slot != decider_) {
            owner.call.step = partition::Abort();
            calls.push_back(owner.call);
        }
    }
    return calls;
}

// ---- Calls

SlotId Attempt::partition_of(SlotId slot) const {
    return first_slot_of(options_.partitions, slot);
}

Attempt::Owner& Attempt::owner_at(SlotId partition) {
    if (const auto found = owners_.find(partition); found != owners_.end()) {
        return found->second;
    }
    const partition::TxnCall call{.keyspace = keyspace_,
                                  .policy_version = policy_version_,
                                  .slot = partition,
                                  .attempt = options_.id,
                                  .is_strong = is_strong_};
    return owners_.try_emplace(partition, call).first->second;
}

// The first failure ends all calls, so that the locks are freed at once.
Task<void> Attempt::ask_all(std::vector<Owner*> owners, model::StepKind kind) {
    CHECK(!decision_, "after the decision only the finisher calls the owners");
    const MonoTime began = parts_.world.mono_now();
    has_prepared_ = has_prepared_ || kind == model::StepKind::kPrepared;
    if (owners.size() == 1) {
        co_await ask(*owners.front());
    } else {
        world::Scope calls(parts_.world.scheduler());
        const auto ask_or_end = [&](Owner& owner) -> Task<void> {
            co_await ask(owner);
            if (failure_) {
                calls.cancel();
            }
        };
        for (Owner* const owner : owners) {
            calls.spawn("ask_owner", ask_or_end(*owner));
        }
        co_await calls.join();
    }
    if (!owners.empty() && !failure_ && (!is_large_ || has_prepared_)) {
        model::Step step{.kind = kind, .count = owners.size()};
        for (const Owner* const owner : owners) {
            step.regions |= owner->reply.replicated_to;
        }
        explain(began, std::move(step));
    }
}

Task<void> Attempt::ask(Owner& owner) {
    auto* const fetch = std::get_if<partition::Fetch>(&owner.call.step);
    const bool is_decider = owner.call.slot == decider_;
    do {
        const MonoTime now = parts_.world.mono_now();
        const auto is_given_up = [now](const Member* member) { return member->is_given_up(now); };
        if (fetch != nullptr && std::ranges::all_of(batch(), is_given_up)) {
            co_return fail_here({Errc::kRetry, "its client has gone"});
        }
        const auto budget = time::Budget::starting(now, fetch ? kFetchTimeout : kPrepareTimeout);
        Result<TxnReply> reply;
        if (is_decider) {
            reply = co_await world::with_deadline(
                parts_.world.scheduler(), budget.deadline(),
                parts_.partitions.participant.serve(group_, owner.call));
        } else {
            reply = co_await parts_.coordinator.ask_partition(owner.call, budget);
        }
        if (!reply && (is_decider || is_refusal(reply.error().code))) {
            co_return fail_here(std::move(reply).error());
        }
        if (!reply) {
            co_return fail({Failure::Kind::kSilence, std::move(reply).error(), owner.call.slot});
        }
        owner.reply = *std::move(reply);
        if (fetch != nullptr && owner.reply.fetched.hold != partition::Hold()) {
            fetch->hold = owner.hold = owner.reply.fetched.hold;
        }
    } while (owner.reply.status == TxnReply::Status::kBusy);
    if (owner.reply.status == TxnReply::Status::kLost) {
        fail({Failure::Kind::kConflict,
              {Errc::kRetry,
               fmt::format("it has lost its locks in the partition of slot {}", owner.call.slot)}});
    }
}

void Attempt::fail(Failure failure) {
    if (!failure_) {
        failure_ = std::move(failure);
    }
}

// No decision is appended, so the outcome is known, whatever became of the call that failed.
void Attempt::fail_here(Error error) {
    if (is_refusal(error.code)) {
        fail({Failure::Kind::kRefusal, std::move(error)});
    } else {
        error.code = error.code == Errc::kUnknown ? Errc::kRetry : error.code;
        fail({Failure::Kind::kLocal, std::move(error)});
    }
}

void Attempt::explain(MonoTime began, model::Step step) {
    step.node = parts_.world.node();
    step.group = group_;
    step.span = model::Span::of(began, parts_.world.mono_now());
    for (Member* const member : batch()) {
        if (member->how) {
            member->how->add(step);
        }
    }
}

// ---- Steps 1 and 2

Task<void> Attempt::evaluate() {
    WantedKeys known = std::exchange(batch().front()->known, {});
    while (!failure_) {
        const bool is_whole = run_batch();
        WantedKeys missing = fetched_.take_missing();
        if (batch().empty()) {
            fail_here({Errc::kRetry, "all requests have left"});
        } else if (is_whole && missing.empty()) {
            const Result<bool> stays = partition::stays_in_tick(start_.first.hlc, run_->last().hlc);
            if (!stays) {
                replies_.front() = std::unexpected(stays.error());
            }
            if (!replies_.front() || *stays) {
                co_return;
            }
            floor_ = partition::end_of_tick(start_.first.hlc);
        } else if (is_whole) {
            if (owners_.contains(decider_) && options_.silent.empty()) {
                missing.merge(std::exchange(known, {}));
            }
            ++counts_.fetches;
            ++rounds_;
            co_await fetch(std::move(missing));
        }
    }
}

// The entries of all steps are stamped above the commit stamp, so only the driver needs a bound.
Result<void> Attempt::follow_true_time() {
    partition::LocalReplicas& replicas = parts_.partitions.replicas;
    has_commit_wait_ = TRY(replicas.here(group_)).machine.now().state.commit_wait;
    const auto writes = [](const Member* member) { return member->request.writes(); };
    if (has_commit_wait_ && std::ranges::any_of(batch(), writes)) {
        floor_ = std::max(floor_, TRY(replicas.commit_wait().floor()));
    }
    return {};
}

void Attempt::prepare_start() {
    start_.first.hlc = Hlc{std::max(floor_, start_.now).end_of_micro().word + 1};
    start_.notified = parts_.partitions.replicas.options().notified();
    start_.feature_level = parts_.partitions.replicas.options().feature_level();
    const auto here = parts_.partitions.replicas.here(group_);
    start_.has_journal = here && here->machine.now().state.journal_ms > 0;
}

// An only partition lists its keys itself, and serializably. A COMMIT must give the answers that
// its snapshot gave, and that has listed nothing. The pages of a parent lack its children's keys.
bool Attempt::lists_by_pages(const Member& member) const {
    if (options_.partitions.size() == 1 || member.request.replay) {
        return false;
    }
    const auto here = parts_.partitions.replicas.here(group_);
    return !here || here->machine.now().state.prefixes.ceded.empty();
}

// Also finds out whether the request is large.
Result<model::Reply> Attempt::run_member(Member& member) {
    if (member.refusal) {
        model::Reply reply = TRY(run_->add({.ops = {{member.request.ops[0].key, model::Look{}}}}));
        const std::string& why = member.refusal->detail;
        const bool has_code = !why.empty() && why[0] >= 'A' && why[0] <= 'Z';
        reply.answers = {{.answer = Error{Errc::kInvalid, (has_code ? "" : "ERR ") + why}}};
        return reply;
    }
    const std::size_t missed = fetched_.missing().size();
    fetched_.work() = {.most = parts_.partitions.replicas.options().work_at_once};
    Result<model::Reply> reply = run_->add(member.request);
    const bool needs_pages = lists_by_pages(member) && fetched_.take_refused_listing();
    member.is_large = std::exchange(fetched_.work(), {}).is_exceeded() || rounds_ > kRoundsMax ||
                      needs_pages || fetched_.missing().size() - missed >= kLargeFromKeys;
    return reply;
}

// Returns false if the attempt has failed, or members have left and the others must run again.
bool Attempt::run_batch() {
    CHECK(!is_large_);
    CHECK(fetched_.missing().empty(), "a run must not inherit what the one before has missed");
    prepare_start();
    run_ = std::make_unique<Run>(fetched_, start_);
    replies_.clear();
    for (std::size_t i = 0; i < batch().size(); ++i) {
        const bool was_complete = fetched_.missing().empty();
        const MonoTime began = parts_.world.mono_now();
        replies_.push_back(run_member(*batch()[i]));
        has_stalled_ = !replies_.back() && !commands::is_failed_step(replies_.back().error()) &&
                       parts_.world.mono_now() - began >= kSlowRun;
        if (const auto silence = silence_among_missing(); silence || batch()[i]->is_large) {
            Member& member = *batch()[i];
            std::erase(options_.batch, &member);
            options_.leave(member, silence);
            return false;
        }
        // The limits of a workspace count for all members together. And a snapshot is as of the end
        // of a microsecond, so it shows the batch whole only if its stamps stay in one.
        const bool is_complete = fetched_.missing().empty();
        const bool is_too_much =
            is_complete ? !replies_.back() || run_->last().hlc > start_.first.hlc.end_of_micro()
                        : was_complete && rounds_ > kTxnBatchRoundsMax;
        if (is_too_much) {
            cut_batch(std::max<std::size_t>(i, 1));
            return i == 0;
        }
    }
    return true;
}

std::optional<Error> Attempt::silence_among_missing() const {
    for (auto key = fetched_.missing().begin();
         !options_.silent.empty() && key != fetched_.missing().end(); ++key) {
        const SlotId slot = model::slot_of(key->first);
        if (partition_of(slot) != decider_ &&
            std::ranges::count(options_.silent, partition_of(slot)) > 0) {
            return Error{
                Errc::kRetry,
                fmt::format("the transaction needs the partition of slot {}, which does not answer",
                            slot)};
        }
    }
    return std::nullopt;
}

void Attempt::cut_batch(std::size_t size) {
    for (; batch().size() > size; options_.batch.pop_back()) {
        options_.leave(*batch().back(), std::nullopt);
    }
}

// The first round asks only the decider. An attempt that waits for its first key, which is often a
// hot one, therefore holds no locks in other partitions.
Task<void> Attempt::fetch(WantedKeys wanted) {
    CHECK(!has_prepared_, "two-phase locking takes no lock after it has released one");
    const bool is_first = !owners_.contains(decider_);
    std::vector<Owner*> asked;
    for (auto& [slot, keys] : by_partition(options_.partitions, std::move(wanted))) {
        if (is_first && slot != decider_) {
            continue;
        }
        Owner& owner = *asked.emplace_back(&owner_at(slot));
        owner.call.step = partition::Fetch{age_, owner.hold, std::move(keys), shares_locks_};
    }
    co_await ask_all(asked, model::StepKind::kFetched);
    if (is_first && !failure_) {
        start_.now = owner_at(decider_).reply.fetched.now;
        start_.lag = parts_.clock.lag();
        start_.first.origin = owner_at(decider_).reply.fetched.origin;
    }
    for (auto owner = asked.begin(); owner != asked.end() && !failure_; ++owner) {
        if (Result<void> taken = take(**owner); !taken) {
            fail_here(std::move(taken).error());
        }
    }
}

// Returns the time against which the floors of other partitions are judged. This node's own stamps
// may be ahead of its wall clock. A floor up to them does no harm, as it writes that late anyway.
Hlc Attempt::latest_here() const {
    return std::max(Hlc::at(parts_.clock.stamping_wall()), parts_.clock.last());
}

// A transaction is stamped above the floors of all its owners, so it would spread the stamps of a
// clock that is far ahead to every partition that it touches. It is refused instead. Such stamps
// stay ahead for longer than a client would wait, so the refusals here and in take() are final for
// the coordinator. The client may still try again later.
Result<void> Attempt::raise_floor(Hlc floor, Hlc now, std::optional<SlotId> partition) {
    if (floor > now.ahead_by(time::SkewLimits{}.refusal)) {
        return base::fail(
            Errc::kInvalid,
            "TRYAGAIN {} has timestamps up to {}, but the clock of node {} shows {}; "
            "wait until then",
            partition ? fmt::format("the partition of slot {}", *partition) : "a partition",
            to_string(floor.physical()), parts_.world.node(), to_string(now.physical()));
    }
    floor_ = std::max(floor_, floor);
    return {};
}

Result<void> Attempt::take(Owner& owner) {
    partition::Fetched& fetched = owner.reply.fetched;
    const Hlc now = latest_here();
    TRY(raise_floor(fetched.floor, now, owner.call.slot));
    // The commit stamp would carry this node's lead into a partition that does not have it.
    if (parts_.clock.is_ahead() && fetched.floor.ahead_by(clock::kAheadFrom) < now) {
        return base::fail(
            Errc::kInvalid,
            "TRYAGAIN the timestamps of node {} are ahead until {}, so it coordinates "
            "no transaction with other nodes; see `distkv cluster status`",
            parts_.world.node(), to_string(now.physical()));
    }
    if (fetched.floor >= fetched.seen.newest()) {  // Else it has locked nothing new.
        start_.seen.join(fetched.seen);
    }
    // One time decides for the whole run which keys have expired, but the owners' clocks differ. It
    // must be late enough for two things. A key that its owner already treats as expired must not
    // come back. And the last change of a key may have removed it, or a field, because it had
    // expired; the run must not see that removal at a time before the deadline.
    start_.now = std::max(start_.now, std::min(owner.reply.at, fetched.now));
    for (const auto& [name, key] : fetched.keys) {
        if (key.core) {
            start_.now = std::max(start_.now,
                                  partition::gone_since(crdt::header_of(*key.core), fetched.now));
        }
    }
    // Only the keys that were asked for are known to be locked, whatever else a reply contains.
    const WantedKeys& asked = std::get<partition::Fetch>(owner.call.step).keys;
    std::erase_if(fetched.keys, [&asked](const auto& key) { return !asked.contains(key.first); });
    return fetched_.add(std::move(fetched.keys));
}

}  // namespace distkv::txn
