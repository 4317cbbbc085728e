#include "txn/finisher.h"

#include "world/deadline.h"

namespace distkv::txn {

using partition::Decision;
using partition::TxnCall;
using partition::TxnReply;

namespace {

constexpr Duration kRoundEvery = std::chrono::milliseconds(500);
constexpr Duration kFinishTimeout = std::chrono::seconds(3);  // A later round tries again.

}  // namespace

Task<void> Finisher::run() {
    for (;;) {
        co_await parts_.world.sleep_aligned(kRoundEvery);
        ++round_;
        for (const GroupId group : parts_.partitions.replicas.host().groups()) {
            parts_.partitions.participant.drop_lapsed(group);
            look_at(group);
        }
        std::erase_if(known_, [this](const auto& each) {
            return !each.second.is_busy && each.second.seen_in != round_;
        });
    }
}

bool Finisher::is_due(const Name& name) {
    const auto [place, is_new] = known_.try_emplace(name);
    Known& known = place->second;
    known.seen_in = round_;
    const bool is_due = !is_new && !known.is_busy && known.finished_at == Hlc{};
    known.is_busy = known.is_busy || is_due;
    return is_due;
}

void Finisher::look_at(GroupId group) {
    partition::LocalReplicas& replicas = parts_.partitions.replicas;
    const partition::StoreMachine* const machine = replicas.store().find(group);
    if (machine == nullptr || machine->now().transactions.bytes() == 0 ||
        !machine->now().state.is_home() || !replicas.lead_now(group)) {
        return;
    }
    const partition::Record& record = machine->now();
    TxnCall here{.keyspace = record.state.keyspace,
                 .policy_version = record.state.policy_version,
                 .slot = record.state.slots.from};
    for (const auto& [attempt, intent] : record.transactions.intents()) {
        here.attempt = attempt;
        if (is_due({group, attempt})) {
            tasks_.spawn("inquire", inquire(group, here, intent.decider));
        }
    }
    std::vector<partition::AttemptId> finished;
    Hlc finished_at;
    for (const auto& [attempt, decision] : record.transactions.decisions()) {
        here.attempt = attempt;
        if (is_due({group, attempt})) {
            tasks_.spawn("resume", resume(group, here, decision));
        } else if (const Known& known = known_[{group, attempt}]; known.finished_at.word > 0) {
            finished.push_back(attempt);
            finished_at = std::max(finished_at, known.finished_at);
        }
    }
    if (!finished.empty()) {
        static_cast<void>(parts_.partitions.participant.forget(group, finished, finished_at));
    }
}

Task<Result<TxnReply>> Finisher::ask(TxnCall call) {
    return parts_.coordinator.ask_partition(
        std::move(call), time::Budget::starting(parts_.world.mono_now(), kFinishTimeout));
}

// ---- As a decider

void Finisher::finish(GroupId decider, KeyspaceId keyspace, Decision decision) {
    CHECK(decision.at != Hlc{}, "only a logged decision lets owners apply their intents");
    if (decision.owners.empty()) {
        return;
    }
    // A round may have taken it up already, if the standbys were slow.
    if (!std::exchange(known_[{decider, decision.attempt}].is_busy, true)) {
        tasks_.spawn("finish", finish_owners(decider, keyspace, std::move(decision)));
    }
}

// Finishes a decision that a round has found. The standbys may still lack it, and a failover would
// then lose the decision but keep what the owners have applied. So this first inquires at its own
// partition, which answers only when the standbys have all that it has logged.
Task<void> Finisher::resume(GroupId decider, TxnCall call, Decision decision) {
    call.is_strong = decision.is_strong;
    call.step = partition::Inquire();
    const Result<TxnReply> reply = co_await world::with_deadline(
        parts_.world.scheduler(), parts_.world.mono_now() + kFinishTimeout,
        parts_.partitions.participant.serve(decider, call));
    if (!reply || reply->status != TxnReply::Status::kDone) {
        CHECK(known_.at({decider, call.attempt}).is_busy, "one task at a time works on a decision");
        known_.at({decider, call.attempt}).is_busy = false;
        co_return;
    }
    ++counts_.resumed;
    parts_.world.mark(world::Mark::kDecisionResumed);
    if (MUTANT(txn_forgets_decisions)) {
        decision.owners.clear();
    }
    co_await finish_owners(decider, call.keyspace, std::move(decision));
}

Task<void> Finisher::finish_owners(GroupId decider, KeyspaceId keyspace, Decision decision) {
    std::size_t left = decision.owners.size();
    Hlc finished_at = decision.at;
    const auto finish_at = [&](SlotId owner) -> Task<void> {
        const Result<TxnReply> reply = co_await ask({.keyspace = keyspace,
                                                     .slot = owner,
                                                     .attempt = decision.attempt,
                                                     .is_strong = decision.is_strong,
                                                     .step = partition::Finish{decision.at}});
        if (reply) {
            --left;
            finished_at = std::max(finished_at, reply->at);
        }
    };
    world::Scope calls(parts_.world.scheduler());
    for (const SlotId owner : decision.owners) {
        calls.spawn("finish_owner", finish_at(owner));
    }
    co_await calls.join();
    Known& known = known_.at({decider, decision.attempt});
    CHECK(known.is_busy, "one task at a time works on a decision");
    known.is_busy = false;
    known.finished_at = left == 0 ? finished_at : Hlc{};
}

// ---- Attempts that have failed

void Finisher::abort(std::vector<TxnCall> calls) {
    constexpr auto kTell = [](Finisher& finisher, TxnCall call) -> Task<void> {
        static_cast<void>(co_await finisher.ask(std::move(call)));
    };
    for (TxnCall& call : calls) {
        CHECK(std::holds_alternative<partition::Abort>(call.step));
        tasks_.spawn("abort", kTell(*this, std::move(call)));
    }
}

// Asks the decider about an intent, and aborts the intent if the attempt can no longer commit.
// Otherwise there is nothing to do here: if the attempt commits, its decider sends the finish.
Task<void> Finisher::inquire(GroupId owner, TxnCall here, SlotId decider) {
    const Result<TxnReply> reply = co_await ask({.keyspace = here.keyspace,
                                                 .slot = decider,
                                                 .attempt = here.attempt,
                                                 .step = partition::Inquire()});
    const partition::StoreMachine* const machine = parts_.partitions.replicas.store().find(owner);
    if (reply && reply->status == TxnReply::Status::kLost && machine != nullptr &&
        machine->now().transactions.intent_of(here.attempt) != nullptr) {
        ++counts_.abandoned;
        parts_.world.mark(world::Mark::kIntentAborted);
        here.step = partition::Abort();
        static_cast<void>(co_await world::with_deadline(
            parts_.world.scheduler(), parts_.world.mono_now() + kFinishTimeout,
            parts_.partitions.participant.serve(owner, here)));
    }
    CHECK(known_.at({owner, here.attempt}).is_busy, "one task at a time works on an intent");
    known_.at({owner, here.attempt}).is_busy = false;
}

}  // namespace distkv::txn
