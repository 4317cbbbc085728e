// MULTI, EXEC, DISCARD, WATCH, UNWATCH. A transaction is one request: its operations take effect
// together, or, when a watched key has changed, not at all.

#include "commands/coordination/guard.h"
#include "commands/source.h"
#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp {

using base::limits::kCommandElementsMax;
using base::limits::kRequestBytesMax;
using model::Reply;

namespace {

// A reply this short is never dropped: that would save little memory, and it may confirm a change.
constexpr std::size_t kShortReplyBytes = 256;

std::size_t bytes_of(wire::RespArguments words) {
    std::size_t bytes = 0;
    for (const ByteView word : words) {
        bytes += word.size();
    }
    return bytes;
}

// A plan can be far larger than its words: that of EVALSHA carries the script.
void count_queued(Transaction& transaction, const Queued& queued, wire::RespArguments words) {
    std::size_t bytes = queued.refusal.size();
    for (const model::Op& op : queued.plan.ops) {
        bytes += model::bytes_of(op);
    }
    bytes = std::max(bytes, bytes_of(words));
    transaction.ops += queued.answers;
    transaction.bytes += bytes;
    transaction.memory += bytes + sizeof queued + (words.size() * sizeof(Bytes)) +
                          (queued.answers * sizeof(model::Op));
}

std::vector<model::Op> ops_of(Transaction& transaction) {
    std::vector<model::Op> ops;
    ops.reserve(transaction.ops);
    for (Queued& queued : transaction.queue) {
        std::ranges::move(queued.plan.ops, std::back_inserter(ops));
    }
    return ops;
}

// Commands without keys run in the partition of the others.
void place_keyless(std::vector<model::Op>& ops, const std::vector<model::Watched>& watched) {
    const auto keyed = std::ranges::find_if_not(ops, is_keyless);
    const Bytes key = keyed != ops.end() ? keyed->key : watched.empty() ? "" : watched.front().key;
    for (model::Op& op : ops) {
        if (is_keyless(op)) {
            op.key = key;
        }
    }
}

std::vector<model::Watched> watched_by(const Connection& client) {
    std::vector<model::Watched> watched;
    if (!MUTANT(resp_exec_ignores_watch)) {
        for (const auto& [key, version] : client.watched) {
            watched.push_back({.key = key, .version = version});
        }
    }
    return watched;
}

// Returns the error for replies of that size, if they exceed a limit.
std::optional<std::string> refusal_of_replies(Turn& turn, std::size_t bytes) {
    service::Login& login = turn.client.login;
    if (login && bytes > login.reply_bytes_max()) {
        turn.service.users().overloads.add(1);
        return model::reply_too_large(login.reply_bytes_max());
    }
    const auto held = login.hold(std::max(login.held(), bytes));
    return held ? std::nullopt : std::optional(error_text(held.error(), false));
}

// Writes each command's reply from its part of the answers. A partition bounds its answers, so only
// the node's own are limited here. A command whose reply was dropped does not run again, which
// bounds the time too.
Task<void> say_replies(Turn& turn, const Transaction& transaction, const Reply& reply) {
    turn.out.array(transaction.queue.size());
    std::span<const model::OpReply> answers = reply.answers;
    std::vector<ByteView> words;
    const std::size_t began = turn.out.bytes();
    std::map<const Command*, std::string> dropped;
    for (const Queued& queued : transaction.queue) {
        if (!queued.refusal.empty()) {
            turn.out.error(queued.refusal);
        } else if (queued.plan.say != nullptr) {
            count_guard(turn.service, turn.client, queued.plan.say, answers);
            queued.plan.say({.of = answers.first(queued.answers), .at = reply.at}, turn.out);
            answers = answers.subspan(queued.answers);
        } else if (const auto why = dropped.find(queued.command); why != dropped.end()) {
            turn.out.error(why->second);
            answers = answers.subspan(queued.answers);
        } else {
            const std::size_t before = turn.out.bytes();
            words.assign(queued.words.begin(), queued.words.end());
            Turn part{turn.service, turn.client, *queued.command, words, turn.out};
            if (const auto* const now = std::get_if<AnswerNow>(&queued.command->how)) {
                (*now)(part);
            } else if (queued.answers == 0) {
                co_await std::get<AnswerLater>(queued.command->how)(part);
            } else {
                co_await answer::info_in_transaction(part, answers.front());
                answers = answers.subspan(1);
            }
            if (turn.out.bytes() - before <= kShortReplyBytes) {
                continue;
            }
            if (const auto refusal = refusal_of_replies(turn, turn.out.bytes() - began)) {
                turn.out.take_back_to(before);
                turn.out.error(dropped[queued.command] = *refusal);
            }
        }
    }
}

// Whether one transaction can see all keys of the keyspace. It cannot reach child keyspaces, or
// span the partitions of an active keyspace.
bool reaches_all_keys(service::Cluster& cluster, KeyspaceId keyspace) {
    const Result<service::Journal> facts = cluster.topology().journal_of(keyspace);
    return cluster.topology().children(keyspace).empty() &&
           (!facts || rules_of(facts->mode).has_transactions ||
            cluster.topology().partitions(keyspace).size() == 1);
}

// Plans KEYS, SCAN, RANDOMKEY, DBSIZE or INFO, which run at the partition as they do for a script.
Result<void> plan_on_all_keys(const Turn& turn, Queued& queued) {
    const bool is_info = turn.command.name == "info";
    const auto keyspace = keyspace_of(turn);
    if (!is_info && keyspace && !reaches_all_keys(turn.service.cluster(), *keyspace)) {
        return commands::cannot_list_keys();
    }
    model::Op& op = queued.plan.ops.emplace_back(
        commands::call_of(turn.words, turn.command.flags, turn.command.keys, turn.client.version));
    std::get<model::Call>(op.action).rights = turn.client.permit.for_scripts();
    queued.plan.say = is_info ? nullptr : commands::say::encoded;
    return {};
}

Task<void> say_guarded_replies(Turn& turn, const Transaction& transaction, const Reply& reply) {
    counters_of(turn.service, turn.client).count_guard(reply.answers.at(0));
    auto answers = commands::answers_within(reply.answers.at(0));
    // Two different requests have the same digest.
    if (answers && answers->size() != transaction.ops) {
        answers = refuse("MISMATCH nothing happened, the key was used for another request");
    }
    if (!answers) {
        turn.out.error(error_text(answers.error(), true));
        co_return;
    }
    co_await say_replies(turn, transaction, {.answers = *std::move(answers), .at = reply.at});
}

}  // namespace

