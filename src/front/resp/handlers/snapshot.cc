// BEGIN, COMMIT, ROLLBACK: a transaction whose commands are answered at once (service/snapshot.h).

#include "resp/answer.h"
#include "resp/error_text.h"
#include "resp/handlers/handlers.h"
#include "resp/handlers/transaction.h"
#include "resp/losses.h"
#include "resp/words.h"

namespace distkv::resp {

namespace {

// Those that would read or write past the snapshot, or change its keyspace, are not allowed.
Result<void> check_in_snapshot(const Command& command, const OpenSnapshot& open) {
    if (open.failure) {
        return refuse("ABORTED the transaction has failed; send ROLLBACK. " + *open.failure);
    }
    if (!is_planned(command)) {
        return refuse(fmt::format("ERR {} is not allowed between BEGIN and COMMIT",
                                  commands::upper_case(command.name)));
    }
    if (command.name == "lock") {
        return refuse("ERR LOCK is not allowed between BEGIN and COMMIT; take the lock before");
    }
    return {};
}

Task<Result<void>> run_in_snapshot(Turn& turn, OpenSnapshot& open) {
    CO_TRY(check_in_snapshot(turn.command, open));
    Plan plan;
    CO_TRY(make_plan(turn, plan));
    if (open.only_reads && plan.writes()) {
        co_return refuse("READONLY the transaction began with READONLY, and cannot write");
    }
    const time::Budget budget = CO_TRY(context_of(turn)).budget;
    turn.service.tracking().note_reads(turn.client, plan.ops);
    model::Reply reply;
    if (!plan.ops.empty()) {
        reply = CO_TRY(co_await open.snapshot->run(std::move(plan.ops), budget));
    }
    // It may have waited through a failover, and a new home may lack what the snapshot has shown.
    if (!tells_loss(turn)) {
        turn.client.seen = std::max(turn.client.seen, reply.at);
        count_guard(turn.service, turn.client, plan.say, reply.answers);
        plan.say({.of = reply.answers, .at = reply.at}, turn.out);
    }
    co_return Result<void>();
}

Task<Result<void>> begin_snapshot(Turn& turn, OpenSnapshot& open) {
    for (const ByteView word : turn.words.subspan(1)) {
        if (says(word, "READONLY")) {
            open.only_reads = true;
        } else if (says(word, "SNAPSHOT") || says(word, "SERIALIZABLE")) {
            open.isolation = says(word, "SNAPSHOT") ? service::Isolation::kSnapshot
                                                    : service::Isolation::kSerializable;
        } else {
            co_return refuse("ERR syntax error; use BEGIN [SNAPSHOT|SERIALIZABLE] [READONLY]");
        }
    }
    if (!turn.client.watched.empty()) {
        co_return refuse("ERR BEGIN after WATCH is not allowed; it checks its keys by itself");
    }
    model::Context context = CO_TRY(context_of(turn));
    open.snapshot = CO_TRY(co_await turn.service.cluster().keys().begin(std::move(context)));
    co_return Result<void>();
}

}  // namespace

bool belongs_in_snapshot(const Command& command) {
    constexpr ByteView kBeside[] = {"commit", "rollback", "ping", "echo", "quit", "reset"};
    return std::ranges::count(kBeside, command.name) == 0;
}

// Any error ends the transaction, so that a client that sends all at once commits no part of it.
Task<void> answer_in_snapshot(Turn& turn) {
    OpenSnapshot& open = *turn.client.open;
    const std::size_t errors = turn.out.errors();
    if (const Result<void> ran = co_await run_in_snapshot(turn, open); !ran) {
        const std::string text = error_text(ran.error(), false);
        turn.out.error(text);
        open.fail(text);
    } else if (turn.out.errors() > errors) {
        open.fail(commands::upper_case(turn.command.name) + " has answered with an error");
    }
}

namespace answer {

// A BEGIN that fails leaves a failed transaction. Else the commands that were sent along with it
// would take effect one by one.
Task<void> begin(Turn& turn) {
    OpenSnapshot& open = turn.client.open.emplace();
    if (Result<void> begun = co_await begin_snapshot(turn, open); begun) {
        turn.out.simple("OK");
    } else {
        say_failure(turn, std::move(begun).error(), false);
        open.fail("BEGIN has answered with an error");
    }
}

Task<void> commit(Turn& turn) {
    const std::optional<OpenSnapshot> open = std::exchange(turn.client.open, std::nullopt);
    if (!open || open->failure) {
        turn.out.error(open ? "ABORTED nothing happened, the transaction has failed. " +
                                  *open->failure
                            : "ERR COMMIT without BEGIN");
        co_return;
    }
    auto context = context_of(turn);
    if (context && open->only_reads) {  // The level of writes does not apply to it.
        context->write_level = model::WriteLevel::kKeyspace;
    }
    Result<Hlc> at;
    if (context) {
        at = co_await open->snapshot->commit(*std::move(context), open->isolation);
    } else {
        at = std::unexpected(std::move(context).error());
    }
    if (!at) {
        say_failure(turn, at.error(), true);
        co_return;
    }
    turn.client.seen = std::max(turn.client.seen, *at);
    turn.out.simple("OK");
}

void rollback(Turn& turn) {
    if (std::exchange(turn.client.open, std::nullopt)) {
        turn.out.simple("OK");
    } else {
        turn.out.error("ERR ROLLBACK without BEGIN");
    }
}

}  // namespace answer
}  // namespace distkv::resp
