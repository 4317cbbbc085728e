// Guards stand before another command, in any order (commands/coordination/guard.h):
//
//     IDEMPOTENT key command ...       runs it once, and gives each repeat the same reply
//     FENCE lock token command ...     runs it only while the lock is held with that token
#include "resp/handlers/guards.h"

#include "commands/coordination/guard.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"
#include "resp/words.h"

namespace distkv::resp {

namespace {

struct BehindGuards {
    commands::Guard guard;
    const Command* command;
    wire::RespArguments words;
};

bool is_guard(const Command& command) {
    return command.name == "idempotent" || command.name == "fence";
}

// The first word has passed the gate.
Result<BehindGuards> behind_guards(RespService& service, Connection& client,
                                   wire::RespArguments words) {
    BehindGuards behind{.command = command_table().row_for(words), .words = words};
    while (is_guard(*behind.command)) {
        behind.words = TRY(behind.guard.take(behind.words));
        behind.command = TRY(admit(service, client, behind.words));
    }
    behind.guard.command = behind.command->name;
    return behind;
}

std::unexpected<Error> cannot_guard(const Command& command) {
    return refuse(
        fmt::format("ERR IDEMPOTENT and FENCE need a command that works on keys and does not "
                    "block, such as SET or EVAL, not '{}'",
                    command.name));
}

}  // namespace

Result<const Command*> admit_in_multi(RespService& service, Connection& client,
                                      const Command& command, wire::RespArguments words) {
    if (!is_guard(command)) {
        return &command;
    }
    const Command* const inner = TRY(behind_guards(service, client, words)).command;
    return inner->name == "exec" ? inner : &command;
}

// A command without a plan runs at this node, where no guard can hold it back.
Result<void> guard_transaction(const Turn& exec, const Transaction& transaction,
                               std::vector<model::Op>& ops) {
    for (const Queued& queued : transaction.queue) {
        if (!is_planned(*queued.command)) {
            return cannot_guard(*queued.command);
        }
    }
    BehindGuards behind = TRY(behind_guards(exec.service, exec.client, exec.words));
    model::Op one = TRY(commands::guarded(std::move(behind.guard), std::exchange(ops, {})));
    ops.push_back(std::move(one));
    return {};
}

namespace answer {

Result<void> guard(const Turn& turn, Plan& plan) {
    BehindGuards behind = TRY(behind_guards(turn.service, turn.client, turn.words));
    const Command& command = *behind.command;
    if (!is_planned(command) || (command.flags & flag::kBlocking) != 0 ||
        measured(command) == service::Measured::kNot) {
        return cannot_guard(command);
    }
    Plan inner;
    TRY(make_plan({turn.service, turn.client, command, behind.words, turn.out}, inner));
    // The partition makes this plan again, so that one answer holds the whole reply.
    if (std::holds_alternative<MakePlan>(command.how)) {
        inner.ops = {
            commands::call_of(behind.words, command.flags, command.keys, turn.client.version)};
    } else if (inner.say != commands::say::encoded) {
        return cannot_guard(command);
    }
    plan.ops.push_back(TRY(commands::guarded(std::move(behind.guard), std::move(inner.ops))));
    plan.say = commands::say::guarded_call;
    return {};
}

}  // namespace answer
}  // namespace distkv::resp