void queue(Turn& turn) {
    Transaction& transaction = *turn.client.transaction;
    const auto refuse_because = [&](ByteView why) {
        transaction = {.refused = true};  // It will not be executed, so its memory is freed.
        turn.out.error(why);
    };
    Queued queued{.command = &turn.command};
    if (is_planned(turn.command)) {
        if (auto made = make_plan(turn, queued.plan); !made) {
            queued.refusal = std::move(made).error().detail;
            queued.plan.clear();
        }
        if (const auto elsewhere = moved(turn, queued.plan)) {
            refuse_because(*elsewhere);
            return;
        }
    } else {
        queued.words.assign(turn.words.begin(), turn.words.end());
    }
    if (std::holds_alternative<AnswerLater>(turn.command.how) &&
        !only_asks_reactors(turn.command)) {
        if (const auto planned = plan_on_all_keys(turn, queued); !planned) {
            refuse_because(planned.error().detail);
            return;
        }
    }
    if (transaction.refused) {
        turn.out.simple("QUEUED");
        return;
    }
    queued.answers = queued.plan.ops.size();
    count_queued(transaction, queued, turn.words);
    if (transaction.queue.size() >= kCommandElementsMax || transaction.ops > kCommandElementsMax ||
        transaction.bytes > kRequestBytesMax) {
        refuse_because("ERR the transaction is too large");
        return;
    }
    service::Login& login = turn.client.login;
    if (const auto held = login.hold(std::max(login.held(), turn.client.queued_bytes())); !held) {
        refuse_because(error_text(held.error(), false));
        return;
    }
    transaction.queue.push_back(std::move(queued));
    turn.out.simple("QUEUED");
}

