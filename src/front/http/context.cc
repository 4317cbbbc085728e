#include "http/context.h"

#include "consistency/need.h"
#include "http/caller.h"
#include "http/problem.h"
#include "model/past.h"
#include "model/session_token.h"
#include "time/text.h"

namespace distkv::http {

using service::Cluster;
using service::Consistency;
using service::Service;
using wire::Json;

namespace {

constexpr ByteView kSession = "X-DistKV-Session";

// Returns the region that the client names, else that of its address; 0 if it is not known.
Result<model::RegionId> region_of(Cluster& cluster, const HttpTurn& turn) {
    const auto said = wire::find_field(turn.request.fields, "X-Region");
    if (!said) {
        return cluster.topology().region_of_client(turn.peer).id;
    }
    auto found = cluster.topology().find_region(*said);
    if (!found) {
        return fail(found.error().code, "X-Region: " + found.error().detail);
    }
    return found->id;
}

// Answers to concurrent requests come in any order, so a client may send the tokens of all.
Result<model::SessionToken> seen_by(Cluster& cluster, wire::HttpFields fields) {
    model::SessionToken seen;
    for (const wire::HttpField& field : fields) {
        if (wire::same_name(field.name, kSession)) {
            ByteView tokens = field.value;
            do {
                seen = TRY(service::seen_with(cluster, seen, wire::take_item(tokens)));
            } while (!tokens.empty());
        }
    }
    return seen;
}

Result<HttpContext> unchecked_context(Service& service, const HttpTurn& turn,
                                      ByteView keyspace_name) {
    Cluster& cluster = service.cluster();
    const service::Keyspace keyspace = TRY(cluster.topology().find_keyspace(keyspace_name));
    const model::SessionToken session = TRY(seen_by(cluster, turn.request.fields));
    const auto region = TRY(region_of(cluster, turn));
    auto at_stake = std::make_unique<model::SessionToken>(session);
    model::SessionToken* const kept = at_stake.get();
    return HttpContext{{.keyspace = keyspace.id,
                        .level = keyspace.level,
                        .seen = session.seen,
                        .snapshot = session.snapshot,
                        .client = {Bytes(turn.peer.substr(0, model::kClientNameBytesMax)), region},
                        .on_partition = keyspace.on_partition,
                        .budget = turn.budget,
                        .explanation = turn.explanation,
                        .session = kept},
                       std::move(at_stake),
                       std::string(keyspace_name),
                       session.seen != Hlc{}};
}

bool has_certificate_field(const HttpTurn& turn) {
    return wire::find_field(turn.request.fields, "X-DistKV-Certificate").value_or("0") != "0";
}

std::string token_of(Cluster& cluster, const HttpContext& context) {
    return access::to_token(cluster.signer(),
                            {context.seen, context.session->checked, context.session->unprotected,
                             context.session->snapshot, context.session->regions});
}

}  // namespace

OrProblem<HttpContext> http_context(Service& service, const HttpTurn& turn, ByteView keyspace,
                                    std::initializer_list<ByteView> command) {
    if (auto refusal = turn.caller->check_command(keyspace, command)) {
        return std::unexpected(*std::move(refusal));
    }
    HttpContext context = TRY(unchecked_context(service, turn, keyspace));
    if (auto lost = http_loss(service, context)) {
        return std::unexpected(*std::move(lost));
    }
    return context;
}

std::optional<HttpReply> http_loss(Service& service, HttpContext& context) {
    const model::Losses& losses = service.cluster().losses();
    if (std::exchange(context.cleared, losses.latest) >= losses.latest) {
        return std::nullopt;
    }
    const auto lost = losses.check(*context.session, context.keyspace_name);
    if (!lost) {
        return std::nullopt;
    }
    context.seen = context.session->seen;
    HttpReply reply = http_problem(Problem::kLostInFailover, *lost);
    add_session(reply, service, context);
    return reply;
}

HttpReply http_failure(Service& service, HttpContext& context, const Error& error, bool writes) {
    auto lost = model::is_lost_in_failover(error) ? http_loss(service, context) : std::nullopt;
    return lost ? *std::move(lost) : http_problem(error, writes);
}

Result<Consistency> http_read_level(const HttpTurn& turn, Consistency said,
                                    model::Context& context) {
    if (const auto field = wire::find_field(turn.request.fields, "Consistency")) {
        if (said != Consistency{}) {
            return fail(Errc::kInvalid,
                        "the consistency level is given twice; use either the query or the "
                        "Consistency header");
        }
        said = TRY(service::parse_consistency(*field));
    }
    TRY(check(said));
    said = said.or_level_of(turn.caller->login().user());
    if (wire::find_field(turn.request.fields, kSession)) {
        context.level = consistency::level_with_token(context.level);
    }
    said.apply(context);
    return said;
}

Result<HttpView> http_read_options(const HttpTurn& turn, WallTime now, model::Context& context) {
    HttpView view = TRY(http_view(turn.target, now));
    view.consistency = TRY(http_read_level(turn, view.consistency, context));
    view.certificate = view.certificate || has_certificate_field(turn);
    context.as_of = view.as_of;
    return view;
}

Result<bool> http_write_options(const HttpTurn& turn, model::Context& context) {
    Consistency said = TRY(service::parse_consistency(
        wire::find_field(turn.request.fields, "Consistency").value_or("")));
    const auto in_query = turn.target.find("write_level");
    if (in_query && !TRY(service::take_parameter("write_level", *in_query, said))) {
        return fail(Errc::kInvalid, "the write level is given twice; give it once");
    }
    const auto level = turn.target.find("level");
    if (level && !TRY(service::take_parameter("level", *level, said))) {
        return fail(Errc::kInvalid, "the level is given twice; give it once");
    }
    if (level && !consistency::is_scratch(*said.level) && !consistency::is_scratch(context.level)) {
        return fail(Errc::kInvalid, "only the level none changes a write; use write_level");
    }
    TRY(service::check_for_write(said));
    // As over RESP, the user's level decides whether a keyspace at the level none stores the write.
    if (const access::User& user = turn.caller->login().user(); !said.level && user.level) {
        said.level = context.named_level = user.level;
    }
    context.level = said.level.value_or(context.level);
    consistency::make_strong(context);
    context.write_level = said.write_level.value_or(model::WriteLevel::kKeyspace);
    return TRY(http_flag(turn.target, "certificate")) || has_certificate_field(turn);
}

void note_seen(HttpContext& context, Hlc at) {
    context.seen = std::max(context.seen, at);
    context.session->seen = std::max(context.session->seen, at);
}

void add_session(HttpReply& reply, Service& service, const HttpContext& context) {
    const bool has_it =
        std::ranges::any_of(reply.fields, [](const auto& field) { return field.name == kSession; });
    if (!has_it && (context.seen != Hlc{} || context.has_token)) {
        reply.fields.push_back({Bytes(kSession), token_of(service.cluster(), context)});
    }
}

Json age_of(const model::Certificate& certificate) {
    return certificate.age_us ? Json(static_cast<double>(*certificate.age_us) / 1000) : Json();
}

Json json_of(const model::Certificate& certificate, Service& service, const HttpContext& context) {
    Cluster& cluster = service.cluster();
    const std::optional<std::uint64_t> epsilon = certificate.epsilon_us;
    Json::Object all{{"level", std::string(name_of(certificate.level))},
                     {"age_ms", age_of(certificate)},
                     {"region", cluster.topology().region_of(certificate.node)},
                     {"node", certificate.node.value},
                     {"time", to_string(certificate.at)},
                     {"epsilon_ms", epsilon ? Json(static_cast<double>(*epsilon) / 1000) : Json()},
                     {"session", token_of(cluster, context)},
                     {"n", certificate.quorums.n},
                     {"r", certificate.quorums.r},
                     {"w", certificate.quorums.w}};
    if (!certificate.vector.empty()) {
        all.emplace_back("vector", certificate.vector.text());
    }
    if (certificate.write_level) {
        all.emplace_back("regions",
                         Json::Array(certificate.regions.begin(), certificate.regions.end()));
        all.emplace_back("write_level", std::string(service::word_for(*certificate.write_level)));
    }
    return all;
}

// ---- The query of a URL

namespace {

constexpr double kMillisMax = 1000.0 * 366 * 86'400 * 1000;  // A thousand years.

// Rounds up to whole milliseconds, so that no key expires early.
Result<model::Lifetime> lifetime_in(const std::string& name, ByteView said, double millis_each) {
    double amount = 0;
    const char* end = said.data() + said.size();
    const auto [stopped, error] =
        std::from_chars(said.data(), end, amount, std::chars_format::fixed);
    const double millis = std::ceil(amount * millis_each);
    if (error != std::errc() || stopped != end || !(millis >= 1 && millis <= kMillisMax)) {
        return fail(Errc::kInvalid, "{} must be a number above 0, at most a thousand years", name);
    }
    return model::Lifetime{model::Lifetime::Kind::kFor, static_cast<std::int64_t>(millis)};
}

}  // namespace

Result<model::Lifetime> http_ttl(const wire::HttpTarget& target) {
    const auto seconds = target.find("ttl");
    const auto millis = target.find("ttl_ms");
    if (seconds && millis) {
        return fail(Errc::kInvalid, "the expiry is given twice; use either ttl or ttl_ms");
    }
    return seconds  ? lifetime_in("ttl", *seconds, 1000)
           : millis ? lifetime_in("ttl_ms", *millis, 1)
                    : model::Lifetime();
}

Result<HttpView> http_view(const wire::HttpTarget& target, WallTime now) {
    constexpr std::uint64_t kVersions = 100;
    HttpView view;
    view.consistency = TRY(http_consistency(target));
    view.certificate = TRY(http_flag(target, "certificate"));
    if (const auto said = target.find("as_of")) {
        std::string moment(*said);
        std::ranges::replace(moment, ' ', '+');  // A '+' in a query was decoded as a space.
        view.as_of = TRY(time::parse_past(moment, now));
    }
    const auto limit =
        TRY(http_number(target, "limit", {.min = 1, .max = model::kPastVersionsMax}));
    if (TRY(http_flag(target, "history"))) {
        view.versions_max = limit.value_or(kVersions);
    } else if (limit) {
        return fail(Errc::kInvalid, "limit requires history=true");
    }
    return view;
}

Result<service::Consistency> http_consistency(const wire::HttpTarget& target) {
    service::Consistency said;
    for (const auto& [name, value] : target.query) {
        static_cast<void>(TRY(service::take_parameter(name, value, said)));
    }
    return said;
}

Result<bool> http_flag(const wire::HttpTarget& target, ByteView name) {
    const ByteView said = target.find(name).value_or("false");
    if (said != "true" && said != "false") {
        return fail(Errc::kInvalid, "{} must be true or false", name);
    }
    return said == "true";
}

Result<std::optional<std::uint64_t>> http_number(const wire::HttpTarget& target, ByteView name,
                                                 HttpRange range) {
    const auto said = target.find(name);
    if (!said) {
        return std::nullopt;
    }
    const auto number = base::to_number<std::uint64_t>(*said);
    if (!number || *number < range.min || *number > range.max) {
        return fail(Errc::kInvalid, "{} must be a number from {} to {}", name, range.min,
                    range.max);
    }
    return number;
}

}  // namespace distkv::http
