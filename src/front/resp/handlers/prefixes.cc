// Commands that stand before another one, and change how it is answered:
//
//     ASOF moment command ...   what only reads, as it would have been answered then
//     EXPLAIN command ...       does it, and tells how, instead of the answer
//     WITH level command ...    what it reads is as recent as that (consistency.h)

#include "commands/coordination/guard.h"
#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"
#include "time/text.h"

namespace distkv::resp::answer {
namespace {

// The command behind a prefix.
struct Inner {
    Turn turn;
    Plan plan;
};

Result<Inner> plan_inner(Turn& outer, wire::RespArguments words, bool only_reads) {
    const Command& command = *TRY(admit(outer.service, outer.client, words));
    if (!is_planned(command) || (only_reads && (command.flags & flag::kReadonly) == 0)) {
        return refuse("ERR {} needs a command that {}, not '{}'", upper_case(outer.command.name),
                      only_reads ? "reads keys, such as GET, MGET or TTL"
                                 : "works on keys, such as GET or SET",
                      command.name);
    }
    Inner inner{.turn = {outer.service, outer.client, command, words, outer.out}};
    TRY(make_plan(inner.turn, inner.plan));
    outer.inner = &command;
    return inner;
}

void say(const model::Certificate& certificate, Turn& turn) {
    if (certificate.node == NodeId{}) {
        turn.out.null();  // The command failed.
        return;
    }
    service::Cluster& cluster = turn.service.cluster();
    wire::RespWriter& out = turn.out;
    const auto millis = [](std::optional<std::uint64_t> micros) {
        return micros.transform([](std::uint64_t some) { return (some + 999) / 1000; });
    };
    out.map((certificate.write_level ? 12 : 10) + (certificate.vector.empty() ? 0 : 1));
    say_values(out, "level", name_of(certificate.level), "age_ms", millis(certificate.age_us));
    say_values(out, "region", cluster.topology().region_of(certificate.node), "node",
               to_string(certificate.node));
    say_values(out, "time", to_string(certificate.at), "epsilon_ms",
               millis(certificate.epsilon_us));
    say_values(out, "session", access::to_token(cluster.signer(), turn.client.token()));
    const auto [n, r, w] = certificate.quorums;
    say_values(out, "n", n, "r", r, "w", w);
    if (certificate.write_level) {
        say_values(out, "regions", certificate.regions);
        say_values(out, "write_level", service::word_for(*certificate.write_level));
    }
    if (!certificate.vector.empty()) {
        say_values(out, "vector", certificate.vector.text());
    }
}

}  // namespace

// WITH [level] [ONLAG word] [ONPARTITION cp | ap] [WRITE level] [CERTIFICATE] command ...
Task<Result<void>> with(Turn& turn) {
    auto words = turn.words.subspan(1);
    service::Consistency wanted;
    if (!says(words[0], "CERTIFICATE")) {
        wanted = CO_TRY(service::take_consistency(words));
    }
    auto context = CO_TRY(context_of(turn));
    wanted.apply(context);
    const bool certified = !words.empty() && says(words[0], "CERTIFICATE");
    words = words.subspan(certified ? 1 : 0);
    if (words.empty()) {
        co_return refuse("ERR WITH needs a command, for example: WITH strong GET greeting");
    }
    auto inner = CO_TRY(plan_inner(turn, words, false));
    const bool writes = inner.plan.writes();
    if (writes) {
        CO_TRY(service::check_for_write(wanted));
    }
    if (turn.client.tracked && (writes || turn.client.tracked->caches())) {
        if (!writes && consistency::is_scratch(context.level)) {
            co_return consistency::needs_replicas("tracking");
        }
        turn.service.tracking().note_reads(turn.client, inner.plan.ops);
        turn.service.tracking().adjust(turn.client, inner.plan.ops, context);
    }
    model::Certificate certificate;
    if (certified) {
        context.certificate = &certificate;
        turn.out.array(2);
    }
    co_await answer_plan(inner.turn, inner.plan, std::move(context));
    if (certified) {
        say(certificate, turn);
    }
    co_return Result<void>();
}

Task<Result<void>> asof(Turn& turn) {
    const auto moment = time::parse_past(turn.words[1], turn.service.world().wall_now());
    if (!moment) {
        co_return refuse("ERR " + moment.error().detail);
    }
    auto inner = CO_TRY(plan_inner(turn, turn.words.subspan(2), true));
    auto context = CO_TRY(context_of(turn));
    context.as_of = *moment;
    co_await answer_plan(inner.turn, inner.plan, std::move(context));
    co_return Result<void>();
}

// EXPLAIN [WITH level ...] command ...
Task<Result<void>> explain(Turn& turn) {
    service::Recording recording{.began = turn.service.world().pass_began(),
                                 .is_asked_for = true,
                                 .cache = turn.client.tracked ? service::ClientCache::kTracked
                                                              : service::ClientCache::kNone};
    auto words = turn.words.subspan(1);
    service::Consistency wanted;
    if (words.size() > 1 && says(words[0], "WITH")) {
        words = words.subspan(1);
        wanted = CO_TRY(service::take_consistency(words));
    }
    auto context = CO_TRY(context_of(turn));
    if (words.empty()) {
        co_return refuse("ERR EXPLAIN needs a command, for example: EXPLAIN GET a");
    }
    auto inner = CO_TRY(plan_inner(turn, words, false));
    if (inner.plan.writes()) {
        CO_TRY(service::check_for_write(wanted));
    }
    wanted.apply(context);
    context.explanation = &recording.how;
    Bytes answer;
    wire::RespWriter unsaid(answer, turn.client.version);
    Turn quiet{turn.service, turn.client, inner.turn.command, words, unsaid};
    co_await answer_plan(quiet, inner.plan, std::move(context));
    recording.how.subject.command = upper_case(quiet.command.name);
    if (unsaid.errors() > 0) {
        recording.error = answer.substr(1, answer.find('\r') - 1);
    }
    const service::Told told = turn.service.explain(std::move(recording));
    say_value(turn.out, told.lines);
    co_return Result<void>();
}

}  // namespace distkv::resp::answer

namespace distkv::resp {

// Guards stand before another command, in any order (commands/coordination/guard.h):
//
//     IDEMPOTENT key command ...       runs it once, and gives each repeat the same reply
//     FENCE lock token command ...     runs it only while the lock is held with that token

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
        "ERR IDEMPOTENT and FENCE need a command that works on keys and does not "
        "block, such as SET or EVAL, not '{}'",
        command.name);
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

// A command without a plan runs on this node, where the guard could not prevent it, so it is
// refused.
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
    // A guard remembers one encoded reply. So the command travels as its words, and the partition
    // plans it and encodes the whole reply.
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
