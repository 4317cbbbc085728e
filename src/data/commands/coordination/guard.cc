// The words of the wrapping operation are:
//
//     guarded, a count, that many keys, the guard, the operations (as a model::Request)
//
// The keys are the guard's hidden keys and those that the operations name. So a transaction fetches
// all of them in its first round. The reply is a byte for the Verdict, then the answers (as a
// model::Reply) or the text of the error.
#include "commands/coordination/guard.h"

#include "commands/active/conflicts.h"
#include "commands/coordination/locks.h"
#include "commands/coordination/records.h"
#include "commands/families.h"
#include "commands/workspace.h"
#include "consistency/need.h"
#include "model/hidden.h"
#include "wire/crypto.h"

namespace distkv::commands {

using model::Hidden;
using model::Op;
using model::OpReply;

namespace {

constexpr std::size_t kFencesMax = 8;
constexpr std::size_t kBodyDigestBytes = 16;
// Bounds the stored reply, because each repeat rewrites the whole record to update its counter.
constexpr std::size_t kKeptAnswersBytesMax = std::size_t{256} << 10;
constexpr model::Lifetime kRecordLifetime{.kind = model::Lifetime::Kind::kFor,
                                          .ms = std::int64_t{24} * 60 * 60 * 1000};

// The value of an idempotency key.
struct FirstUse {
    Bytes digest;
    Bytes rights;  // A digest of the rules that applied to its scripts. Empty: unrestricted.
    Bytes command;
    Hlc at;
    std::int64_t repeats = 0;
    std::int64_t refused = 0;
    Bytes answers;
    model::RegionId region = {};  // Only in an active keyspace. With `at` it names the run.
};

constexpr auto kFirstUseFields = [](auto& f, auto& use) {
    const auto version = f.version(use.region == model::RegionId{} ? 1 : 2, 2);
    f.bytes(use.digest, kBodyDigestBytes);
    f.bytes(use.rights, kBodyDigestBytes);
    f.bytes(use.command, kNameBytesMax);
    f(use.at, use.repeats, use.refused);
    f.bytes(use.answers, kKeptAnswersBytesMax);
    if (version == 2) {
        f(use.region);
        f.check(use.region != model::RegionId{}, "version 2 names a region");
    }
};

constexpr auto kGuardFields = [](auto& f, auto& guard) {
    f.version(1);
    f.maybe(guard.key, "key", base::BytesUpTo{kGuardNameBytesMax});
    f.list(guard.fences, kFencesMax, "fence", [](auto& f, auto& fence) {
        f.bytes(fence.lock, kGuardNameBytesMax);
        f.bytes(fence.token, kGuardNameBytesMax);
    });
    f.bytes(guard.command, kNameBytesMax);
    f.bytes(guard.digest, kBodyDigestBytes);
};

Bytes short_digest_of(ByteView bytes) {
    const wire::Digest whole = wire::digest_of(bytes);
    return {whole.begin(), whole.begin() + kBodyDigestBytes};
}

model::Request request_of(std::vector<Op> ops) {
    return {.context = {.keyspace = {1}}, .ops = std::move(ops)};
}

// A node adds the number of receivers to PUBLISH, and the library to FCALL (scripts.cc).
std::size_t words_of_node(ByteView name) {
    return name.ends_with("publish") ? 1 : name.starts_with("fcall") ? 2 : 0;
}

// The rules that the scripts among the operations must obey. All have those of one user.
Bytes rights_of_scripts(std::span<const Op> ops) {
    for (const Op& op : ops) {
        const auto* const call = std::get_if<model::Call>(&op.action);
        Bytes rights = is_guarded(op)                            ? rights_of_scripts(ops_within(op))
                       : call == nullptr || call->rights.empty() ? Bytes()
                                                                 : short_digest_of(call->rights);
        if (!rights.empty()) {
            return rights;
        }
    }
    return {};
}

Result<void> give_verdict(Invocation& call, Verdict verdict, ByteView rest) {
    call.out.encoded(Bytes(1, static_cast<char>(verdict)).append(rest));
    return {};
}

Result<std::optional<FirstUse>> first_use_of(Workspace& keys, ByteView key) {
    const OpReply found = TRY(keys.act(model::hidden_key(Hidden::kIdempotency, key), model::Get{}));
    const auto& value = std::get<model::MaybeBytes>(found.answer);
    if (!value) {
        return std::optional<FirstUse>();
    }
    return std::optional(TRY(decode_hidden_record<FirstUse>(*value, kFirstUseFields)));
}

Result<void> keep_use(Workspace& keys, ByteView key, const FirstUse& use,
                      model::Lifetime lifetime) {
    const model::Set set{.value = base::to_bytes(use, kFirstUseFields), .lifetime = lifetime};
    static_cast<void>(TRY(keys.act(model::hidden_key(Hidden::kIdempotency, key), set)));
    return {};
}

// Answers a request whose idempotency key is used already. The user has passed the gate with the
// same commands, so it may see their replies. A script, however, may have read any key. Its reply
// goes only to a user with the same rules as the first, or with all rights.
Result<void> answer_repeat(Invocation& call, const Guard& guard, ByteView rights, FirstUse use) {
    const bool is_same = use.digest == guard.digest;
    const bool may_know = rights.empty() || rights == use.rights;
    ++(is_same && may_know ? use.repeats : use.refused);
    TRY(keep_use(call.keys, *guard.key, use, {.kind = model::Lifetime::Kind::kKeeps}));
    if (!is_same) {
        return give_verdict(
            call, Verdict::kMismatch,
            fmt::format("MISMATCH nothing happened, the idempotency key {} was used for another "
                        "request, or in another protocol; use a new key",
                        in_quotes(*guard.key)));
    }
    return may_know ? give_verdict(call, Verdict::kRepeated, use.answers)
                    : give_verdict(call, Verdict::kWithheld,
                                   "NOPERM The script has already run under this idempotency key, "
                                   "with other rights; its reply is withheld");
}

// Workspace::run() hides the guard's keys from the operations.
Result<Bytes> run_within(Workspace& keys, std::span<const Op> ops) {
    model::Reply reply;
    std::size_t bytes = 0;
    for (const Op& op : ops) {
        OpReply& answer = reply.answers.emplace_back(TRY(keys.run(op)));
        if (std::holds_alternative<model::Call>(op.action)) {
            answer.version = {};  // COMMIT compares the replies of two runs, whose stamps differ.
        }
        bytes += model::bytes_max_of(answer);
        if (bytes > base::limits::kRequestBytesMax) {
            return keys.spoil({Errc::kInvalid, "ERR the reply is too long"});
        }
    }
    return model::encode(reply);
}

Result<void> run_guarded(Invocation& call) {
    const auto guard = TRY(base::from_bytes<Guard>(call.words.last(2)[0], {}, kGuardFields));
    const std::vector<Op> ops = TRY(model::decode_request(call.words.back())).ops;
    const bool is_active = !call.keys.rules().has_one_order;
    if (is_active && !guard.fences.empty()) {
        return consistency::needs_primary("FENCE");
    }
    if (is_active && !call.keys.branch().has_idempotency) {
        return refuse(
            "ERR while every region writes, each may run a request once; set idempotency=regional "
            "to accept that, or use a primary keyspace");
    }
    Bytes rights;
    if (guard.key) {
        rights = rights_of_scripts(ops);
        std::optional<FirstUse> use = TRY(first_use_of(call.keys, *guard.key));
        if (use && !MUTANT(commands_forget_idempotency)) {
            return answer_repeat(call, guard, rights, *std::move(use));
        }
    }
    for (const Guard::Fence& fence : guard.fences) {
        if (!TRY(passes_fence(call.keys, fence.lock, fence.token))) {
            return give_verdict(call, Verdict::kFenced,
                                fmt::format("FENCED nothing happened, the lock {} is not held "
                                            "with the token {}; take the lock again",
                                            in_quotes(fence.lock), in_quotes(fence.token)));
        }
    }
    const Bytes answers = TRY(run_within(call.keys, ops));
    if (guard.key && answers.size() > kKeptAnswersBytesMax) {
        return call.keys.spoil(
            {Errc::kInvalid,
             fmt::format("ERR nothing happened, an idempotency key keeps a reply of at most {} "
                         "bytes; ask for less",
                         kKeptAnswersBytesMax)});
    }
    if (guard.key) {
        const FirstUse use{
            .digest = guard.digest,
            .rights = std::move(rights),
            .command = guard.command,
            .at = is_active ? call.keys.writer().dot.hlc : call.keys.now(),
            .answers = answers,
            .region = is_active ? call.keys.branch().origin.region : model::RegionId{}};
        TRY(keep_use(call.keys, *guard.key, use, kRecordLifetime));
    }
    return give_verdict(call, Verdict::kRan, answers);
}

Result<void> idempotency_show(Invocation& call) {
    const ByteView key = call.words[2];
    const std::optional<FirstUse> use = TRY(first_use_of(call.keys, key));
    if (!use) {
        call.out.null();
        return {};
    }
    call.out.map(6);
    say_values(call.out, "name", key, "command", use->command);
    say_values(call.out, "at", time::to_string(use->at.physical()));
    say_values(call.out, "repeats", use->repeats, "refused", use->refused);
    return say_expiry_of(call, model::hidden_key(Hidden::kIdempotency, key));
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kGuardCommands = {
    {kGuardedRow, -4, flag::kWrite | flag::kNoScript | flag::kAnyKeys | flag::kHidden |
     flag::kInternal, {.find = keys_counted_by_first}, "coordination", "-",
     "Runs operations under a guard.", run_guarded},
    {"idempotency", -2, 0, kNoKeys, "coordination", "-",
     "A container for commands about idempotency keys.", Container{}},
    {"idempotency|show", 3, flag::kReadonly | flag::kFast | flag::kHidden, kKeyOfSubcommand,
     "coordination", "-",
     "Describes the use of an idempotency key, and counts its repeats.", idempotency_show},
};
// clang-format on

Result<wire::RespArguments> Guard::take(wire::RespArguments words) {
    if (says(words[0], "IDEMPOTENT")) {
        TRY(check_guard_name("an idempotency key", words[1]));
        if (std::exchange(key, Bytes(words[1]))) {
            return refuse("ERR a request has at most one idempotency key");
        }
        return words.subspan(2);
    }
    TRY(check_guard_name("the name of a lock", words[1]));
    TRY(check_guard_name("a token", words[2]));
    if (fences.size() == kFencesMax) {
        return refuse("ERR a request has at most {} fences", kFencesMax);
    }
    fences.push_back({Bytes(words[1]), Bytes(words[2])});
    return words.subspan(3);
}

// The version of RESP is part of the digest, because the stored reply is already encoded in it.
Bytes digest_of_body(std::span<const Op> ops, ByteView more) {
    base::Encoder body;
    body.bytes(more);
    for (const Op& op : ops) {
        const auto* const call = std::get_if<model::Call>(&op.action);
        if (call == nullptr || is_guarded(op)) {
            body.varint(0);
            body.bytes(call == nullptr ? model::encode(request_of({op}))
                                       : digest_of_body(ops_within(op)));
            continue;
        }
        const std::string name = lower_case(call->words.front());
        const std::size_t count = call->words.size() - words_of_node(name);
        body.varint(count);
        body.varint(call->speaks_resp3 ? 3 : 2);
        body.bytes(name);
        for (std::size_t i = 1; i < count; ++i) {
            body.bytes(call->words[i]);
        }
    }
    return short_digest_of(body.view());
}

Result<Op> guarded(Guard guard, std::vector<Op> ops) {
    CHECK(!guard.is_empty());
    const model::Request within = request_of(std::move(ops));
    TRY(model::check(within));
    std::vector<Bytes> keys;
    for (const Op& op : within.ops) {
        std::ranges::transform(keys_named_by(op), std::back_inserter(keys),
                               [](ByteView key) { return Bytes(key); });
    }
    if (keys.size() > base::limits::kCommandElementsMax) {
        return refuse("ERR a request with an idempotency key or a fence names at most {} keys",
                      base::limits::kCommandElementsMax);
    }
    for (const Guard::Fence& fence : guard.fences) {
        keys.push_back(model::hidden_key(Hidden::kLock, fence.lock));
    }
    if (guard.key) {
        keys.push_back(model::hidden_key(Hidden::kIdempotency, *guard.key));
        guard.digest = guard.digest.empty() ? digest_of_body(within.ops) : guard.digest;
    }
    // The operation's key is the client's first one, not a hidden key. Requests with the same first
    // key share a transaction batch, and those that contend do so on the client's key.
    const bool has_key = !within.ops.empty() && !within.ops.front().key.empty();
    Bytes first(has_key ? within.ops.front().key : model::name_in(keys.back()));
    std::vector<Bytes> words{Bytes(kGuardedRow), std::to_string(keys.size())};
    std::ranges::move(keys, std::back_inserter(words));
    words.push_back(base::to_bytes(guard, kGuardFields));
    words.push_back(model::encode(within));
    const bool needs_room =
        guard.key || std::ranges::any_of(within.ops, model::needs_room, &Op::action);
    return Op{std::move(first), model::Call{.words = model::CallWords::of(words),
                                            .writes = true,
                                            .needs_room = needs_room,
                                            .is_wide = true}};
}

std::vector<Op> ops_within(const Op& op) {
    Result<model::Request> within =
        model::decode_request(std::get<model::Call>(op.action).words.back());
    return within ? std::move(within->ops) : std::vector<Op>();
}

Result<bool> has_used_key(Workspace& keys, std::span<const Op> ops) {
    if (ops.size() != 1 || !is_guarded(ops.front())) {
        return false;
    }
    const std::span words(std::get<model::Call>(ops.front().action).words);
    if (words.size() < 2) {
        return false;
    }
    const auto guard = TRY(base::from_bytes<Guard>(words.last(2)[0], {}, kGuardFields));
    return guard.key && TRY(first_use_of(keys, *guard.key)).has_value();
}

// The conflict names the two runs rather than their cells. Repeats rewrite the cells, and the row
// must be the same whichever versions of them meet.
Result<void> log_second_run(Workspace& keys, ByteView key, ByteView record, ByteView other) {
    const auto side_of = [](ByteView bytes) {
        const auto use =
            base::from_bytes<FirstUse>(bytes, {}, kFirstUseFields).value_or(FirstUse());
        return Conflict::Side{
            .type = crdt::Type::kString, .dot = {use.at, {use.region, 1}}, .value = use.command};
    };
    const auto [first, second] =
        std::ranges::minmax({side_of(record), side_of(other)}, {}, &Conflict::Side::dot);
    if (first.dot == second.dot) {
        return {};
    }
    return log_conflict(
        keys,
        {.key = Bytes(key), .loser = second, .winner = first, .rule = Conflict::Rule::kRanTwice});
}

Verdict verdict_of(const OpReply& reply) {
    const auto* const bytes = std::get_if<model::MaybeBytes>(&reply.answer);
    return bytes == nullptr || !*bytes || (*bytes)->empty()
               ? Verdict::kFailed
               : std::min(static_cast<Verdict>((*bytes)->front()), Verdict::kFailed);
}

Result<std::vector<OpReply>> answers_within(const OpReply& reply) {
    const Verdict verdict = verdict_of(reply);
    if (verdict == Verdict::kFailed) {
        const auto* const error = std::get_if<Error>(&reply.answer);
        return refuse(error != nullptr ? ByteView(error->detail) : "ERR the reply is unreadable");
    }
    const ByteView rest = ByteView(*std::get<model::MaybeBytes>(reply.answer)).substr(1);
    if (verdict >= Verdict::kMismatch) {
        return refuse(rest);
    }
    return TRY(model::decode_reply(rest)).answers;
}

void say::guarded_call(const Answers& answers, wire::RespWriter& out) {
    const Result<std::vector<OpReply>> within = answers_within(answers.of.front());
    within ? encoded({.of = *within, .at = answers.at}, out) : out.error(within.error().detail);
}

}  // namespace distkv::commands
