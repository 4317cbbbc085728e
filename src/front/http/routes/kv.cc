// Keys as resources: reads, writes and deletes with their preconditions, history, and the list.
#include "commands/plan.h"
#include "consistency/need.h"
#include "http/caller.h"
#include "http/context.h"
#include "http/guards.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "model/op.h"
#include "wire/base64.h"
#include "wire/http.h"
#include "wire/json.h"

namespace distkv::http {

using model::KeyInfo;
using model::Op;
using model::Reply;
using service::Service;
using wire::Json;

namespace schema {

struct KeyVersion {
    static Fields fields() {
        return {has("time"),
                may_have<bool>("gone", "The key was deleted."),
                may_have("type"),
                may_have("value"),
                may_have("value_base64", kInBase64),
                may_have<int>("expires_ms")};
    }
};

struct KeyHistory {
    static Fields fields() {
        return {may_have("key"), may_have("key_base64", kInBase64),
                may_have("kept_from", "Earlier versions may be gone."),
                has<std::vector<KeyVersion>>("versions", "The newest comes first."),
                may_have("next", "The as_of for earlier versions.")};
    }
};

}  // namespace schema

namespace {

// The precondition of a request (RFC 9110 13). The key's version must be one of those in If-Match,
// and none of those in If-None-Match; "*" matches any version. The tag of a version is its text:
// "2026-11-20T10:15:00.123456Z+42@2.1".
struct HttpCondition {
    std::optional<wire::EntityTags> match;  // Both are views of the request's fields.
    std::optional<wire::EntityTags> none_match;

    [[nodiscard]] bool is_empty() const { return !match && !none_match; }

