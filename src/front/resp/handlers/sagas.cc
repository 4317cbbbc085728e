// SAGA RUN, SHOW, STATUS and ABANDON. This node checks the steps and finds their scripts, so
// that any node can run them later.

#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"
#include "wire/crypto.h"

namespace distkv::resp::answer {

using commands::Saga;

namespace {

constexpr ByteView kSagaSyntax = "SAGA RUN id STEP count word... [UNDO count word...] ...";

Result<model::Op> plan_of_step(const Turn& outer, wire::RespArguments words) {
    const Command& command = *TRY(admit(outer.service, outer.client, words));
    const auto refused = [&command](ByteView why) {
        return refuse("ERR '{}' cannot be part of a saga: {}", command.name, why);
    };
    if ((command.flags & flag::kBlocking) != 0) {
        return refused("it may block; use a command that does not");
    }
    if (!is_planned(command) || measured(command) == service::Measured::kNot ||
        command.group == "pubsub") {
        return refused("use a command on keys, or a script");
    }
    Plan plan;
    TRY(make_plan({outer.service, outer.client, command, words, outer.out}, plan));
    if (std::holds_alternative<MakePlan>(command.how)) {
        return commands::call_of(words, command.flags, command.keys, wire::RespVersion::k2);
    }
    if (plan.ops.size() != 1 || plan.say != commands::say::encoded) {
        return refused("use a command on keys, or a script");
    }
    auto& call = std::get<model::Call>(plan.ops.front().action);
    call.speaks_resp3 = false;
    // The step may run much later, when today's counts of subscribers are meaningless.
    std::erase_if(call.audiences, [](const model::Audience& each) { return each.clients > 0; });
    return std::move(plan.ops.front());
}

// Takes "STEP count word..." or "UNDO count word..." from the front, and returns the command.
Result<wire::RespArguments> take_step_words(wire::RespArguments& rest, bool may_be_undo) {
    if (!says(rest[0], "STEP") && !(may_be_undo && says(rest[0], "UNDO"))) {
        return refuse("ERR expected STEP, not {}; use {}", commands::in_quotes(rest[0]),
                      kSagaSyntax);
    }
    const std::int64_t count = rest.size() < 2 ? 0 : integer_in(rest[1]).value_or(0);
    if (count < 1 || std::cmp_greater(count, rest.size() - 2)) {
        return refuse("ERR {} needs a count, and then so many words; use {}", upper_case(rest[0]),
                      kSagaSyntax);
    }
    const wire::RespArguments words = rest.subspan(2, count);
    rest = rest.subspan(2 + count);
    return words;
}

Result<model::Op> first_move(const Turn& turn) {
    const ByteView id = turn.words[2];
    if (id.empty() || id.size() > commands::kSagaIdBytesMax) {
        return refuse("ERR the id of a saga has 1 to {} bytes", commands::kSagaIdBytesMax);
    }
    std::vector<commands::SagaStep> steps;
    base::Encoder said;
    std::size_t bytes = 0;
    for (wire::RespArguments rest = turn.words.subspan(3); !rest.empty();) {
        const bool is_undo = says(rest[0], "UNDO");
        const wire::RespArguments words =
            TRY(take_step_words(rest, !steps.empty() && !steps.back().compensation));
        model::Op op = TRY(plan_of_step(turn, words));
        bytes += model::bytes_of(op);
        if (is_undo) {
            steps.back().compensation = std::move(op);
        } else {
            steps.push_back({.command = std::move(op)});
        }
        if (steps.size() > commands::kSagaStepsMax || bytes > commands::kSagaBytesMax) {
            return refuse(
                "ERR a saga has at most {} steps, and {} bytes with the code "
                "of its scripts; split it",
                commands::kSagaStepsMax, commands::kSagaBytesMax);
        }
        said.bytes(fmt::format("{} {} {}", is_undo, words.size(), lower_case(words[0])));
        for (const ByteView word : words.subspan(1)) {
            said.bytes(word);
        }
    }
    return commands::saga_move::begin(id, wire::sha1_hex(said.view()),
                                      turn.client.login.user().name, std::move(steps));
}

// Sends the move, and runs the saga from there.
Task<void> answer_after_move(Turn& turn, Result<model::Op> move) {
    const std::string user = turn.client.login.user().name;
    Result<model::Context> context = move ? context_of(turn) : std::unexpected(move.error());
    if (!context) {
        co_return say_failure(turn, std::move(context).error(), false);
    }
    service::Sagas& sagas = turn.service.sagas();
    const service::SagaName name =
        sagas.name_of(turn.words[2], {std::string(turn.client.keyspace_name())});
    Result<commands::SagaAnswer> first = co_await sagas.send(*context, *std::move(move));
    Result<Saga> saga = first ? Result<Saga>(std::move(first->saga))
                              : Result<Saga>(std::unexpected(std::move(first).error()));
    if (saga) {
        saga = co_await sagas.run(*context, name, *std::move(saga));
    }
    turn.client.seen = std::max(turn.client.seen, context->seen);
    if (saga) {
        commands::say_saga(turn.words[2], *saga, {user, turn.client.permit.is_unlimited()},
                           turn.out);
    } else if (saga.error().code == Errc::kNotFound) {
        note_failure(turn.service, turn.client, saga.error());
        turn.out.error("NOTFOUND " + saga.error().detail);
    } else {
        say_failure(turn, std::move(saga).error(), true);
    }
}

}  // namespace

Task<void> saga_run(Turn& turn) {
    return answer_after_move(turn, first_move(turn));
}

Task<void> saga_abandon(Turn& turn) {
    return answer_after_move(turn, commands::saga_move::abandon(turn.words[2]));
}

Result<void> saga_show(const Turn& turn, Plan& plan) {
    const ByteView words[] = {"saga", "show", turn.words[2], turn.client.login.user().name};
    plan.ops.push_back(
        commands::call_of(words, turn.command.flags, turn.command.keys, turn.client.version));
    std::get<model::Call>(plan.ops.back().action).rights = turn.client.permit.for_scripts();
    plan.say = commands::say::encoded;
    return {};
}

}  // namespace distkv::resp::answer
