#include "http/routes/planet.h"

#include "commands/plan.h"
#include "commands/words.h"
#include "consistency/need.h"
#include "http/caller.h"
#include "http/context.h"
#include "http/guards.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "wire/json.h"

namespace distkv::http {

using model::Reply;
using wire::Json;

namespace schema {

struct WriteRequest {
    static Fields fields() { return {has("key"), has("value")}; }
};

struct WriteAnswer {
    static Fields fields() {
        return {has<std::optional<std::string>>("primary_region", "The home of the key."),
                has<std::vector<std::string>>(
                    "replicated_to", "The other regions that are certain to have the write."),
                has<std::vector<std::string>>("replicating_to"),
                has("version"),
                has<std::optional<std::string>>("region", "The region that answered."),
                has<double>("latency_ms"),
                may_have<Certificate>("certificate")};
    }
};

struct ReadAnswer {
    static Fields fields() {
        return {may_have("value"),
                may_have("value_base64", kInBase64),
                has("version"),
                has<std::optional<std::string>>("region", "The region that answered."),
                has<std::optional<std::string>>("source", "cache or db."),
                has<std::optional<double>>("age_ms", "A bound on the staleness, if known."),
                has<double>("latency_ms"),
                may_have<Certificate>("certificate")};
    }
};

struct RegionStats {
    static Fields fields() {
        return {has("region"), has<std::optional<int>>("total_records"), has<bool>("healthy")};
    }
};

struct Stats {
    static Fields fields() {
        return {has<std::vector<RegionStats>>("regions"), has<int>("healthy_regions"),
                has<bool>("replication_enabled")};
    }
};

}  // namespace schema

namespace {

// Kept small: a body is parsed whole before any other client is served.
constexpr std::size_t kWriteBytesMax = std::size_t{1} << 20;

// "US-EAST": how regions are called in answers.
Json shown(const std::string& region) {
    return region.empty() ? Json() : Json(commands::upper_case(region));
}
Json shown(const std::vector<std::string>& regions) {
    Json::Array names;
    for (const std::string& region : regions) {
        names.push_back(shown(region));
    }
    return names;
}

Json millis(Duration span) {
    return static_cast<double>(span / 1us) / 1000;
}

std::string keyspace_asked_in(const HttpTurn& turn) {
    const auto named = turn.target.find("keyspace");
    return named ? std::string(*named) : service::database_name(0, turn.caller->login().user());
}

struct Write {
    Bytes key;
    Bytes value;
};
Result<Write> parse_write(ByteView body) {
    constexpr const char* kRight = R"(; for example: {"key":"user:123","value":"data"})";
    const auto json = wire::parse_json(body);
    if (!json) {
        return fail(Errc::kInvalid, json.error().detail + kRight);
    }
    const Json* const key = json->find("key");
    const Json* const value = json->find("value");
    if (key == nullptr || key->text() == nullptr || value == nullptr || value->text() == nullptr ||
        json->members()->size() != 2) {
        return fail(Errc::kInvalid,
                    "the body must have exactly two members, the strings key and value{}", kRight);
    }
    if (key->text()->size() > base::limits::kKeyBytesMax) {
        return fail(Errc::kInvalid, "a key has at most {} bytes", base::limits::kKeyBytesMax);
    }
    return Write{*key->text(), *value->text()};
}

// ---- What answers say

// The cache is the memory of the client's own region. A read that has left it has missed the cache.
Json source_of(const model::Explanation& how, bool is_far) {
    Json source;
    for (const model::Step& step : how.steps) {
        source = step.kind == model::StepKind::kFoundInMemory  ? Json(is_far ? "db" : "cache")
                 : step.kind == model::StepKind::kFoundInStore ? Json("db")
                                                               : std::move(source);
    }
    return source;
}

HttpReply say_value_with(const Reply& found, Json::Object facts) {
    CHECK(found.answers.size() == 2);
    const auto info = std::get<model::KeyInfo>(found.answers[0].answer);
    if (info.type == 0) {
        // Programs may look for the region and the age of a missing key too.
        return http_problem(Problem::kNoSuchKey, {}, facts);
    }
    const auto* value = std::get_if<model::MaybeBytes>(&found.answers[1].answer);
    if (value == nullptr) {
        return no_single_string(info, found.answers[1]);
    }
    Json::Object members;
    add_bytes(members, "value", value->value_or(Bytes()));
    members.emplace_back("version", to_string(found.answers[1].version));
    members.insert(members.end(), facts.begin(), facts.end());
    return http_json(std::move(members));
}

// ---- Handlers

class Planet {
public:
    Planet(service::Service& service, service::Regions& regions)
        : service_(service), regions_(regions) {}

