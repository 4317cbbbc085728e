// How a workspace runs operations and commands, and notes their messages.
#include "commands/active/counters.h"
#include "commands/active/merge.h"
#include "commands/active/renewals.h"
#include "commands/active/siblings.h"
#include "commands/collections/sweep.h"
#include "commands/evaluate.h"
#include "commands/keys/whole_value.h"
#include "commands/streams/events.h"
#include "commands/words.h"
#include "commands/workspace.h"
#include "crdt/liveness.h"
#include "model/hidden.h"

namespace distkv::commands {

using crdt::Tag;
using model::OpReply;

namespace {

// Protects the stack. Clients can nest four deep: two guards, a script, and the script's command.
constexpr std::uint8_t kCommandDepthMax = 16;

// Sends the keyspace notifications of an action that has written.
void notify_of(const model::Op& op, bool exists, Workspace& keys) {
    using Kind = model::Lifetime::Kind;
    const auto lifetime = std::visit(
        [](const auto& action) {
            if constexpr (requires { action.lifetime; }) {
                return action.lifetime.kind;
            }
            return Kind::kKeeps;
        },
        op.action);
    const ByteView name = model::name_of(op.action);
    const ByteView of_string = name == "set" || name == "append" ? name
                               : name == "set_range"             ? "setrange"
                               : name == "increment"             ? "incrby"
                               : name == "increment_real"        ? "incrbyfloat"
                                                                 : "";
    if (!of_string.empty()) {
        keys.notify('$', of_string, op.key);
    }
    if (!exists && name != "reap") {
        keys.notify('g', "del", op.key);
    } else if (lifetime == Kind::kFor || lifetime == Kind::kUntil) {
        keys.notify('g', "expire", op.key);
    } else if (lifetime == Kind::kStays && name != "set") {
        keys.notify('g', "persist", op.key);
    }
}

}  // namespace

void Workspace::notify(char kind, ByteView event, ByteView key) {
    if (labelling_) {
        note_event(event, key);
    }
    if (notified_.empty() || model::is_hidden(key)) {
        return;
    }
    if (notified_.contains('n')) {
        notify_if_new(key);
    }
    if (notified_.contains(kind) || notified_.contains('A')) {
        written_.messages.push_back({model::Event::Kind::kNotified, Bytes(key), Bytes(event)});
    }
}

void Workspace::notify_if_new(ByteView name) {
    if (const auto found = keys_.find(name); found != keys_.end()) {
        OpenKey& key = found->second;
        const bool is_missing = crdt::type_at(key.core, key.header, now_) == crdt::Type::kNone;
        if (std::exchange(key.was_missing, is_missing) && !is_missing) {
            written_.messages.push_back({model::Event::Kind::kNotified, Bytes(name), "new"});
        }
    }
}

Result<void> Workspace::publish(model::Event message) {
    TRY(count_written(sizeof message + message.name.size() + message.text.size()));
    message.previous = std::exchange(previous_message_, {}).value_or(model::MessagePlace());
    written_.messages.push_back(std::move(message));
    return {};
}

Result<OpReply> Workspace::run(const model::Op& op) {
    const auto* const words = std::get_if<model::Call>(&op.action);
    const bool saw_hidden =
        std::exchange(sees_hidden_, std::holds_alternative<model::Reap>(op.action));
    Result<OpReply> reply = words != nullptr ? call(op.key, *words) : evaluate_and_notify(op);
    sees_hidden_ = saw_hidden;
    if (!reply) {
        return spoil(std::move(reply).error());
    }
    TRY(check_unspoiled());
    return reply;
}

Result<void> Workspace::reap_strays(OpenKey& key, const model::Reap& what) {
    if (what.ends_strays) {
        key.core.summary.has_strays = false;
        if (merge_core(key, {}) || key.core.summary != key.stored) {
            return store(key, {});
        }
        return {};
    }
    const auto tag = static_cast<Tag>(what.stray_tag);
    Part& stray = *TRY(part(key, tag, what.stray));
    if (stray.cells.empty() || crdt::shows(stray.cells, tag, what.stray, key.header)) {
        return {};
    }
    stray.changed = true;
    TRY(count_written(key, what.stray.size()));
    return sweep_element(*this, key, stray);
}

Result<OpReply> Workspace::reap(OpenKey& key, const model::Reap& what) {
    if (what != model::Reap{}) {
        TRY(key.is_active ? restore_renewed(*this, key, what) : reap_strays(key, what));
        return OpReply{.answer = std::int64_t{0}};
    }
    if (key.is_active && model::hidden_kind(key.name.key) == model::Hidden::kCounter) {
        TRY(tend_counter(*this, key));
        return OpReply{.answer = std::int64_t{0}};
    }
    Evaluated done = TRY(commands::evaluate(model::Reap{}, key.core, next_writer()));
    // Reaping does not count as a client's write.
    const Hlc written = version_of(key.core, {}).hlc;
    TRY(merge(key, std::move(done.effects)));
    TRY(sweep(*this, key, {}, swept_bytes_));
    TRY(sweep_expired_fields(*this, key, swept_bytes_));
    key.written = written;
    if (crdt::has_debris(key.core) || key.header.has_expired_fields(now_)) {
        done.reply.answer = model::Reap::kMore;
    }
    return std::move(done.reply);
}

model::Action Workspace::with_lag(model::Action action) const {
    const auto lengthen = [this](auto& each) {
        if constexpr (requires { each.lifetime; }) {
            model::Lifetime& its = each.lifetime;
            its.ms += its.kind == model::Lifetime::Kind::kFor ? lag_ms_for(its.ms) : 0;
        }
    };
    std::visit(lengthen, action);
    return action;
}

Result<OpReply> Workspace::evaluate(ByteView name, const model::Action& asked) {
    std::optional<model::Action> lengthened;
    const model::Action& action = lag_ms_ == 0 ? asked : lengthened.emplace(with_lag(asked));
    TRY(spend(1));
    OpenKey& key = *TRY(open(name));
    if (const auto* const what = std::get_if<model::Reap>(&action)) {
        key.opened_expires_ms = UINT64_MAX;
        return reap(key, *what);
    }
    // The string of a HyperLogLog may be short, but it is made from all of its registers.
    constexpr std::uint64_t kWorkOfSketch = 25;
    if (!key.core.group(crdt::Tag::kSketch).empty()) {
        TRY(spend(kWorkOfSketch));
    }
    const auto* const set = std::get_if<model::Set>(&action);
    if (set != nullptr && set->when == model::Set::When::kAlways &&
        set->lifetime.kind != model::Lifetime::Kind::kKeeps) {
        key.opened_expires_ms = UINT64_MAX;
    }
    const auto* const increment = std::get_if<model::Increment>(&action);
    // Idempotency keys never keep siblings. Two concurrent records of one mean that a request has
    // run twice, which is logged as a conflict.
    if (key.is_active && !branch().merge.empty() &&
        model::hidden_kind(name) != model::Hidden::kIdempotency) {
        const std::size_t place = change_count_;
        OpReply reply = TRY(act_on_siblings(*this, key, action));
        if (increment != nullptr && change_count_ > place) {
            written_.increments.push_back(
                {.place = place, .by = increment->by, .sum = std::get<std::int64_t>(reply.answer)});
        }
        return reply;
    }
    if (!model::writes(action)) {
        return answer(action, key.core, now_);
    }
    Evaluated done = TRY(commands::evaluate(action, key.core, next_writer()));
    if (increment != nullptr && !done.effects.empty()) {
        written_.increments.push_back({.place = change_count_,
                                       .by = increment->by,
                                       .sum = std::get<std::int64_t>(done.reply.answer)});
    }
    const bool may_set_sketch = key.is_active && set != nullptr && !done.effects.empty();
    TRY(merge(key, std::move(done.effects)));
    // A HyperLogLog that a client SETs is converted at once. Stored as a string, it would lose all
    // its counts to a concurrent PFADD in another region.
    if (may_set_sketch && ByteView(set->value).starts_with("HYLL")) {
        TRY(spend(kWorkOfSketch));
        if (const auto sketch = crdt::Sketch::from_redis_string(set->value)) {
            TRY(convert_to_sketch(*this, name, *sketch));
            done.reply.version = version_of(key.core, now_);
        }
    }
    return std::move(done.reply);
}

Result<OpReply> Workspace::evaluate_and_notify(const model::Op& op) {
    if (std::holds_alternative<model::Remove>(op.action) && TRY(is_event_stream(*this, op.key))) {
        return OpReply{.answer = std::int64_t{TRY(delete_events(*this, op.key)) ? 1 : 0}};
    }
    const std::uint64_t steps = steps_;
    Result<OpReply> reply = evaluate(op.key, op.action);
    if (reply && steps_ != steps && (labelling_ || !notified_.empty())) {
        notify_of(op, TRY(type_of(op.key)) != crdt::Type::kNone, *this);
    }
    return reply;
}

Result<OpReply> Workspace::act(ByteView key, const model::Action& action) {
    OpReply reply = TRY(evaluate(key, action));
    if (auto* const refusal = std::get_if<Error>(&reply.answer)) {
        return std::unexpected(std::move(*refusal));
    }
    TRY(count_read(model::bytes_max_of(reply)));
    return reply;
}

Result<OpReply> Workspace::call(ByteView name, const model::Call& call) {
    const wire::RespArguments words = call.words;
    const Command* const command = row_for(words);
    if (command == nullptr || !command->takes(words.size())) {
        return refuse("ERR the node that holds the key does not support this command; upgrade it");
    }
    if (call.is_wide) {
        for (const ByteView key : command->keys.in(words)) {
            // Errors wait, so that all missing keys are loaded together.
            static_cast<void>(open(key));
        }
        TRY(check_unspoiled());
    }
    Bytes encoded;
    wire::RespWriter out(encoded,
                         call.speaks_resp3 ? wire::RespVersion::k3 : wire::RespVersion::k2);
    Invocation invocation{.keys = *this,
                          .words = words,
                          .out = out,
                          .has_waited = call.has_waited,
                          .audiences = call.audiences,
                          .rights = call.rights};
    Result<void> ran = run(*command, invocation);
    if (encoded.size() > base::limits::kValueBytesMax) {
        return refuse("ERR the reply is longer than " +
                      std::to_string(base::limits::kValueBytesMax) +
                      " bytes; ask for a range, or scan");
    }
    if (invocation.wait) {
        encoded = encode(Blocked{*invocation.wait, encoded});
    }
    OpReply reply{.answer = std::move(encoded), .did_nothing = ran && invocation.wait};
    if (!ran) {
        reply.answer = std::move(ran).error();
    }
    // A command on a hidden key reports no version, since the visible key of that name is
    // unrelated.
    if (!call.is_wide && (command->flags & flag::kHidden) == 0) {
        reply.version = version_of(TRY(open(name))->core, now_);
    }
    return reply;
}

// The changes of a single command cannot be undone. So if one fails after it has written, the
// workspace is spoiled and the whole request fails.
Result<void> Workspace::run(const Command& command, Invocation& call) {
    TRY(check_mode(command, rules()));
    if (depth_ == kCommandDepthMax) {
        return spoil({Errc::kInvalid, "ERR commands are nested too deeply; nothing happened"});
    }
    TRY(spend(1));
    const std::uint64_t steps = steps_;
    static_cast<void>(next_writer());
    const auto* const make = std::get_if<MakePlan>(&command.how);
    const bool saw_hidden = std::exchange(sees_hidden_, (command.flags & flag::kHidden) != 0);
    ++depth_;
    Result<void> ran = make != nullptr ? run_plan(*make, call) : std::get<Run>(command.how)(call);
    --depth_;
    sees_hidden_ = saw_hidden;
    if (spoiled_ || (!ran && (ran.error().code != Errc::kInvalid || steps_ != steps))) {
        source_.note_spoiled(call.words);
        return spoil(ran ? *spoiled_ : std::move(ran).error());
    }
    return ran;
}

Result<void> Workspace::run_plan(MakePlan make, Invocation& call) {
    Plan plan;
    TRY(make(call.words, plan));
    std::vector<OpReply> answers;
    std::size_t bytes = 0;
    for (const model::Op& op : plan.ops) {
        answers.push_back(TRY(evaluate_and_notify(op)));
        bytes += model::bytes_max_of(answers.back());
        if (bytes > base::limits::kRequestBytesMax) {
            return refuse("ERR the reply is too long");
        }
    }
    plan.say({.of = answers, .at = now_}, call.out);
    return {};
}

}  // namespace distkv::commands
