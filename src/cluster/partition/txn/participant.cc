// Steps 3 to 5 of a transaction, and the ways to end one that has failed.
#include "partition/txn/participant.h"

#include "partition/replica/route.h"

namespace distkv::partition {

using Status = TxnReply::Status;

namespace {

// A fetch that has waited this long for locks says so, or its driver would take it for silence.
constexpr Duration kBusyAfter = std::chrono::milliseconds(250);
constexpr Duration kLapsedKeptFor = std::chrono::seconds(6);

constexpr std::size_t kFreedAtOnce = 400;  // Locks.

TryResult ending(TxnReply& reply, Status status) {
    reply.status = status;
    return {Answered{}};
}

Outcome outcome_of(const TxnCall& call, std::vector<TxnStep> steps) {
    return {.hints = {.is_strong = call.is_strong}, .steps = std::move(steps)};
}

// A prefix may have been ceded since the keys were locked.
Result<void> check_prefixes(const GroupState& state, const WrittenKeys& keys) {
    for (const WrittenKeys::Key& key : keys.all) {
        TRY(check_prefix(state, key.name));
    }
    return {};
}

}  // namespace

Locks::Holder* Participant::Home::holder(const AttemptId& attempt, const Hold& hold) const {
    Locks::Holder* const found = leading.locks.find(attempt);
    const bool is_same =
        found != nullptr && hold == Hold{leading.tenure.term, leading.tenure.epoch, found->number};
    return is_same ? found : nullptr;
}

Result<Participant::Home> Participant::home_for(GroupId id, const TxnCall& call) {
    const LocalReplica here = TRY(replicas_.here(id));
    Leading& leading = *TRY(replicas_.lead(id, here));
    const GroupState& state = here.machine.now().state;
    TRY(check_route(state, call.keyspace, call.policy_version));
    TRY(check_slot(state, call.slot));
    TRY(standbys_.check_permission(id, here));
    return Home{id, here, leading};
}

// A step looks only at the applied state. So it first waits for a pending change of the group's
// state, and for a pending entry of its own attempt.
std::optional<TryResult> Participant::earlier_entry(const Home& home, const AttemptId& attempt) {
    if (home.leading.proposals.state()) {
        return home.await(home.leading.proposals.state_index());
    }
    const auto index = home.leading.writes.index_of(attempt);
    return index ? std::optional(home.await(*index)) : std::nullopt;
}

// A large transaction sends a heavy step to many partitions at once. Together they would hold the
// reactor, and so would their entries. So each begins when the last has had time to end.
std::optional<MonoTime> Participant::turn_for(GroupId id, const TxnCall& call) {
    Leading* const leading = replicas_.last_led(id);
    const StoreMachine* const machine = store_.find(id);
    if (leading == nullptr || machine == nullptr || std::holds_alternative<Fetch>(call.step) ||
        std::holds_alternative<Inquire>(call.step)) {
        return std::nullopt;
    }
    const Locks::Holder* const holder = leading->locks.find(call.attempt);
    const Intent* const intent = machine->now().transactions.intent_of(call.attempt);
    const Duration takes = 4us * (holder == nullptr ? 0 : std::ssize(holder->keys)) +
                           100ns * (intent == nullptr ? 0 : std::ssize(intent->changes));
    if (takes < 500us) {
        return std::nullopt;
    }
    const MonoTime now = world_.mono_now();
    const MonoTime turn = std::clamp(next_turn_, now, now + kLockLapse / 2);
    next_turn_ = turn + std::min<Duration>(takes, 15ms);
    return turn;
}

Task<Result<TxnReply>> Participant::serve(GroupId id, const TxnCall& call) {
    const MonoTime began = world_.mono_now();
    const model::Context context{.write_level = call.is_strong ? model::WriteLevel::kStrong
                                                               : model::WriteLevel::kKeyspace};
    const bool is_abort = std::holds_alternative<Abort>(call.step);
    if (const auto* const past = std::get_if<FetchPast>(&call.step)) {
        CO_TRY(co_await close_past(id, past->as_of));
    }
    if (const auto turn = turn_for(id, call)) {
        co_await world_.sleep_until(*turn);
    }
    TxnReply reply;
    for (Tries tries(replicas_, id);;) {
        // The other steps may be answered without an entry, and are strong reads then.
        if (!is_abort && !std::holds_alternative<Fetch>(call.step)) {
            static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
        }
        const Home home = CO_TRY(home_for(id, call));
        const auto step = [&](const auto& each) { return try_step(home, call, each, reply); };
        std::optional<TryResult> tried = earlier_entry(home, call.attempt);
        if (!tried) {
            tried = CO_TRY(std::visit(step, call.step));
        }
        if (auto* pending = std::get_if<PendingWrite>(&tried->result)) {
            const model::Context alone{.write_level = model::WriteLevel::kQuorum};
            CO_TRY(co_await writes_.await_step(
                id, is_abort || MUTANT(txn_skips_the_standbys) ? alone : context, *pending));
            reply.at = pending->reply.at;
            reply.replicated_to = pending->reply.replicated_to;
            co_return reply;
        }
        if (std::holds_alternative<AwaitLock>(tried->result) &&
            world_.mono_now() - began >= kBusyAfter) {
            tried = ending(reply, Status::kBusy);
        }
        if (std::holds_alternative<Answered>(tried->result)) {
            co_return reply;
        }
        CO_TRY(co_await tries.wait(*tried));
    }
}

// ---- Step 3

// Once a transaction has committed, an owner must be able to finish it. So all reasons to refuse
// its changes are checked here, before the intent or the decision is logged.
Result<std::optional<TryResult>> Participant::check_room(const Home& home, bool needs_room,
                                                         std::size_t record_bytes) {
    if (home.record().transactions.bytes() + home.leading.locks.logged_bytes() + record_bytes >
        kTransactionsBytesMax) {
        return fail(Errc::kRetry, "the partition has too many unfinished transactions");
    }
    return writes_.admit_step(home.id, home.leading, home.here, needs_room);
}

void Participant::note_logged(const Home& home, Locks::Holder& holder, const WrittenKeys& keys,
                              const PendingWrite& pending, std::size_t record_bytes) {
    // A Clear waits for all locks, and no lock is given until the Clear is applied.
    CHECK(!home.leading.writes.pending_clear(home.record().mark.at.index) ||
          MUTANT(partition_trusts_a_lost_lock));
    CHECK(pending.at.index > home.record().mark.at.index, "the locks last until that is applied");
    replicas_.wake(home.id,
                   home.leading.locks.note_logged(holder, keys, pending.at.index, record_bytes));
}

Result<TryResult> Participant::try_step(const Home& home, const TxnCall& call,
                                        const Prepare& prepare, TxnReply& reply) {
    if (const Intent* const prepared = home.record().transactions.intent_of(call.attempt)) {
        return home.rest_on(prepared->at);
    }
    Locks::Holder* holder = home.holder(call.attempt, prepare.hold);
    if (holder == nullptr && MUTANT(partition_trusts_a_lost_lock)) {
        replicas_.unlock(home.id, home.leading, call.attempt);
        holder = &home.leading.locks.add(call.attempt, {});
    }
    if (holder == nullptr) {
        return ending(reply, Status::kLost);
    }
    home.leading.promises.raise_expired_until(prepare.expired_until);
    if (!prepare.intent) {
        return confirm(home, call, prepare);
    }
    TRY(check_prefixes(home.record().state, prepare.intent->keys));
    const std::size_t bytes = prepare.intent->bytes();
    if (auto waits = TRY(check_room(home, prepare.needs_room, bytes))) {
        return *std::move(waits);
    }
    // Eviction frees the lapsed locks of the keys that it looks at. So `holder` may be gone by now,
    // and one of its keys too.
    if (home.leading.locks.find(call.attempt) == nullptr) {
        return ending(reply, Status::kLost);
    }
    Intent intent = *prepare.intent;
    if (auto waits = TRY(
            proposer_.stamp_step(home.leading, home.here, prepare.committed_until, intent.at))) {
        return *std::move(waits);
    }
    const Hlc at = intent.at;
    PendingWrite pending =
        TRY(proposer_.append_step(home.id, home.leading, call.attempt, at,
                                  {outcome_of(call, {{.what = std::move(intent)}})}));
    note_logged(home, *holder, prepare.intent->keys, pending, bytes);
    return TryResult{std::move(pending)};
}

// The keys were only read. The next write to them must be stamped above the transaction, and find
// the same keys expired. This leader ensures that by its floor. Later leaders are bound by the
// ceiling or by the last write, and if both are too low, an empty entry is logged to bind them.
Result<TryResult> Participant::confirm(const Home& home, const TxnCall& call,
                                       const Prepare& prepare) {
    const Hlc promised = std::max(prepare.committed_until, prepare.expired_until);
    const Hlc ceiling = home.here.group.core.ceiling();
    if (promised != Hlc{}) {
        home.leading.promises.raise_floor(promised);
        replicas_.renew_ceiling(home.id, home.leading, ceiling, promised);
    }
    Hlc at;
    if (promised <= std::max(ceiling, home.record().seen.newest()) && !call.is_strong) {
        at = promised > ceiling ? home.record().seen.newest()
                                : StandbyGate::acknowledged(home.leading, home.record());
        for (const Bytes& key : home.leading.locks.find(call.attempt)->keys) {
            at = std::max(at, home.here.machine.last_written(key));
        }
        replicas_.unlock(home.id, home.leading, call.attempt);
        return home.rest_on(at);
    }
    if (auto waits = TRY(proposer_.stamp_step(home.leading, home.here, promised, at))) {
        return *std::move(waits);
    }
    PendingWrite pending =
        TRY(proposer_.append_step(home.id, home.leading, call.attempt, at, {outcome_of(call, {})}));
    replicas_.unlock(home.id, home.leading, call.attempt);
    return TryResult{std::move(pending)};
}

// ---- Step 4

bool Participant::hold_firm(GroupId id, const AttemptId& attempt, const Hold& hold) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    Locks::Holder* const holder =
        leading ? Home{id, *replicas_.here(id), **leading}.holder(attempt, hold) : nullptr;
    if (holder != nullptr) {
        holder->is_firm = true;
    }
    return holder != nullptr;
}

