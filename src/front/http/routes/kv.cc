
#include "commands/plan.h"
#include "http/context.h"
#include "http/guards.h"
#include "http/problem.h"
#include "http/query.h"
#include "http/routes/condition.h"
#include "http/routes/past.h"
#include "http/routes/read.h"
#include "http/routes/routes.h"

namespace distkv::http {

using model::KeyInfo;
using model::Op;
using model::Reply;
using service::Service;

namespace {

constexpr ByteView kPath = "/v1/kv/{keyspace}/{key}";

// What a request says about its key.
struct Asked {
    HttpContext context;
    const Bytes& key;
    wire::HttpFields fields;
    HttpCondition condition = {};
    commands::Guard guard = {};  // Empty for GET.
    bool removes = false;
    HttpView view = {};  // A write has only `certificate`.
    // For PUT:
    ByteView value = {};
    model::Lifetime lifetime = {};
};

// Parses the parts of the request that depend on its method.
Result<void> take_rest(Service& service, const HttpTurn& turn, Asked& asked) {
    if (turn.request.method == "DELETE") {
        asked.removes = true;
        asked.view.certificate = TRY(http_write_options(turn, asked.context));
        return {};
    }
    if (turn.request.method != "PUT") {
        asked.view = TRY(http_read_options(turn, service.world().wall_now(), asked.context));
        return {};
    }
    asked.value = turn.request.body;
    asked.view.certificate = TRY(http_write_options(turn, asked.context));
    asked.lifetime = TRY(http_ttl(turn.target));
    if (wire::find_field(turn.request.fields, "Content-Range")) {
        return fail(Errc::kInvalid, "Content-Range is not supported; send the whole value");
    }
    return {};
}

OrProblem<Asked> asked_of(Service& service, const HttpTurn& turn) {
    const Bytes& key = turn.target.segments[3];
    if (key.size() > base::limits::kKeyBytesMax) {
        return std::unexpected(http_problem(
            Problem::kTargetTooLong,
            "a key has at most " + std::to_string(base::limits::kKeyBytesMax) + " bytes"));
    }
    const ByteView keyspace = turn.target.segments[2];
    const ByteView method = turn.request.method;
    Asked asked{
        .context = TRY(method == "PUT" ? http_context(service, turn, keyspace, {"set", key, ""})
                       : method == "DELETE" ? http_context(service, turn, keyspace, {"del", key})
                                            : http_context(service, turn, keyspace, {"get", key})),
        .key = key,
        .fields = turn.request.fields};
    asked.condition = TRY(http_condition(turn.request.fields));
    if (method == "PUT" || method == "DELETE") {
        asked.guard = TRY(http_guard(turn, keyspace, method == "PUT" ? "set" : "del"));
    }
    TRY(take_rest(service, turn, asked));
    return asked;
}

HttpReply no_such_key() {
    return http_problem(Problem::kNoSuchKey, {});
}

HttpReply condition_failed(const model::Version& now) {
    return http_problem(Problem::kConditionFailed, now == model::Version()
                                                       ? "the key does not exist"
                                                       : "the key has version " + to_string(now));
}

// ---- what answers say about versions

void add_moment(HttpReply& reply, Hlc at) {
    reply.fields.push_back({"X-DistKV-Time", to_string(at)});
}

void add_version(HttpReply& reply, const model::Version& version, const KeyInfo& info) {
    const Bytes text = to_string(version);
    reply.fields.push_back({"ETag", wire::to_text({.opaque = text})});
    reply.fields.push_back({"X-DistKV-Version", text});
    if (info.expires_ms) {
        reply.fields.push_back({"X-DistKV-Expires", std::to_string(*info.expires_ms)});
    }
}

// ---- reading

HttpReply say_value(const Asked& asked, Reply found) {
    const auto info = std::get<KeyInfo>(found.answers[0].answer);
    if (info.type == 0) {
        return no_such_key();
    }
    auto* value = std::get_if<model::MaybeBytes>(&found.answers[1].answer);
    if (value == nullptr) {
        return no_single_string(info, found.answers[1]);
    }
    const model::Version version = found.answers[1].version;
    const auto verdict = asked.condition.judge(version);
    if (verdict == HttpCondition::Verdict::kNoMatch) {
        return condition_failed(version);
    }
    HttpReply reply;
    add_version(reply, version, info);
    add_moment(reply, found.at);
    if (verdict == HttpCondition::Verdict::kMatches) {
        reply.status = 304;
        return reply;
    }
    // The value may be anything, even a page with a script. No browser may treat it as one.
    reply.fields.push_back({"Content-Type", "application/octet-stream"});
    reply.fields.push_back({"X-Content-Type-Options", "nosniff"});
    reply.body = std::move(*value).value_or(Bytes());
    return reply;
}

Task<OrProblem<HttpReply>> get(Service& service, Asked& asked) {
    HttpContext& context = asked.context;
    if (asked.view.versions_max > 0) {
        const auto page = CO_TRY(co_await service.cluster().keys().versions(
            context, asked.key, context.as_of.value_or(Hlc{}), asked.view.versions_max));
        if (auto lost = http_loss(service, context)) {
            co_return *std::move(lost);
        }
        note_seen(context, page.newest());
        co_return say_past(asked.key, page);
    }
    auto found = co_await http_read(service, context,
                                    {{asked.key, model::Look{}}, {asked.key, model::Get{}}});
    if (!found) {
        co_return http_failure(service, context, found.error(), false);
    }
    CHECK(found->answers.size() == 2);
    note_seen(context, found->at);
    co_return say_value(asked, *std::move(found));
}

// ---- writing

// The first Look decides between 201 and 204. The second gets the expiry, known only to the leader.
std::vector<Op> ops_of(const Asked& asked) {
    if (asked.removes) {
        return {{asked.key, model::Remove{}}};
    }
    std::vector<Op> ops = {
        {asked.key, model::Look{}},
        {asked.key, model::Set{.value = Bytes(asked.value), .lifetime = asked.lifetime}}};
    if (asked.lifetime.kind != model::Lifetime::Kind::kStays) {
        ops.push_back({asked.key, model::Look{}});
    }
    return ops;
}

// RFC 9110 13.2.1: a request that would fail without its condition fails as it would without.
std::optional<HttpReply> refused(const Asked& asked, const model::Version& now) {
    if (asked.removes && now == model::Version()) {
        return no_such_key();
    }
    if (asked.condition.judge(now) == HttpCondition::Verdict::kHolds) {
        return std::nullopt;
    }
    return condition_failed(now);
}

// Looks at the key, and writes on the condition that it has not changed since. Starts over if
// another writer came first.
//
// A guard has the last word even if the condition fails: the write that has changed the key may be
// this one. It then wraps a single Look, whose answer stands for the refusal.
Task<OrProblem<Reply>> write_if(Service& service, Asked& asked) {
    constexpr int kTriesMax = 10;
    const std::vector<Op> look{{asked.key, model::Look{}}};
    for (int i = 0; i < kTriesMax; ++i) {
        const auto seen = co_await http_read(service, asked.context, look);
        if (!seen) {
            co_return std::unexpected(http_failure(service, asked.context, seen.error(), false));
        }
        note_seen(asked.context, seen->at);
        const model::Version version = seen->answers.at(0).version;
        auto refusal = refused(asked, version);
        if (refusal && asked.guard.is_empty()) {
            co_return std::unexpected(*std::move(refusal));
        }
        std::vector<model::Watched> watched = {{.key = asked.key, .version = version}};
        if (MUTANT(http_forgets_the_condition)) {
            watched.clear();
        }
        auto ops = refusal ? look : ops_of(asked);
        auto done = co_await http_write(service, asked.context, asked.guard, std::move(ops),
                                        std::move(watched));
        if (done && done->watched_changed) {
            continue;
        }
        if (done && done->answers.size() == 1 &&
            std::holds_alternative<KeyInfo>(done->answers[0].answer)) {
            const model::Version& then = done->answers[0].version;
            co_return std::unexpected(refused(asked, then).value_or(condition_failed(then)));
        }
        co_return done;
    }
    co_return std::unexpected(
        http_problem({.code = Errc::kRetry,
                      .detail = "the conditional write conflicted with other writes too often"},
                     true));
}

// Returns the condition as text: it belongs to the body that an idempotency key stands for.
Bytes condition_text(wire::HttpFields fields) {
    Bytes text;
    for (const ByteView name : {"If-Match", "If-None-Match"}) {
        text.append(wire::find_field(fields, name).value_or("")).append("\n");
    }
    return text;
}

Task<OrProblem<Reply>> write(Service& service, Asked& asked) {
    if (asked.condition.is_empty()) {
        return http_write(service, asked.context, asked.guard, ops_of(asked));
    }
    if (asked.guard.key) {
        asked.guard.digest = commands::digest_of_body(ops_of(asked), condition_text(asked.fields));
    }
    return write_if(service, asked);
}

// Answers 204 rather than 200 when there was a value before: the fields say all there is to say.
Task<OrProblem<HttpReply>> put(Service& service, Asked& asked) {
    const Reply done = CO_TRY(co_await write(service, asked));
    CHECK(done.answers.size() >= 2);
    if (const auto* error = std::get_if<Error>(&done.answers[1].answer)) {
        co_return http_problem(*error, true);
    }
    const bool creates = std::get<KeyInfo>(done.answers[0].answer).type == 0;
    HttpReply reply{.status = creates ? 201 : 204};
    const auto& now = done.answers.back();
    add_version(reply, now.version,
                done.answers.size() == 3 ? std::get<KeyInfo>(now.answer) : KeyInfo());
    add_moment(reply, done.at);
    co_return reply;
}

Task<OrProblem<HttpReply>> remove(Service& service, Asked& asked) {
    const Reply done = CO_TRY(co_await write(service, asked));
    if (std::get<std::int64_t>(done.answers.at(0).answer) == 0) {
        co_return no_such_key();
    }
    HttpReply reply{.status = 204};
    add_moment(reply, done.at);
    co_return reply;
}

using Answer = Task<OrProblem<HttpReply>> (*)(Service& service, Asked& asked);

Task<HttpReply> carry_out(Service& service, const HttpTurn& turn, Answer how) {
    auto asked = asked_of(service, turn);
    if (!asked) {
        co_return asked.error();
    }
    model::Certificate certificate;
    asked->context.certificate = asked->view.certificate ? &certificate : nullptr;
    HttpReply reply = co_await or_problem(how(service, *asked));
    if (certificate.node != NodeId{} && reply.status < 500) {
        reply.fields.push_back(
            {"X-DistKV-Certificate", json_of(certificate, service, asked->context).line()});
    }
    add_session(reply, service, asked->context);
    co_return reply;
}

}  // namespace

std::vector<HttpRoute> kv_routes(Service& service) {
    const auto by = [&service](Answer how) {
        return [&service, how](const HttpTurn& turn) { return carry_out(service, turn, how); };
    };
    const auto refuse = [&service](const HttpTurn& turn) -> std::optional<HttpReply> {
        const auto asked = asked_of(service, turn);
        return asked ? std::nullopt : std::optional<HttpReply>(asked.error());
    };
    const std::vector<ByteView> certified = {
        "ETag",          "X-DistKV-Version", "X-DistKV-Expires",
        "X-DistKV-Time", "X-DistKV-Session", "X-DistKV-Certificate"};
    return {
        {.method = "GET",
         .path = Bytes(kPath),
         .what = "Returns the value of a key, with its version as ETag; ?level= sets the "
                 "consistency, ?as_of=MOMENT reads the past, ?history=true lists versions.",
         .answer = by(get),
         .permission = Permission::kUser,
         .measured = service::Measured::kRead,
         .name = "getKey",
         .query = {"level", "max_staleness", "max_versions", "on_lag", "on_partition",
                   "certificate", "explain", "as_of", "history", "limit"},
         .headers = context_headers({"X-DistKV-Certificate", "If-Match", "If-None-Match"}),
         .answers = {{200, {"Bytes", "KeyHistory"}, certified}, {304, {}, certified}}},
        {.method = "PUT",
         .path = Bytes(kPath),
         .what = "Writes a key; ?ttl=SECONDS or ?ttl_ms= sets its expiry.",
         .answer = by(put),
         .permission = Permission::kUser,
         .refuse = refuse,
         .body_bytes_max = base::limits::kValueBytesMax,
         .measured = service::Measured::kWrite,
         .name = "putKey",
         .query = {"ttl", "ttl_ms", "write_level", "level", "certificate", "explain"},
         .headers = guard_headers({"X-DistKV-Certificate", "If-Match", "If-None-Match"}),
         .body = "Bytes",
         .answers = {{201, {}, certified}, {204, {}, certified}}},
        {.method = "DELETE",
         .path = Bytes(kPath),
         .what = "Deletes a key.",
         .answer = by(remove),
         .permission = Permission::kUser,
         .measured = service::Measured::kWrite,
         .name = "deleteKey",
         .query = {"write_level", "level", "certificate", "explain"},
         .headers = guard_headers({"X-DistKV-Certificate", "If-Match", "If-None-Match"}),
         .answers = {{204, {}, {"X-DistKV-Time", "X-DistKV-Session", "X-DistKV-Certificate"}}}}};
}

}  // namespace distkv::http
