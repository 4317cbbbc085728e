// The moves of a saga, at its partition. A move travels as these words, which no client can send:
//
//     SAGA RUN id begin saga steps
//     SAGA RUN id advance changed
//     SAGA RUN id fail changed error
//     SAGA RUN id abandon
//
// Its answer is no RESP, but a flag "has moved" and the Saga; or nothing if there is no such saga.
#include "commands/coordination/sagas.h"

#include "commands/families.h"
#include "commands/permit.h"
#include "commands/workspace.h"
#include "model/hidden.h"
#include "wire/crypto.h"
#include "wire/resp/resp_reply.h"

namespace distkv::commands {

using model::Hidden;
using model::Op;
using namespace flag;

void fields(auto& f, base::Like<Saga> auto& saga) {
    f.version(1);
    f.choice(saga.state, Saga::State::kAbandoned, "state");
    f.number(saga.steps, kSagaStepsMax, "steps");
    f.number(saga.position, saga.steps, "position");
    f.fixed(saga.changed.word);
    f(saga.needs_room);
    f.bytes(saga.digest, base::kUnbounded, "digest");
    f.bytes(saga.user, base::kUnbounded, "user");
    f.bytes(saga.step_error, kSagaTextBytesMax, "error");
    f.bytes(saga.compensation_error, kSagaTextBytesMax, "error");
    f.list(saga.replies, saga.steps, "reply", base::BytesUpTo{kSagaTextBytesMax});
    f.check(saga.state != Saga::State::kRunning || saga.position < saga.steps, "no step is left");
    f.check(saga.state != Saga::State::kCompensating || saga.position > 0, "no step has run");
}

void fields(auto& f, base::Like<SagaAnswer> auto& answer) {
    f(answer.has_moved, answer.saga);
}

namespace {

using SagaState = Saga::State;

constexpr std::int64_t kEndedSagaMs = std::int64_t{24} * 3600 * 1000;
constexpr ByteView kFailedStep = "STEPFAILED ";
constexpr ByteView kDamagedRecord = "damaged: its record is lost; use SAGA ABANDON";
constexpr ByteView kDamagedSteps = "damaged: its steps cannot run; use SAGA ABANDON";

Op move_of(ByteView id, std::vector<Bytes> rest, bool needs_room = false) {
    rest.insert(rest.begin(), {"saga", "run", Bytes(id)});
    return {Bytes(id), model::Call{.words = model::CallWords::of(rest),
                                   .writes = true,
                                   .needs_room = needs_room,
                                   .is_wide = true}};
}

bool can_be_step(const Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    if (call == nullptr) {
        return false;
    }
    const wire::RespArguments words = call->words;
    const Command* const row = row_for(words);
    if (row == nullptr || !row->takes(words.size())) {
        return true;  // A later release may know it. Here it fails like any step.
    }
    if (row->group == "scripting") {
        // Compiled code is cached by its SHA-1, so a forged one could replace another script.
        const ByteView sha = words[row->name.starts_with("fcall") ? words.size() - 2 : 1];
        return sha.empty() || sha == wire::sha1_hex(words.back());
    }
    return (row->flags & (kInternal | kBlocking)) == 0 && row->group != "pubsub" &&
           row->name != "saga|run" && !std::holds_alternative<Container>(row->how);
}

// Stands in for a record that is missing or unreadable. It is stored only when it is abandoned.
Saga damaged_saga() {
    return {.steps = 1, .compensation_error = Bytes(kDamagedRecord)};
}

// A saga that has not ended, and the operations of a request that holds its steps: each command,
// then its compensation. A Look stands for none.
class RunningSaga {
public:
    RunningSaga(Workspace& keys, ByteView id, Saga saga, ByteView steps)
        : keys_(&keys),
          id_(id),
          saga_(std::move(saga)),
          ops_(decode_saga_steps(steps).value_or(std::vector<Op>())) {}

    // Whether the record and the steps fit together. Only then may it advance or fail.
    [[nodiscard]] bool can_move() const {
        return !saga_.has_ended() && ops_.size() == 2 * saga_.steps &&
               std::holds_alternative<model::Call>(next().action) &&
               (saga_.state != SagaState::kRunning || saga_.replies.size() <= saga_.position);
    }

    // Records that the steps are damaged. Returns false if that was recorded already.
    bool note_damage() {
        return std::exchange(saga_.compensation_error, kDamagedSteps) != kDamagedSteps;
    }