    enum class Verdict : std::uint8_t { kHolds, kNoMatch, kMatches };
    // The version 0@0.0 means that the key does not exist.
    [[nodiscard]] Verdict judge(const model::Version& now) const;
};

HttpCondition::Verdict HttpCondition::judge(const model::Version& now) const {
    const Bytes text = to_string(now);
    const wire::EntityTag tag{.opaque = text};
    const bool exists = now != model::Version();
    if (match && !(exists && match->match_strongly(tag))) {
        return Verdict::kNoMatch;
    }
    if (none_match && exists && none_match->match_weakly(tag)) {
        return Verdict::kMatches;
    }
    return Verdict::kHolds;
}

Result<HttpCondition> http_condition(wire::HttpFields fields) {
    HttpCondition condition;
    condition.match = TRY(wire::find_entity_tags(fields, "If-Match"));
    condition.none_match = TRY(wire::find_entity_tags(fields, "If-None-Match"));
    return condition;
}

// ---- The versions of a key, for ?history=true

Json json_of_past(const model::PastVersion& version) {
    Json::Object json{{"time", to_string(version.at)}};
    if (version.info.type == 0) {
        json.emplace_back("gone", true);
        return Json(std::move(json));
    }
    json.emplace_back("type", std::string(commands::type_name(version.info.type)));
    if (version.value) {
        add_bytes(json, "value", *version.value);
    }
    if (version.info.expires_ms) {
        json.emplace_back("expires_ms", *version.info.expires_ms);
    }
    return Json(std::move(json));
}

HttpReply say_past(ByteView key, const model::PastPage& page) {
    Json::Object json;
    add_bytes(json, "key", key);
    if (page.kept_from != Hlc{}) {
        json.emplace_back("kept_from", to_string(page.kept_from));
    }
    Json::Array versions;
    for (const model::PastVersion& version : page.versions) {
        versions.push_back(json_of_past(version));
    }
    json.emplace_back("versions", std::move(versions));
    if (page.goes_on && !page.versions.empty()) {
        const Hlc oldest = page.versions.back().at;
        const Hlc behind{(oldest.micros() << Hlc::kCounterBits) - 1};
        json.emplace_back("next", to_string(behind));
    }
    return http_json(std::move(json));
}

// ---- Requests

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
// With a guard, a write is sent even if the condition fails. This may be the repeat of a request
// whose first run has changed the key, and it must get the stored answer. The guard then wraps a
// single Look, whose answer stands for the refusal.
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

// Answers 204 rather than 200 if the key existed, since the answer has no body.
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

void add_bytes(Json::Object& into, std::string name, ByteView bytes) {
    const bool text = wire::is_text(bytes);
    into.emplace_back(text ? std::move(name) : name + "_base64",
                      text ? std::string(bytes) : wire::to_base64(bytes));
}

std::vector<HttpRoute> kv_routes(Service& service) {
    const auto by = [&service](Answer how) {
        return [&service, how](const HttpTurn& turn) { return carry_out(service, turn, how); };
    };
    const auto refuse = [&service](const HttpTurn& turn) -> std::optional<HttpReply> {
        const auto asked = asked_of(service, turn);
        return asked ? std::nullopt : std::optional<HttpReply>(asked.error());
    };
    using enum service::Measured;
    constexpr ByteView kAsks = "X-DistKV-Certificate If-Match If-None-Match";
    constexpr ByteView kTells =
        "ETag X-DistKV-Version X-DistKV-Expires X-DistKV-Time X-DistKV-Session "
        "X-DistKV-Certificate";
    return {HttpRoute({"getKey", "GET", kPath, Permission::kUser,
                       "Returns the value of a key, with its version as ETag; ?level= sets the "
                       "consistency, ?as_of=MOMENT reads the past, ?history=true lists versions."},
                      {parameters({kReadLevels, "certificate explain as_of history limit",
                                   kContextHeaders, kAsks})},
                      {{200, {schema_of<schema::Octets>, schema_of<schema::KeyHistory>}, kTells},
                       {304, {}, kTells}},
                      by(get), kRead),
            HttpRoute({"putKey", "PUT", kPath, Permission::kUser,
                       "Writes a key; ?ttl=SECONDS or ?ttl_ms= sets its expiry.", "",
                       base::limits::kValueBytesMax},
                      {parameters({"ttl ttl_ms write_level level certificate explain",
                                   kContextHeaders, kGuardHeaders, kAsks}),
                       schema_of<schema::Octets>},
                      {{201, {}, kTells}, {204, {}, kTells}}, by(put), kWrite, refuse),
            HttpRoute({"deleteKey", "DELETE", kPath, Permission::kUser, "Deletes a key."},
                      {parameters({"write_level level certificate explain", kContextHeaders,
                                   kGuardHeaders, kAsks})},
                      {{204, {}, "X-DistKV-Time X-DistKV-Session X-DistKV-Certificate"}},
                      by(remove), kWrite)};
}

Task<Result<model::Reply>> http_read(service::Service& service, model::Context context,
                                     std::vector<model::Op> ops) {
    service::Cluster& cluster = service.cluster();
    if (consistency::need_of(context).needs_home()) {
        co_return co_await cluster.keys().run(std::move(context), std::move(ops), {});
    }
    model::Reply reply;  // All operations are on one key, and so answered together.
    auto results = co_await cluster.keys().run_each(std::move(context), ops);
    for (auto& each : results) {
        model::Done done = CO_TRY(std::move(each));
        reply.answers.push_back(std::move(done.reply));
        reply.at = done.at;
        reply.age_us = done.age_us;
    }
    co_return reply;
}

HttpReply no_single_string(const model::KeyInfo& info, const model::OpReply& got) {
    const auto* const error = std::get_if<Error>(&got.answer);
    if (error != nullptr && error->detail.starts_with("SIBLINGS ")) {
        return http_problem(Problem::kSiblings, error->detail);
    }
    return http_problem(Problem::kWrongType,
                        "the key holds a value of type " + Bytes(commands::type_name(info.type)));
}

// ---- The list of keys

namespace schema {

struct ListedKey {
    static Fields fields() {
        return {may_have("key"), may_have("key_base64", kInBase64), has("type"),
                may_have("home", "The region that takes its writes, if any.")};
    }
};

struct KeyPage {
    static Fields fields() {
        return {has<std::vector<ListedKey>>("keys"),
                may_have<std::vector<std::string>>(
                    "left_out", "The prefixes that are pinned to other regions than this node's."),
                has<std::optional<std::string>>("next", "Null on the last page.")};
    }
};

}  // namespace schema

namespace {

constexpr std::size_t kNameSegment = 2;  // /v1/keyspaces/{name}/keys
constexpr std::size_t kKeysUsual = 100;
constexpr std::size_t kKeysMax = 1000;

Result<service::ScanFrom> page_in(const wire::HttpTarget& target, service::Consistency& said) {
    said = TRY(http_consistency(target));
    const auto after = TRY(http_number(target, "after", {}));
    const auto limit = TRY(http_number(target, "limit", {.min = 1, .max = kKeysMax}));
    return service::ScanFrom{
        .cursor = after.value_or(0), .keys_max = limit.value_or(kKeysUsual), .may_leave_out = true};
}

Task<OrProblem<HttpReply>> list_keys(service::Service& service, const HttpTurn& turn) {
    service::Consistency said;
    service::ScanFrom from = CO_TRY(page_in(turn.target, said));
    HttpContext context =
        CO_TRY(http_context(service, turn, turn.target.segments.at(kNameSegment), {"scan"}));
    CO_TRY(http_read_level(turn, said, context));
    // A copy, so that a page need not be as recent as the one before.
    const model::Context asked = context;
    const std::size_t wanted = from.keys_max;
    Json::Array keys;
    Json::Array left_out;
    // A page from the cluster may be empty without being the last, or have only hidden keys.
    const MonoTime due = turn.budget.deadline() - turn.budget.left(service.world().mono_now()) / 2;
    do {
        from.keys_max = wanted - keys.size();
        const auto page = co_await service.cluster().scans().scan(asked, from);
        if (!page) {
            co_return http_failure(service, context, page.error(), false);
        }
        note_seen(context, page->at);
        for (const service::ScannedKey& each : page->keys) {
            if (!turn.caller->may_see("scan", context.keyspace_name, each.key)) {
                continue;
            }
            Json::Object key;
            add_bytes(key, "key", each.key);
            key.emplace_back("type", commands::type_name(each.type));
            if (std::string home = service.cluster().topology().home_of(asked.keyspace, each.key);
                !home.empty()) {
                key.emplace_back("home", std::move(home));
            }
            keys.emplace_back(std::move(key));
        }
        left_out.insert(left_out.end(), page->left_out.begin(), page->left_out.end());
        from.cursor = page->next;
    } while (from.cursor != 0 && keys.size() < wanted && service.world().mono_now() < due);
    Json::Object answer{{"keys", std::move(keys)},
                        {"next", from.cursor == 0 ? Json() : Json(std::to_string(from.cursor))}};
    if (!left_out.empty()) {
        answer.emplace_back("left_out", std::move(left_out));
    }
    HttpReply reply = http_json(std::move(answer));
    add_session(reply, service, context);
    co_return reply;
}

}  // namespace

HttpRoute keys_route(service::Service& service) {
    return {{"listKeys", "GET", "/v1/keyspaces/{name}/keys", Permission::kUser,
             "Lists the keys of a keyspace in pages of about 100, or ?limit=; ?after= takes the "
             "previous page's `next`."},
            {parameters({"after limit", kReadLevels, kContextHeaders})},
            {{200, {schema_of<schema::KeyPage>}, "X-DistKV-Session"}},
            [&service](const HttpTurn& turn) { return or_problem(list_keys(service, turn)); }};
}

}  // namespace distkv::http