namespace answer {

void multi(Turn& turn) {
    if (turn.client.transaction) {
        turn.out.error("ERR MULTI calls can not be nested");
        return;
    }
    turn.client.transaction.emplace();
    turn.out.simple("OK");
}

void discard(Turn& turn) {
    if (!turn.client.transaction) {
        turn.out.error("ERR DISCARD without MULTI");
        return;
    }
    turn.client.transaction.reset();
    turn.client.watched.clear();
    turn.out.simple("OK");
}

void unwatch(Turn& turn) {
    turn.client.watched.clear();
    turn.out.simple("OK");
}

Task<void> exec(Turn& turn) {
    if (!turn.client.transaction) {
        turn.out.error("ERR EXEC without MULTI");
        co_return;
    }
    Transaction transaction = *std::exchange(turn.client.transaction, std::nullopt);
    const std::vector<model::Watched> watched = watched_by(turn.client);
    turn.client.watched.clear();
    if (transaction.refused) {
        turn.out.error("EXECABORT Transaction discarded because of previous errors.");
        co_return;
    }
    std::vector<model::Op> ops = ops_of(transaction);
    place_keyless(ops, watched);
    const bool has_guard = turn.words.size() > 1;
    if (const auto made = has_guard ? guard_transaction(turn, transaction, ops) : Result<void>();
        !made) {
        turn.out.error(error_text(made.error(), false));
        co_return;
    }
    if (ops.empty() && watched.empty()) {
        co_await say_replies(turn, transaction, {});
        co_return;
    }
    if (ops.empty()) {
        ops.push_back({watched.front().key, model::Look{}});  // Only to learn whether it changed.
    }
    const bool writes =
        std::ranges::any_of(ops, [](const model::Op& op) { return model::writes(op.action); });
    turn.service.tracking().note_reads(turn.client, ops);
    auto context = context_of(turn, ops);
    if (!context) {
        turn.out.error(error_text(context.error(), false));
        co_return;
    }
    consistency::make_strong(*context);  // Only the leader knows what has changed.
    note_level(turn, context->level, writes);
    std::vector<Bytes> awaited;
    turn.service.waiters().note_awaited(context->keyspace, ops, awaited);
    const auto reply =
        co_await turn.service.cluster().keys().run(*context, std::move(ops), watched);
    if (!awaited.empty()) {
        co_await turn.service.waiters().offer(context->keyspace, std::move(awaited));
    }
    if (!reply) {
        say_failure(turn, reply.error(), writes);
        co_return;
    }
    // Even an aborted EXEC reveals a write, to the watched key. The client's next read must show
    // it.
    turn.client.seen = std::max(turn.client.seen, reply->at);
    if (reply->watched_changed) {
        turn.out.null_array();
    } else if (has_guard) {
        co_await say_guarded_replies(turn, transaction, *reply);
    } else {
        CHECK(reply->answers.size() >= transaction.ops);
        co_await say_replies(turn, transaction, *reply);
    }
}

// Only notes the current version of each key; the partitions keep no state for a watch.
Task<Result<void>> watch(Turn& turn) {
    if (turn.client.transaction) {
        co_return refuse("ERR WATCH inside MULTI is not allowed");
    }
    const auto keys = turn.words.subspan(1);
    // EXEC takes them all along in one request.
    const std::size_t bytes =
        (turn.client.watched.empty() ? 0 : turn.client.watched_bytes) + bytes_of(keys);
    if (turn.client.watched.size() + keys.size() > kCommandElementsMax ||
        bytes > kRequestBytesMax) {
        co_return refuse("ERR too many watched keys");
    }
    auto context = CO_TRY(context_of(turn));
    consistency::make_strong(context);
    std::vector<model::Op> looks;
    for (const ByteView key : keys) {
        looks.push_back({Bytes(key), model::Look{}});
    }
    // Each key is read on its own, because a missing key is watched as "absent since" a stamp of
    // its own partition. The stamp of another partition could be later than the key's next write.
    const auto seen = co_await turn.service.cluster().keys().run_each(context, looks);
    CHECK(seen.size() == keys.size());
    for (const Result<model::Done>& each : seen) {
        static_cast<void>(CO_TRY(each));
    }
    turn.client.watched_bytes = bytes;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        // Later reads must not be older than the versions that are watched: else EXEC would
        // overwrite a change that the client has never seen.
        turn.client.seen = std::max(turn.client.seen, seen[i]->at);
        // An empty partition answers as of stamp 0, which would mean "at any time".
        const Hlc as_of = std::max(seen[i]->at, Hlc{1});
        const model::Version& version = seen[i]->reply.version;
        // A key that is watched already keeps its earlier version.
        turn.client.watched.try_emplace(
            Bytes(keys[i]), version == model::Version() ? model::absent_since(as_of) : version);
    }
    turn.out.simple("OK");
    co_return Result<void>();
}

}  // namespace answer

// BEGIN, COMMIT, ROLLBACK: a transaction whose commands are answered at once (service/cluster.h).

namespace {

// Refuses the commands that would read or write outside the snapshot, or change its keyspace.
Result<void> check_in_snapshot(const Command& command, const OpenSnapshot& open) {
    if (open.failure) {
        return refuse("ABORTED the transaction has failed; send ROLLBACK. " + *open.failure);
    }
    if (!is_planned(command)) {
        return refuse("ERR {} is not allowed between BEGIN and COMMIT", upper_case(command.name));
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
    service::Login& login = turn.client.login;
    if (Result<void> held = login.hold(std::max(login.held(), turn.client.queued_bytes())); !held) {
        open.snapshot.reset();
        co_return held;
    }
    // The command may have waited through a failover, and the new home may lack what the snapshot
    // has already shown.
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
    return !is_among(command.name, "commit rollback ping echo quit reset");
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
        open.fail(upper_case(turn.command.name) + " has answered with an error");
    }
}

namespace answer {

// A BEGIN that fails still opens a transaction, in the failed state. Otherwise the commands that
// the client has pipelined behind it would take effect one by one.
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