    // Runs the next step or compensation. A script may have written before it failed, so a failure
    // spoils the workspace, which discards those writes.
    Result<void> advance(ByteView rights) {
        Op op = next();
        if (!rights.empty()) {
            TRY(limit_to(rights, std::get<model::Call>(op.action)));
        }
        model::OpReply reply = TRY(keys_->run(op));
        if (const auto* const error = std::get_if<Error>(&reply.answer)) {
            return spoil(error->detail);
        }
        Bytes said = std::get<model::MaybeBytes>(std::move(reply.answer)).value_or("");
        if (said.starts_with('-')) {
            return spoil(ByteView(said).substr(1, said.find('\r') - 1));
        }
        pass(std::move(said));
        return {};
    }

    void pass(Bytes reply) {
        saga_.compensation_error.clear();
        if (saga_.state == SagaState::kRunning) {
            saga_.replies.push_back(reply.size() <= kSagaTextBytesMax ? std::move(reply)
                                                                      : "+(too long)\r\n");
            saga_.state = ++saga_.position == saga_.steps ? SagaState::kDone : saga_.state;
        } else {
            --saga_.position;
            find_compensation();
        }
    }

    // Records a failure. Returns false if nothing has changed, so that a compensation which keeps
    // failing in the same way causes no writes.
    bool fail(ByteView error) {
        if (saga_.state == SagaState::kRunning) {
            saga_.step_error = describe("step", saga_.position + 1, error);
            saga_.state = SagaState::kCompensating;
            find_compensation();
            return true;
        }
        const Bytes text = describe("compensation", saga_.position, error);
        return std::exchange(saga_.compensation_error, text) != text;
    }

    void abandon() { saga_.state = SagaState::kAbandoned; }

    Result<SagaAnswer> store() {
        model::Set set;
        if (saga_.has_ended()) {
            set.lifetime = {model::Lifetime::Kind::kFor, kEndedSagaMs};
            TRY(keys_->act(model::hidden_key(Hidden::kRunningSaga, id_), model::Remove()));
        }
        saga_.needs_room = can_move() && model::needs_room(next().action);
        saga_.changed = keys_->next_writer().dot.hlc;
        set.value = encode(saga_);
        TRY(keys_->act(model::hidden_key(Hidden::kSaga, id_), std::move(set)));
        return SagaAnswer{std::move(saga_), true};
    }

private:
    static Bytes describe(ByteView what, std::uint64_t number, ByteView error) {
        return fmt::format("{} {}: {}", what, number, error).substr(0, kSagaTextBytesMax);
    }

    [[nodiscard]] const Op& next() const {
        return ops_.at((2 * saga_.position) - (saga_.state == SagaState::kRunning ? 0 : 1));
    }

    std::unexpected<Error> spoil(ByteView error) {
        return keys_->spoil(
            {Errc::kInvalid, Bytes(kFailedStep).append(error.substr(0, kSagaTextBytesMax))});
    }

    // Applies the user's present rights to a step. A script is checked only by the commands that it
    // runs, since EVALSHA is stored as EVAL, which the user may not be allowed.
    Result<void> limit_to(ByteView rights, model::Call& call) {
        call.rights = rights;
        const std::vector<ByteView> words(call.words.begin(), call.words.end());
        const Command* const row = row_for(words);
        if (row == nullptr || !row->takes(words.size()) || row->group == "scripting") {
            return {};
        }
        const auto denial = Permit::of_script(rights).check(table(), *row, words);
        return denial ? spoil("NOPERM The user of this saga " + denial->text()) : Result<void>();
    }

    void find_compensation() {
        while (saga_.position > 0 && std::holds_alternative<model::Look>(next().action)) {
            --saga_.position;
        }
        saga_.state = saga_.position == 0 ? SagaState::kCompensated : saga_.state;
    }

