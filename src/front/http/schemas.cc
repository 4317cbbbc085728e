#include "http/schemas.h"

#include "http/problem.h"

namespace distkv::http {

using wire::Json;

namespace schema {

namespace {

template <class T = std::string>
Field query(ByteView name, ByteView help, ByteView example) {
    return in_query(has<T>(name, help), example);
}

template <class T = std::string>
Field header(ByteView name, ByteView help, ByteView example = {}) {
    Field field = has<T>(name, help, example);
    field.kind = Field::Kind::kHeader;
    return field;
}

Fields shared_in_url() {
    return {
        query("keyspace", "The name of a keyspace.", "default"),
        has("note", "The name of a note.", "import"),
        has("name", "The name of a keyspace.", "default"),
        has("key", "Any bytes, at most 64 KiB.", "user:123"),
        has("kind", "The last segment of the type of a problem."),
        has("file", {}, "page.css"),
        has("txn", "The id of an open transaction."),
        one_of(query("level",
                     "Consistency level; only none changes a write. Default: user's or keyspace's.",
                     "eventual"),
               "strong quorum causal sequential session bounded prefix eventual none"),
        query("max_staleness", "For level=bounded.", "500ms"),
        between(
            query<int>("max_versions",
                       "For level=bounded: how many acknowledged writes a read may miss.", "100"),
            1, 100'000),
        one_of(query("on_lag", "What happens if the nearest region lags too far.", "wait"),
               "redirect wait downgrade fail"),
        one_of(query("on_partition",
                     "With ap, the nearest replica answers a read if the home cannot.", "ap"),
               "cp ap"),
        one_of(query("write_level",
                     "A write waits for no other region (quorum), or for one (strong).", "quorum"),
               "default quorum strong"),
        query<bool>("certificate", "The answer says how recent it is.", "true"),
        query<bool>("explain",
                    "The answer gets a member explanation, a Waterfall. That replaces a body that "
                    "is no JSON.",
                    "false"),
        query("as_of", "Reads the past: a time, or a duration before now.", "-1s"),
        query<bool>("history", "Lists the versions of the key, as JSON.", "true"),
        between(
            query<int>("limit", "How many keys, versions or changes to list. Default: 100.", "10"),
            1, 1000),
        query("after", "The `next` of the previous page.", R"("0")"),
        query("from", "Where a feed begins: now, snapshot, a moment like -10m, or a cursor.",
              "now"),
        query("match", "A pattern for keys.", "user:*"),
        between(query<int>("wait_ms", "How long to wait for the first change.", "100"), 0, 10'000),
        query<double>("ttl", "The key expires after these seconds.", "1800"),
        query<int>("ttl_ms", "As ttl, in milliseconds.", "1800000"),
        one_of(query("isolation", "Default: serializable.", "snapshot"), "serializable snapshot"),
        query<bool>("read_only", "It refuses writes.", "true")};
}

Fields shared_headers() {
    return {
        header("X-Region", "Where the client is.", "us-east"),
        header("X-DistKV-Timeout", "How long the client waits; at most 30s.", "10s"),
        header("X-DistKV-Session",
               "A token for all that the client has seen. Send that of the last answer."),
        header("X-DistKV-Certificate",
               "In a request, 1 is as certificate=true. In an answer, a Certificate as JSON.",
               R"("1")"),
        header("Consistency", "The levels, if the query names none.",
               "bounded; max-staleness=500ms"),
        header("Idempotency-Key",
               "For 24 hours, a request with this key gets the first answer and has no effect."),
        header("X-DistKV-Fence",
               "The name of a lock, a blank and a token. The lock must be held with that token."),
        header("Last-Event-ID", "A cursor, which takes the place of from."),
        header("If-Match", "The key must have this ETag; with *, any."),
        header("If-None-Match", "The key must not have this ETag; with *, any."),
        header("ETag", "The version of the key, in quotes."),
        header("X-DistKV-Version", "The version of the key."),
        header("X-DistKV-Time",
               "The timestamp of this write, or that up to which this read includes all writes."),
        header<int>("X-DistKV-Expires", "When the key expires, in milliseconds since 1970."),
        header<int>("Retry-After", "The seconds to wait before a retry."),
        header("WWW-Authenticate", "The ways to log in."),
        header("Allow", "The methods of the path.")};
}

struct ProblemType {
    static Json schema() {
        Json::Array types;
        for (const ProblemKind& kind : problem_kinds()) {
            types.emplace_back(Bytes(kProblemPath).append(kind.name));
        }
        return Json::Object{
            {"title", "ProblemType"}, {"type", "string"}, {"enum", std::move(types)}};
    }
};

}  // namespace

Json Octets::schema() {
    return Json::Object{
        {"type", "string"}, {"format", "binary"}, {"contentMediaType", "application/octet-stream"}};
}

Fields Certificate::fields() {
    return {one_of(has("level"), "strong quorum causal session bounded prefix eventual none"),
            has<std::optional<double>>("age_ms"),
            has("region"),
            has<int>("node"),
            has("time"),
            has<std::optional<double>>("epsilon_ms", "A bound on the clock error."),
            may_have<int>("n", "Replicas in the region that answered."),
            may_have<int>("r", "Of these, how many a read has asked."),
            may_have<int>("w", "Of these, how many must have a write."),
            may_have<std::vector<std::string>>("regions", "They have a write."),
            may_have("vector", "The writes of active regions that it rests on."),
            may_have("write_level"),
            has("session")};
}

// Of two nested optionals, the outer one means "missing" and the inner one "null".
Fields Problem::fields() {
    using std::optional;
    return {has<ProblemType>("type"),
            has("title"),
            has<int>("status"),
            may_have("detail", "What is wrong, and what would be right."),
            may_have("cursor", "Where a feed goes on after lost-in-failover."),
            may_have<optional<optional<std::string>>>("region", "From here on: as in ReadAnswer."),
            may_have<optional<optional<std::string>>>("source"),
            may_have<optional<optional<double>>>("age_ms"),
            may_have<double>("latency_ms"),
            may_have<Certificate>("certificate")};
}

}  // namespace schema

const Field* shared_parameter(ByteView name) {
    static const std::array<Fields, 2> kShared{schema::shared_in_url(), schema::shared_headers()};
    const auto all = std::views::join(kShared);
    const auto found = std::ranges::find(all, name, &Field::name);
    return found == all.end() ? nullptr : &*found;
}

Fields parameters(std::initializer_list<ByteView> names) {
    Fields all;
    for (const ByteView some : names) {
        for (const auto name : std::views::split(some, ' ')) {
            const Field* const found = shared_parameter(ByteView(name));
            CHECK(found != nullptr, some);
            all.push_back(*found);
        }
    }
    return all;
}

std::function<Json()> media(ByteView type) {
    return [type] { return Json(Json::Object{{"type", "string"}, {"contentMediaType", type}}); };
}

}  // namespace distkv::http
