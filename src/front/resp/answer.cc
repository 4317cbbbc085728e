#include "resp/answer.h"

#include "commands/coordination/guard.h"
#include "commands/words.h"
#include "consistency/need.h"
#include "model/slot.h"
#include "resp/errors.h"

namespace distkv::resp {

using model::Done;
using model::OpReply;
using model::Reply;

namespace {

// Returns the stamp of the latest write that an answer reveals, which the client's session must
// cover. A key's version implies all that its writer had seen. A missing key has no version that
// dates its removal, so the stamp of the read, `at`, is used instead.
Hlc told_by(const OpReply& answer, Hlc at, Hlc transacted) {
    return answer.version == model::Version{} ? at : std::max(answer.version.hlc, transacted);
}

void remember(Connection& client, Hlc told, bool writes) {
    if (writes || !MUTANT(resp_sessions_forget_reads)) {
        client.seen = std::max(client.seen, told);
    }
}

model::RegionId region_of(const Turn& turn) {
    if (!turn.client.region) {
        turn.client.region = turn.service.cluster().topology().region_of_client(turn.client.peer);
    }
    return turn.client.region->id;
}

void count_hit(RespService& service, const Connection& client, ByteView key, bool is_hit) {
    ++(is_hit ? service.statistics().traffic.hits : service.statistics().traffic.misses);
    if (!is_hit) {
        service.channels().notify_of_miss(*client.keyspace, key);
    }
}

// Whether the action's answer reveals nothing about earlier writes, as that of a plain SET.
bool tells_nothing(const model::Action& action) {
    const auto* const set = std::get_if<model::Set>(&action);
    return set != nullptr && set->when == model::Set::When::kAlways && !set->wants_old;
}

void say_reply(Turn& turn, const Plan& plan, const Result<Reply>& reply, bool writes) {
    if (!reply) {
        say_failure(turn, reply.error(), writes);
        return;
    }
    for (const OpReply& answer : reply->answers) {
        remember(turn.client, writes ? reply->at : told_by(answer, reply->at, reply->transacted),
                 writes);
    }
    for (std::size_t i = 0; !writes && i < plan.ops.size(); ++i) {
        count_lookup(turn.service, turn.client, plan.ops[i], reply->answers[i]);
    }
    count_guard(turn.service, turn.client, plan.say, reply->answers);
    plan.say({.of = reply->answers, .at = reply->at}, turn.out);
}

// Returns the error when some of several independent operations failed. If part of a write may have
// happened, its outcome is unknown: a client that retries must know that it may apply twice.
Error failure_of(std::span<const Result<Done>> results, bool writes) {
    const Error* first = nullptr;
    const Error* unknown = nullptr;
    std::size_t done = 0;
    for (const Result<Done>& each : results) {
        if (each) {
            ++done;
            continue;
        }
        first = first == nullptr ? &each.error() : first;
        unknown = each.error().code == Errc::kUnknown ? &each.error() : unknown;
    }
    CHECK(first != nullptr);
    if (writes && done > 0) {
        return {.code = Errc::kUnknown,
                .detail = fmt::format("{} of {} keys were written; {}", done, results.size(),
                                      first->detail)};
    }
    return unknown != nullptr ? *unknown : *first;
}

void say_results(Turn& turn, const Plan& plan, std::vector<Result<Done>> results, bool writes) {
    if (!std::ranges::all_of(results, [](const auto& each) { return each.has_value(); })) {
        for (const Result<Done>& each : results) {
            if (each) {
                // The error reveals that this part succeeded.
                remember(turn.client, each->at, writes);
            }
        }
        say_failure(turn, failure_of(results, writes), writes);
        return;
    }
    std::vector<OpReply> answers;
    answers.reserve(results.size());
    Hlc at;
    for (Result<Done>& each : results) {
        at = std::max(at, each->at);
        remember(turn.client, writes ? each->at : told_by(each->reply, each->at, each->transacted),
                 writes);
        count_lookup(turn.service, turn.client, plan.ops[answers.size()], each->reply);
        answers.push_back(std::move(each->reply));
    }
    plan.say({.of = answers, .at = at}, turn.out);
}

}  // namespace

bool is_keyless(const model::Op& op) {
    return op.key.empty() && std::holds_alternative<model::Call>(op.action);
}

Result<void> make_plan(const Turn& turn, Plan& plan) {
    const Command& command = turn.command;
    if (const auto* const make = std::get_if<MakePlan>(&command.how)) {
        return (*make)(turn.words, plan);
    }
    if (const auto* const make = std::get_if<PlanHere>(&command.how)) {
        return (*make)(turn, plan);
    }
    plan.ops.push_back(
        commands::call_of(turn.words, command.flags, command.keys, turn.client.version));
    plan.say = commands::say::encoded;
    return {};
}

void learn(Connection& client, const model::Action& action, SlotId slot, const Done& done) {
    const bool writes = model::writes(action);
    if (tells_nothing(action)) {
        client.written.add(slot, done.at);
    } else {
        remember(client, writes ? done.at : told_by(done.reply, done.at, done.transacted), writes);
    }
}

void note_level(const Turn& turn, model::Level level, bool writes) {
    Connection& client = turn.client;
    const model::Level read =
        std::exchange(client.last_read, writes ? model::Level::kStrong : level);
    if (!writes || read == model::Level::kStrong || read == model::Level::kQuorum ||
        consistency::is_scratch(level) || !client.keyspace) {
        return;
    }
    const auto rank = [](model::Level each) {
        return std::ranges::find(model::kLevels, each, &model::NamedLevel::level);
    };
    if (rank(read) > rank(client.keyspace->level)) {
        ++turn.service.statistics().mixed_levels[{client.keyspace->name, read}];
    }
}

service::Counters& counters_of(RespService& service, const Connection& client) {
    return client.outer != nullptr ? service.http_counters() : service.counters();
}

void count_guard(RespService& service, const Connection& client, commands::SayAnswers say,
                 std::span<const OpReply> answers) {
    if (say == commands::say::guarded_call) {
        counters_of(service, client).count_guard(answers.front());
    }
}

void count_lookup(RespService& service, const Connection& client, const model::Op& op,
                  const OpReply& answer) {
    if (model::writes(op.action) || model::is_wide(op) || is_keyless(op)) {
        return;
    }
    count_hit(service, client, op.key, answer.version != model::Version{});
}

model::Level level_of(const Connection& client) {
    return client.wanted_consistency().level_in(client.keyspace ? client.keyspace->level
                                                                : model::Level::kStrong);
}

Result<KeyspaceId> keyspace_of(const Turn& turn) {
    if (!turn.client.keyspace) {
        if (turn.client.choice == Connection::Choice::kRefused) {
            return commands::refuse(
                "ERR no database is selected, because the first SELECT of this connection was "
                "refused; correct the database in the URL, or SELECT one that exists");
        }
        turn.client.keyspace =
            TRY(turn.service.cluster().topology().find_keyspace(turn.client.keyspace_name()));
    } else if (turn.client.keyspace->is_view) {
        service::Cluster& cluster = turn.service.cluster();
        service::Keyspace found = TRY(cluster.topology().find_keyspace(turn.client.keyspace->name));
        // A view that was rebuilt has a new id. Its leader is ahead of the old view, but a lagging
        // replica may not be, so the session advances to now to keep reads from going back in time.
        if (found.id != turn.client.keyspace->id) {
            turn.client.seen = std::max(turn.client.seen, cluster.now());
        }
        turn.client.keyspace = std::move(found);
    }
    return turn.client.keyspace->id;
}

Result<KeyspaceId> use_keyspace(const Turn& turn) {
    // A library sends SELECT only when it connects. Closing the connection makes it try again, and
    // by then the database may exist.
    if (turn.client.choice == Connection::Choice::kRefused) {
        turn.client.closing = true;
    } else {
        turn.client.choice = Connection::Choice::kMade;
    }
    return keyspace_of(turn);
}

Result<model::Context> context_of(const Turn& turn) {
    Connection& client = turn.client;
    const ByteView name = client.name.empty() ? client.peer : client.name;
    const KeyspaceId keyspace = TRY(use_keyspace(turn));
    client.at_stake.seen = client.session();
    model::Context context{
        .keyspace = keyspace,
        .level = client.keyspace->level,
        .seen = client.at_stake.seen,
        .snapshot = client.at_stake.snapshot,
        .as_of = {},
        .client = {Bytes(name.substr(0, model::kClientNameBytesMax)), region_of(turn)},
        .on_partition = client.keyspace->on_partition,
        .reply_bytes_max = client.login.reply_bytes_max(),
        .budget = turn.service.budget(),
        .session = &client.at_stake,
        .cleared = client.cleared(),
        .last_message = &client.last_message};
    if (client.outer != nullptr) {
        context.budget = client.outer->budget;
        context.certificate = client.outer->certificate;
        context.explanation = client.outer->explanation;
    }
    client.wanted_consistency().apply(context);
    return context;
}

Result<model::Context> context_of(const Turn& turn, std::span<const model::Op> ops) {
    model::Context context = TRY(context_of(turn));
    // Only plain reads may ignore the client's writes to other slots. A write must be stamped above
    // all that the client has seen, and a snapshot read must show all of it.
    if (!consistency::is_snapshot(context.level) && std::ranges::none_of(ops, [](const auto& op) {
            return model::writes(op.action) || model::is_wide(op);
        })) {
        context.seen = turn.client.seen;
        for (const model::Op& op : ops) {
            context.seen = std::max(context.seen, turn.client.written.of(model::slot_of(op.key)));
        }
    }
    if (turn.client.tracked) {
        turn.service.tracking().adjust(turn.client, ops, context);
    }
    return context;
}

std::optional<std::string> moved(const Turn& turn, const Plan& plan) {
    if (!turn.client.chooses_nodes || plan.ops.empty() || is_keyless(plan.ops.front())) {
        return std::nullopt;
    }
    const auto keyspace = keyspace_of(turn);
    if (!keyspace) {
        return std::nullopt;  // The code that executes the plan reports the error.
    }
    if (const model::Level level = level_of(turn.client);
        consistency::is_scratch(level) ||
        (!consistency::need_of({.level = level}).needs_home() && !plan.writes())) {
        return std::nullopt;
    }
    const SlotId slot = model::slot_of(plan.ops.front().key);
    for (const model::Op& op : std::span(plan.ops).subspan(1)) {
        if (model::slot_of(op.key) != slot) {
            return std::nullopt;
        }
    }
    const auto leader = turn.service.cluster().topology().led_elsewhere(*keyspace, slot);
    if (!leader) {
        return std::nullopt;
    }
    return fmt::format("MOVED {} {}:{}", to_string(slot), leader->host, leader->port);
}

bool answer_plain_get(Turn& turn, ByteView key, SlotId slot) {
    Connection& client = turn.client;
    if (client.tracked || client.outer != nullptr || (!client.keyspace && !keyspace_of(turn)) ||
        client.keyspace->is_view) {
        return false;
    }
    model::Context context{.keyspace = client.keyspace->id,
                           .level = client.keyspace->level,
                           .seen = std::max(client.seen, client.written.of(slot)),
                           .snapshot = client.at_stake.snapshot,
                           .client = {.region = region_of(turn)},
                           .session = &client.at_stake};
    client.wanted_consistency().apply(context);
    const bool is_snapshot = consistency::is_snapshot(context.level);
    if (is_snapshot) {
        context.seen = client.session();
    }
    const auto value = turn.service.cluster().keys().get_now(context, slot, key);
    if (!value) {
        return false;
    }
    ++turn.service.counters().answered_at_once;
    client.choice = Connection::Choice::kMade;
    client.last_read = context.level;
    // If the value was written by a transaction, its commit stamp may be covered only by the
    // client's own write. So the session takes in the context's stamp too.
    remember(client, std::max(value->version.hlc, context.seen), false);
    if (is_snapshot) {
        client.at_stake.snapshot = std::max(context.snapshot, value->version.hlc);
    }
    count_hit(turn.service, client, key, !value->is_missing);
    value->is_missing ? turn.out.null() : turn.out.bulk(value->bytes);
    return true;
}

Task<void> answer_plan(Turn& turn, Plan& plan, model::Context context) {
    const bool writes = plan.writes();
    const std::size_t ops = plan.ops.size();
    service::Cluster& cluster = turn.service.cluster();
    note_level(turn, context.level, writes);
    if (writes) {
        consistency::make_strong(context);
    }
    context.is_one_command = plan.is_split && ops > 1;
    if (context.is_one_command || !consistency::need_of(context).needs_home()) {
        auto results = co_await cluster.keys().run_each(std::move(context), plan.ops);
        CHECK(results.size() == ops);
        say_results(turn, plan, std::move(results), writes);
        co_return;
    }
    const KeyspaceId keyspace = context.keyspace;
    std::vector<Bytes> awaited;
    turn.service.waiters().note_awaited(keyspace, plan.ops, awaited);
    // A read keeps its operations, since a keymiss notification needs the key.
    std::vector<model::Op> sent = writes ? std::move(plan.ops) : plan.ops;
    const auto reply = co_await cluster.keys().run(std::move(context), std::move(sent), {});
    if (!awaited.empty()) {
        co_await turn.service.waiters().offer(keyspace, std::move(awaited));
    }
    CHECK(!reply.has_value() || reply->answers.size() == ops);
    say_reply(turn, plan, reply, writes);
}

}  // namespace distkv::resp