void Participant::release(GroupId id, const AttemptId& attempt) {
    if (Leading* const leading = replicas_.last_led(id)) {
        replicas_.unlock(id, *leading, attempt);
    }
}

bool Participant::has_run(GroupId id, const model::ProposalId& request) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    if (!leading) {
        return false;  // Then nothing is decided here either.
    }
    const auto answer = store_.find(id)->now().remembered.find(request);
    return !answer || *answer || (*leading)->writes.index_of(request);
}

// Frees the locks on keys that a large transaction has only read. The decision would free them all
// at once, and hold up the reactor, so they go in steps before it. Unlike confirm(), this needs no
// ceiling: under another leader the attempt cannot commit.
Task<Result<void>> Participant::free_read_keys(GroupId id, const TxnCall& call, const Hold& hold,
                                               const Decide& decide) {
    CHECK(std::ranges::is_sorted(decide.keys.all, {}, &WrittenKeys::Key::name));
    for (std::size_t unseen = SIZE_MAX; unseen > 0; co_await world_.pace(world::Share::kHalf)) {
        const Home home = CO_TRY(home_for(id, call));
        Locks::Holder* const holder = home.holder(call.attempt, hold);
        if (holder == nullptr) {
            break;
        }
        home.leading.promises.raise_floor(decide.above);
        home.leading.promises.raise_expired_until(decide.expired_until);
        replicas_.wake(id,
                       home.leading.locks.free_read(*holder, decide.keys, unseen, kFreedAtOnce));
    }
    co_return Result<void>();
}

