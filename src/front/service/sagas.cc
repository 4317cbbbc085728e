#include "service/sagas.h"

namespace distkv::service {

using commands::Saga;
using commands::SagaAnswer;

namespace {

constexpr Duration kSagaPauseMin = std::chrono::milliseconds(10);
constexpr Duration kSagaPauseMax = std::chrono::seconds(2);
constexpr Duration kSagaStall = std::chrono::seconds(1);

constexpr ByteView kSagaLacksUser = "its user is deleted, off, or without rights in the keyspace";
constexpr ByteView kSagaFails = "a compensation fails, or the saga is damaged";

}  // namespace

Task<Result<SagaAnswer>> Sagas::send(model::Context& context, model::Op move) {
    std::vector<model::Op> ops;
    ops.push_back(std::move(move));
    const model::Reply reply = CO_TRY(co_await cluster_.keys().run(context, std::move(ops), {}));
    context.seen = std::max(context.seen, reply.at);
    SagaAnswer answer = CO_TRY(commands::saga_answer_in(reply.answers.front()));
    if (answer.has_moved) {
        counts_.done += answer.saga.state == Saga::State::kDone ? 1 : 0;
        counts_.compensated += answer.saga.state == Saga::State::kCompensated ? 1 : 0;
        counts_.abandoned += answer.saga.state == Saga::State::kAbandoned ? 1 : 0;
    }
    co_return answer;
}

SagaName Sagas::name_of(ByteView id, const std::vector<std::string>& keyspaces) {
    SagaName name{Bytes(id), {}};
    for (const std::string& each : keyspaces) {
        name.keyspaces[each] = cluster_.topology().find_keyspace(each).value_or(Keyspace()).id;
    }
    return name;
}

// Whether the saga's keyspace has been renamed. A rename changes the users' rules too. Under the
// old name a step could be refused, and the saga compensated; or it could get the rights to a
// keyspace that has taken that name since. So the runner stops, and the next one uses the new name.
bool Sagas::is_outdated(const SagaName& name) {
    return !std::ranges::all_of(name.keyspaces, [this](const auto& one) {
        const Result<Keyspace> now = cluster_.topology().find_keyspace(one.first);
        return now && now->id == one.second;
    });
}

// The cluster's own sagas, which compensate orphans, have no user and all rights.
Result<Bytes> Sagas::rights_of(const SagaName& name, const Saga& saga) {
    if (saga.user.empty()) {
        return Bytes();
    }
    users_.follow();
    const Account* const account = users_.find(saga.user);
    access::Rights here;
    if (account != nullptr && account->user.is_enabled) {
        for (const access::Grant& grant : account->user.rights) {
            if (std::ranges::any_of(name.keyspaces,
                                    [&](const auto& one) { return grant.covers(one.first); })) {
                TRY(here.emplace_back(grant).apply("allkeyspaces"));
            }
        }
    }
    if (here.empty()) {
        return fail(Errc::kInvalid, Bytes(kSagaLacksUser));
    }
    return access::to_text(here);
}

// Runs one step, and records its failure. A kInvalid is normally the step's own error, or a limit
// that it has exceeded. If it is about the session, the clock or the deadline instead, the second
// move is refused for the same reason, so no failure is recorded. TRYAGAIN is not a failure.
Task<Result<SagaAnswer>> Sagas::step(model::Context& context, ByteView id, const Saga& saga,
                                     Bytes rights) {
    Result<SagaAnswer> answer =
        co_await send(context, commands::saga_move::advance(id, saga, rights));
    if (!answer && answer.error().code == Errc::kInvalid &&
        !answer.error().detail.starts_with("TRYAGAIN ")) {
        answer = co_await send(context, commands::saga_move::fail(id, saga, answer.error().detail));
    } else if (answer && MUTANT(saga_repeats_a_step)) {
        answer = co_await send(context, commands::saga_move::fail(id, saga, ""));
    }
    co_return answer;
}

Task<Result<Saga>> Sagas::run(model::Context& context, const SagaName& name, Saga saga) {
    Duration pause = kSagaPauseMin;
    while (!saga.has_ended() && !context.budget.spent(world_.mono_now())) {
        const Result<Bytes> rights = rights_of(name, saga);
        if (!rights || is_outdated(name)) {
            break;
        }
        Result<SagaAnswer> answer = co_await step(context, name.id, saga, *rights);
        // LOST would claim that nothing has happened, but steps may have run. The session is told
        // of the loss with its next request.
        if (!answer && model::is_lost_in_failover(answer.error())) {
            co_return fail(Errc::kUnknown,
                           "a failover has lost writes while the saga ran, and the saga may "
                           "go on; send it again with the same id");
        }
        if (!answer && answer.error().code == Errc::kNotFound) {
            co_return std::unexpected(std::move(answer).error());
        }
        if (answer && answer->saga.digest != saga.digest) {
            co_return fail(Errc::kNotFound, "the saga is gone, and another has its id");
        }
        if (answer) {
            saga = std::move(answer->saga);
        }
        if (answer && (saga.has_ended() || saga.compensation_error.empty())) {
            pause = kSagaPauseMin;
            continue;
        }
        const Duration jittered(world_.rng().between(pause.count() / 2, pause.count()));
        co_await world_.sleep_for(std::min(jittered, context.budget.left(world_.mono_now())));
        pause = std::min(2 * pause, kSagaPauseMax);
    }
    co_return saga;
}

// If another runner has moved the saga meanwhile, the first step does nothing.
Task<ByteView> Sagas::resume(model::Context& context, const SagaName& name, bool is_parked) {
    context.budget = time::Budget::starting(world_.mono_now(), time::kDefaultTimeout);
    Result<SagaAnswer> answer = co_await send(context, commands::saga_move::look(name.id));
    if (!is_parked) {
        co_await world_.sleep_for(kSagaStall);
    }
    for (bool is_first = true; answer && !answer->saga.has_ended() && !is_outdated(name);
         is_first = false) {
        context.budget = time::Budget::starting(world_.mono_now(), time::kDefaultTimeout);
        const Saga saga = std::move(answer->saga);
        const Result<Bytes> rights = rights_of(name, saga);
        if (!rights) {
            co_return kSagaLacksUser;
        }
        if (!is_parked && !saga.compensation_error.empty()) {
            co_return kSagaFails;
        }
        answer = co_await step(context, name.id, saga, *rights);
        if (answer && !answer->saga.has_ended() && !answer->saga.compensation_error.empty()) {
            co_return kSagaFails;
        }
        if (!answer || !answer->has_moved) {
            break;
        }
        if (is_first) {
            ++counts_.resumed;
            world_.mark(world::Mark::kSagaResumed);
        }
    }
    co_return ByteView();
}

}  // namespace distkv::service