    Workspace* keys_;
    ByteView id_;
    Saga saga_;
    std::vector<Op> ops_;
};

// Returns no bytes unless the key is a string.
Result<Bytes> part_of_saga(Workspace& keys, Hidden kind, ByteView id) {
    const Bytes key = model::hidden_key(kind, id);
    if (TRY(keys.type_of(key)) != crdt::Type::kString) {
        return Bytes();
    }
    return std::get<model::MaybeBytes>(TRY(keys.act(key, model::Get())).answer).value_or("");
}

Result<std::optional<Saga>> stored_saga(Workspace& keys, ByteView id) {
    const Bytes record = TRY(part_of_saga(keys, Hidden::kSaga, id));
    return record.empty() ? std::nullopt
                          : std::optional(decode_saga(record).value_or(damaged_saga()));
}

Result<SagaAnswer> begin_saga(Workspace& keys, ByteView id, ByteView saga, ByteView steps) {
    RunningSaga running(keys, id, TRY(decode_saga(saga)), steps);
    TRY(keys.act(model::hidden_key(Hidden::kRunningSaga, id), model::Set{.value = Bytes(steps)}));
    return running.store();
}

// `move` holds the words after the id.
Result<SagaAnswer> move_saga(Workspace& keys, ByteView id, Saga saga, wire::RespArguments move,
                             ByteView rights) {
    if (move[0] == "begin" && move.size() == 3 && TRY(decode_saga(move[1])).digest != saga.digest) {
        return refuse(
            "MISMATCH the saga {} exists, and has other steps; send the same "
            "steps, or use another id",
            in_quotes(id));
    }
    const bool is_current =
        move.size() > 1 && move[1] == std::to_string(saga.changed.word) && saga != damaged_saga();
    if (saga.has_ended() || !(is_current || move[0] == "abandon")) {
        return SagaAnswer{std::move(saga)};
    }
    const Bytes steps = TRY(part_of_saga(keys, Hidden::kRunningSaga, id));
    RunningSaga running(keys, id, saga, steps);
    if (move[0] == "abandon") {
        running.abandon();
    } else if (!running.can_move()) {
        return running.note_damage() ? running.store() : SagaAnswer{std::move(saga)};
    } else if (move[0] == "advance") {
        TRY(running.advance(rights));
        if (MUTANT(saga_repeats_a_step)) {
            return SagaAnswer{std::move(saga)};
        }
    } else if (MUTANT(saga_repeats_a_step) && move.back().empty()) {
        running.pass("+OK\r\n");
    } else if (!running.fail(move.back())) {
        return SagaAnswer{std::move(saga)};
    }
    return running.store();
}

Result<void> saga_run(Invocation& call) {
    const ByteView id = call.words[2];
    const wire::RespArguments move = call.words.subspan(3);
    // The error is checked later, so that both keys are loaded together.
    const auto steps = call.keys.type_of(model::hidden_key(Hidden::kRunningSaga, id));
    std::optional<Saga> saga = TRY(stored_saga(call.keys, id));
    if (TRY(steps) != crdt::Type::kNone && (!saga || saga->has_ended())) {
        saga = damaged_saga();
    }
    if (saga) {
        call.out.encoded(
            base::to_bytes(TRY(move_saga(call.keys, id, *std::move(saga), move, call.rights))));
    } else if (move[0] == "begin" && move.size() == 3) {
        call.out.encoded(base::to_bytes(TRY(begin_saga(call.keys, id, move[1], move[2]))));
    }
    return {};
}

// The client's node adds the user's name as the last word. SAGA LIST, which wants no replies,
// puts a colon before it; no user has that name.
Result<void> saga_show(Invocation& call) {
    const std::optional<Saga> stored = TRY(stored_saga(call.keys, call.words[2]));
    if (!stored) {
        call.out.null();
        return {};
    }
    const SagaReader reader{.user = call.words.size() > 3 ? call.words.back() : "",
                            .has_all_rights = call.rights.empty(),
                            .wants_replies = call.words.size() == 4};
    say_saga(call.words[2], *stored, reader, call.out);
    return {};
}

// Converts a stored RESP2 reply to the client's version, since RESP3 encodes null differently.
void say_kept_reply(const wire::RespValue& value, wire::RespWriter& out) {
    using Kind = wire::RespValue::Kind;
    if (value.kind == Kind::kNull) {
        out.null();
    } else if (value.kind == Kind::kInteger) {
        out.integer(value.integer);
    } else if (value.kind == Kind::kArray) {
        out.array(value.items.size());
        for (const wire::RespValue& item : value.items) {
            say_kept_reply(item, out);
        }
    } else {
        out.bulk(value.text);
    }
}

}  // namespace

// For clients, rows of resp/command_table.cc replace these.
// clang-format off: a table is read by its columns.
constinit const Family kSagaCommands = {
    {"saga", -2, 0, kNoKeys, "coordination", "-",
     "A container for commands about sagas.", Container{}},
    {"saga|run", -4, kWrite | kNoScript | kAnyKeys | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Makes one move of a saga.", saga_run},
    {"saga|show", -3, kReadonly | kNoScript | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Describes a saga.", saga_show},
};
// clang-format on

Bytes encode(const Saga& saga) {
    return base::to_bytes(saga);
}

Result<Saga> decode_saga(ByteView bytes) {
    return base::from_bytes<Saga>(bytes, "a saga");
}

Result<std::vector<Op>> decode_saga_steps(ByteView bytes) {
    std::vector<Op> ops = TRY(model::decode_request(bytes)).ops;
    for (std::size_t i = 0; i < ops.size(); ++i) {
        if (!can_be_step(ops[i]) &&
            (i % 2 == 0 || !std::holds_alternative<model::Look>(ops[i].action))) {
            return refuse("ERR step {} cannot be part of a saga", (i / 2) + 1);
        }
    }
    return ops;
}

Op saga_move::begin(ByteView id, ByteView digest, ByteView user, std::vector<SagaStep> steps) {
    const Saga saga{.steps = steps.size(), .digest = Bytes(digest), .user = Bytes(user)};
    model::Request all{.context = {.keyspace = {1}}};
    for (SagaStep& step : steps) {
        all.ops.push_back(std::move(step.command));
        all.ops.push_back(std::move(step.compensation).value_or(Op{"", model::Look()}));
    }
    return move_of(id, {"begin", encode(saga), model::encode(all)}, true);
}

Op saga_move::look(ByteView id) {
    return advance(id, {});  // No saga has the stamp 0, so this move never applies.
}

Op saga_move::advance(ByteView id, const Saga& seen, ByteView rights) {
    Op move = move_of(id, {"advance", std::to_string(seen.changed.word)}, seen.needs_room);
    std::get<model::Call>(move.action).rights = rights;
    return move;
}

Op saga_move::fail(ByteView id, const Saga& seen, ByteView error) {
    error.remove_prefix(error.starts_with(kFailedStep) ? kFailedStep.size() : 0);
    return move_of(id, {"fail", std::to_string(seen.changed.word), Bytes(error)});
}

Op saga_move::abandon(ByteView id) {
    return move_of(id, {"abandon"});
}

std::vector<Bytes> keys_of_saga_steps(const Op& op) {
    std::vector<Bytes> keys;
    const auto* const call = std::get_if<model::Call>(&op.action);
    if (call != nullptr && call->words.size() == 6 && call->words[0] == "saga" &&
        call->words[3] == "begin") {
        for (const Op& step : decode_saga_steps(call->words[5]).value_or(std::vector<Op>())) {
            for (const ByteView key : keys_named_by(step)) {
                keys.emplace_back(key);
            }
        }
    }
    return keys;
}

Result<SagaAnswer> saga_answer_in(const model::OpReply& reply) {
    const ByteView bytes = TRY(bytes_in(reply));
    if (bytes.empty()) {
        return base::fail(Errc::kNotFound, "there is no such saga");
    }
    return base::from_bytes<SagaAnswer>(bytes, "a saga");
}

bool is_failed_step(const Error& error) {
    return error.code == Errc::kInvalid && error.detail.starts_with(kFailedStep);
}

void say_saga(ByteView id, const Saga& saga, SagaReader reader, wire::RespWriter& out) {
    constexpr ByteView kStates[] = {"running", "compensating", "done", "compensated", "abandoned"};
    const bool is_own = !saga.user.empty() && reader.user == saga.user;
    const bool shows_replies = is_own && reader.wants_replies;
    out.map(shows_replies ? 6 : 5);
    say_values(out, "name", id, "state", kStates[std::to_underlying(saga.state)]);
    say_values(out, "step", saga.position, "steps", saga.steps, "error");
    const Bytes& error =
        saga.compensation_error.empty() ? saga.step_error : saga.compensation_error;
    if (error.empty()) {
        out.null();
    } else if (is_own || reader.has_all_rights) {
        out.bulk(error);
    } else {
        out.bulk(error.substr(0, error.find(':')) + ": only the user of the saga sees why");
    }
    if (!shows_replies) {
        return;
    }
    out.bulk("replies");
    out.array(saga.replies.size());
    for (const Bytes& reply : saga.replies) {
        wire::RespReplyDecoder decoder({.depth_max = base::limits::kRespReplyDepthMax / 2});
        decoder.feed(reply);
        const std::optional<wire::RespValue> value = decoder.next().value_or(std::nullopt);
        value ? say_kept_reply(*value, out) : out.bulk("(too long)");
    }
}

}  // namespace distkv::commands