Task<Result<PendingWrite>> Participant::decide(GroupId id, const TxnCall& call, const Hold& hold,
                                               Decide& decide) {
    if (const Locks::Holder* const holder = CO_TRY(home_for(id, call)).holder(call.attempt, hold);
        holder != nullptr && holder->keys.size() > decide.keys.all.size() + kFreedAtOnce) {
        CO_TRY(co_await free_read_keys(id, call, hold, decide));
    }
    for (Tries tries(replicas_, id);;) {
        const Home home = CO_TRY(home_for(id, call));
        std::optional<TryResult> tried = earlier_entry(home, call.attempt);
        if (!tried) {
            tried = CO_TRY(try_decide(home, hold, decide));
        }
        if (auto* pending = std::get_if<PendingWrite>(&tried->result)) {
            co_return std::move(*pending);
        }
        CO_TRY(co_await tries.wait(*tried));
    }
}

Result<TryResult> Participant::try_decide(const Home& home, const Hold& hold, Decide& decide) {
    Decision& decision = decide.decision;
    Locks::Holder* const holder = home.holder(decision.attempt, hold);
    if (holder == nullptr) {
        return fail(Errc::kRetry, "the leader of the primary has changed");
    }
    for (const Decide::Answer& answer : decide.answers) {
        if (has_run(home.id, answer.request->id)) {
            return fail(Errc::kRetry, "a retry of the request has run meanwhile");
        }
    }
    TRY(check_prefixes(home.record().state, decide.keys));
    if (auto waits = TRY(check_room(home, decide.needs_room, decision.bytes()))) {
        return *std::move(waits);
    }
    home.leading.promises.raise_expired_until(decide.expired_until);
    if (auto waits =
            TRY(proposer_.stamp_step(home.leading, home.here, decide.above, decision.at))) {
        return *std::move(waits);
    }
    CHECK(home.leading.locks.find(decision.attempt) == holder, "eviction frees no firm lock");
    CHECK(decision.at > decide.above || MUTANT(partition_stamps_go_back), "it follows all intents");
    std::vector<Outcome> outcomes(1);
    outcomes[0] = std::move(decide.changes);
    outcomes[0].steps = {{.what = decision}};
    for (const auto& [request, reply] : decide.answers) {
        reply->at = reply->transacted = decision.at;
        Outcome& own = request->id == outcomes[0].request ? outcomes[0] : outcomes.emplace_back();
        own.request = request->id;
        own.needs_from = request->needs_from;
        own.answer = proposer_.answer_to_log(home.id, home.leading, request->id, *reply);
    }
    PendingWrite pending = TRY(proposer_.append_step(
        home.id, home.leading, decision.attempt, decision.at, std::move(outcomes), decide.keys));
    note_logged(home, *holder, decide.keys, pending, decision.bytes());
    return TryResult{std::move(pending)};
}

