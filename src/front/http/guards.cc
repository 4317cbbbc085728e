#include "http/guards.h"

#include "http/caller.h"
#include "http/problem.h"

namespace distkv::http {

using commands::Verdict;

namespace {

constexpr ByteView kIdempotencyHeader = "Idempotency-Key";
constexpr ByteView kFenceHeader = "X-DistKV-Fence";

Problem problem_of(Verdict refusal) {
    return refusal == Verdict::kFenced     ? Problem::kFenced
           : refusal == Verdict::kMismatch ? Problem::kMismatch
                                           : Problem::kCommandFailed;
}

}  // namespace

// Idempotency-Key is ignored on a GET rather than refused, since repeating a read is harmless.
std::optional<HttpReply> check_guard_headers(const wire::HttpRequest& head,
                                             const HttpRoute& route) {
    for (const ByteView name : {kFenceHeader, kIdempotencyHeader}) {
        if ((name == kFenceHeader || route.method != "GET") &&
            wire::find_field(head.fields, name) &&
            !route.has_parameter(Field::Kind::kHeader, name)) {
            return http_problem(Problem::kMalformed,
                                fmt::format("{} {} does not support {}; leave it out, or use "
                                            "POST /v1/commands/{{keyspace}}",
                                            route.method, route.path, name));
        }
    }
    return std::nullopt;
}

Result<std::vector<ByteView>> guard_words(wire::HttpFields fields) {
    std::vector<ByteView> words;
    for (const wire::HttpField& field : fields) {
        const ByteView value = field.value;
        if (wire::same_name(field.name, kIdempotencyHeader)) {
            const bool is_quoted = value.size() > 1 && value.front() == '"' && value.back() == '"';
            words.insert(words.end(),
                         {"idempotent", is_quoted ? value.substr(1, value.size() - 2) : value});
        } else if (wire::same_name(field.name, kFenceHeader)) {
            const std::size_t blank = value.rfind(' ');
            if (blank == ByteView::npos) {
                return fail(Errc::kInvalid,
                            "X-DistKV-Fence needs the name of a lock, a blank and a token");
            }
            words.insert(words.end(), {"fence", value.substr(0, blank), value.substr(blank + 1)});
        }
    }
    return words;
}

OrProblem<commands::Guard> http_guard(const HttpTurn& turn, ByteView keyspace, ByteView command) {
    const std::vector<ByteView> words = TRY(guard_words(turn.request.fields));
    commands::Guard guard{.command = Bytes(command)};
    for (wire::RespArguments rest = words; !rest.empty();) {
        if (auto refusal = turn.caller->check_command(keyspace, rest)) {
            return std::unexpected(*std::move(refusal));
        }
        rest = TRY(guard.take(rest));
    }
    return guard;
}

Task<OrProblem<model::Reply>> http_write(service::Service& service, HttpContext& context,
                                         const commands::Guard& guard, std::vector<model::Op> ops,
                                         std::vector<model::Watched> watched) {
    if (!guard.is_empty()) {
        model::Op one = CO_TRY(commands::guarded(guard, std::exchange(ops, {})));
        ops.push_back(std::move(one));
    }
    auto done = co_await service.cluster().keys().run(context, std::move(ops), std::move(watched));
    if (!done) {
        co_return std::unexpected(http_failure(service, context, done.error(), true));
    }
    note_seen(context, done->at);
    if (!guard.is_empty() && !done->watched_changed) {
        const model::OpReply& outer = done->answers.at(0);
        service.http_counters().count_guard(outer);
        auto answers = commands::answers_within(outer);
        if (!answers) {
            co_return std::unexpected(
                http_problem(problem_of(commands::verdict_of(outer)), answers.error().detail));
        }
        done->answers = *std::move(answers);
    }
    co_return *std::move(done);
}

}  // namespace distkv::http