    [[nodiscard]] Task<OrProblem<HttpReply>> write(const HttpTurn& turn) const {
        const MonoTime began = service_.world().pass_began();
        const Write asked = CO_TRY(parse_write(turn.request.body));
        const std::string keyspace = keyspace_asked_in(turn);
        HttpContext context =
            CO_TRY(http_context(service_, turn, keyspace, {"set", asked.key, ""}));
        const bool is_certified = CO_TRY(http_write_options(turn, context));
        model::Certificate certificate;
        context.certificate = is_certified ? &certificate : nullptr;
        const commands::Guard guard = CO_TRY(http_guard(turn, keyspace, "set"));
        const Reply done = CO_TRY(
            co_await http_write(service_, context, guard,
                                {{asked.key, model::Set{.value = asked.value, .lifetime = {}}}}));
        if (const auto* error = std::get_if<Error>(&done.answers.at(0).answer)) {
            co_return http_problem(*error, true);
        }
        const service::Spread spread =
            consistency::is_scratch(context.level)
                ? service::Spread()
                : regions_.spread_of(context.keyspace, asked.key, done.replicated_to,
                                     done.answers[0].version.origin.region);
        Json::Object facts{{"primary_region", shown(spread.home)},
                           {"replicated_to", shown(spread.acknowledged)},
                           {"replicating_to", shown(spread.on_the_way)},
                           {"version", to_string(done.answers[0].version)},
                           {"region", shown(regions_.here())},
                           {"latency_ms", millis(service_.world().mono_now() - began)}};
        if (is_certified) {
            facts.emplace_back("certificate", json_of(certificate, service_, context));
        }
        HttpReply reply = http_json(std::move(facts));
        add_session(reply, service_, context);
        co_return reply;
    }

    [[nodiscard]] Task<OrProblem<HttpReply>> read(const HttpTurn& turn) const {
        const MonoTime began = service_.world().pass_began();
        const Bytes& key = turn.target.segments[1];
        HttpContext context =
            CO_TRY(http_context(service_, turn, keyspace_asked_in(turn), {"get", key}));
        const HttpView view = CO_TRY(http_read_options(turn, service_.world().wall_now(), context));
        service::Recording own{.began = began};  // The steps say where the value was found.
        model::Certificate certificate;
        context.explanation = turn.explanation != nullptr ? turn.explanation : &own.how;
        context.certificate = &certificate;
        const auto found =
            co_await http_read(service_, context, {{key, model::Look{}}, {key, model::Get{}}});
        const std::string region(service_.cluster().topology().region_of(certificate.node));
        Json source = source_of(*context.explanation, region != regions_.here());
        if (turn.explanation == nullptr) {
            own.error = found ? std::nullopt : std::optional(found.error().detail);
            service_.explain(std::move(own));
        }
        if (!found) {
            co_return http_failure(service_, context, found.error(), false);
        }
        note_seen(context, found->at);
        Json::Object facts{{"region", shown(region)},
                           {"source", std::move(source)},
                           {"age_ms", age_of(certificate)},
                           {"latency_ms", millis(service_.world().mono_now() - began)}};
        if (view.certificate) {
            facts.emplace_back("certificate", json_of(certificate, service_, context));
        }
        HttpReply reply = say_value_with(*found, std::move(facts));
        add_session(reply, service_, context);
        co_return reply;
    }

    [[nodiscard]] Task<OrProblem<HttpReply>> stats(const HttpTurn& turn) const {
        const service::PlanetFacts facts = co_await regions_.facts(turn.budget);
        Json::Array regions;
        std::uint64_t healthy = 0;
        for (const service::RegionFacts& region : facts.regions) {
            healthy += region.healthy ? 1 : 0;
            regions.emplace_back(
                Json::Object{{"region", shown(region.name)},
                             {"total_records", region.records ? Json(*region.records) : Json()},
                             {"healthy", region.healthy}});
        }
        co_return http_json(Json::Object{{"regions", std::move(regions)},
                                         {"healthy_regions", healthy},
                                         {"replication_enabled", facts.replicates}});
    }

private:
    service::Service& service_;
    service::Regions& regions_;
};

}  // namespace

std::vector<HttpRoute> planet_routes(service::Service& service, service::Regions& regions) {
    const auto by = [planet = Planet(service, regions)](auto how) {
        return [planet, how](const HttpTurn& turn) { return or_problem((planet.*how)(turn)); };
    };
    return {HttpRoute({"write", "POST", "/write", Permission::kUser,
                       "Writes a key, and reports which regions have it.",
                       R"({"key":"user:123","value":"data"})", kWriteBytesMax},
                      {parameters({"write_level level certificate explain keyspace",
                                   kContextHeaders, kGuardHeaders, "X-DistKV-Certificate"}),
                       schema_of<schema::WriteRequest>},
                      {{200, {schema_of<schema::WriteAnswer>}, "X-DistKV-Session"}},
                      by(&Planet::write), service::Measured::kWrite),
            HttpRoute({"read", "GET", "/read/{key}", Permission::kUser,
                       "Returns a value and a bound on its staleness; ?level= overrides the "
                       "keyspace's consistency level."},
                      {parameters({kReadLevels, "certificate explain keyspace", kContextHeaders,
                                   "X-DistKV-Certificate"})},
                      {{200, {schema_of<schema::ReadAnswer>}, "X-DistKV-Session"}},
                      by(&Planet::read), service::Measured::kRead),
            HttpRoute({"getStats", "GET", "/stats", Permission::kMonitor,
                       "Lists the regions with their health and key counts."},
                      {}, {{200, {schema_of<schema::Stats>}}}, by(&Planet::stats))};
}

}  // namespace distkv::http