// ---- Step 5

Result<TryResult> Participant::try_step(const Home& home, const TxnCall& call, const Finish& finish,
                                        TxnReply& /*reply*/) {
    const Intent* const intent = home.record().transactions.intent_of(call.attempt);
    if (intent == nullptr) {  // It is finished, but perhaps not at the standbys.
        return home.rest_on(home.record().seen.newest());
    }
    Hlc at;
    if (auto waits = TRY(proposer_.stamp_step(home.leading, home.here, finish.decided_at, at))) {
        return *std::move(waits);
    }
    std::vector<Outcome> outcomes(1);
    outcomes[0] = TRY(skim_outcome(intent->changes));
    outcomes[0].steps = {{.removes = true, .what = intent->without_changes()}};
    outcomes[0].decided_at = home.record().state.journal_ms > 0 ? finish.decided_at : Hlc{};
    return TryResult{TRY(proposer_.append_step(home.id, home.leading, call.attempt, at,
                                               std::move(outcomes), intent->keys))};
}

Result<void> Participant::forget(GroupId id, std::span<const AttemptId> attempts, Hlc finished_at) {
    const LocalReplica here = TRY(replicas_.here(id));
    Leading& leading = *TRY(replicas_.lead(id, here));
    TRY(standbys_.check_permission(id, here));
    const auto& decisions = here.machine.now().transactions.decisions();
    std::vector<Outcome> outcomes(1);
    for (const AttemptId& attempt : attempts) {
        if (const auto found = decisions.find(attempt); found != decisions.end()) {
            outcomes[0].steps.push_back({.removes = true, .what = found->second});
        }
    }
    // One entry at a time: if a cut took back only the second of two, the decision would return.
    constexpr AttemptId kForgetting{.sequence = 1};
    Hlc at;
    if (leading.proposals.state() || leading.writes.index_of(kForgetting) ||
        TRY(proposer_.stamp_step(leading, here, finished_at, at))) {
        return fail(Errc::kRetry, "the partition is busy");
    }
    if (!outcomes[0].steps.empty()) {
        static_cast<void>(
            TRY(proposer_.append_step(id, leading, kForgetting, at, std::move(outcomes))));
    }
    return {};
}

// ---- Tries that fail

Result<TryResult> Participant::try_step(const Home& home, const TxnCall& call,
                                        const Abort& /*abort*/, TxnReply& reply) {
    replicas_.unlock(home.id, home.leading, call.attempt);
    const Intent* const intent = home.record().transactions.intent_of(call.attempt);
    if (intent == nullptr) {
        return ending(reply, Status::kDone);
    }
    Hlc at;
    if (auto waits = TRY(proposer_.stamp_step(home.leading, home.here, {}, at))) {
        return *std::move(waits);
    }
    const Outcome outcome{.steps = {{.removes = true, .what = *intent}}};
    return TryResult{
        TRY(proposer_.append_step(home.id, home.leading, call.attempt, at, {outcome}))};
}

// Only an attempt with locks here can decide, and it keeps them until its decision is applied.
Result<TryResult> Participant::try_step(const Home& home, const TxnCall& call,
                                        const Inquire& /*inquire*/, TxnReply& reply) {
    const bool lives = home.leading.locks.find(call.attempt) != nullptr ||
                       home.record().transactions.decisions().contains(call.attempt);
    reply.status = lives ? Status::kDone : Status::kLost;
    return home.rest_on(home.record().seen.newest());
}

void Participant::drop_lapsed(GroupId id) {
    Leading* const leading = replicas_.last_led(id);
    if (leading == nullptr) {
        return;
    }
    std::vector<AttemptId> lapsed;
    for (const auto& [attempt, holder] : leading->locks.holders()) {
        if (holder.has_lapsed(world_.mono_now() - kLapsedKeptFor)) {
            lapsed.push_back(attempt);
        }
    }
    for (const AttemptId& attempt : lapsed) {
        world_.mark(world::Mark::kLockLapsed);
        replicas_.unlock(id, *leading, attempt);
    }
}

}  // namespace distkv::partition
