#include "http/caller.h"

#include "commands/words.h"
#include "http/problem.h"
#include "service/server.h"
#include "wire/base64.h"
#include "wire/http.h"

namespace distkv::http {

using commands::Denial;
using service::AuditEntry;

namespace {

// A 429 is delayed by this much. A refusal costs about as much as a read, so a client that ignores
// it and retries at once must be slowed down too.
constexpr Duration kTooManyAnsweredAfter = std::chrono::milliseconds(100);

// Returns what stands for the permission in a user's rules; empty if any user will do.
ByteView command_for(Permission permission) {
    return permission == Permission::kMonitor         ? access::kMonitor
           : permission == Permission::kKeyspaceAdmin ? access::kKeyspaceAdmin
           : permission == Permission::kClusterAdmin  ? access::kClusterAdmin
                                                      : "";
}

// The commands that a node answers or plans itself.
const commands::Table<commands::Command>& commands_of_nodes() {
    static const commands::Table<commands::Command> kOfNodes(
        {{"scan", -1, commands::flag::kReadonly, commands::kNoKeys, "generic", {}, {}, {}},
         {access::kKeyspaceAdmin, -1, commands::flag::kAdmin, commands::kNoKeys, {}, {}, {}, {}},
         {"feed", -1, commands::flag::kReadonly, commands::kNoKeys, "generic", {}, {}, {}},
         {"trace", -1, commands::flag::kReadonly, commands::kNoKeys, "generic", {}, {}, {}},
         {"fence", -3, commands::flag::kWrite, commands::kOneKey, "coordination", {}, {}, {}},
         {"idempotent",
          -2,
          commands::flag::kWrite,
          commands::kOneKey,
          "coordination",
          {},
          {},
          {}}});
    return kOfNodes;
}

// A page's script gets no Basic challenge, so that the browser opens no dialog of its own.
HttpReply ask_for_credentials(const wire::HttpRequest& head, ByteView why) {
    HttpReply reply = http_problem(Problem::kNotLoggedIn, why);
    if (!wire::find_field(head.fields, "X-Requested-With")) {
        reply.fields.push_back({"WWW-Authenticate", R"(Basic realm="DistKV", charset="UTF-8")"});
    }
    reply.fields.push_back({"WWW-Authenticate", R"(Bearer realm="DistKV")"});
    return reply;
}

}  // namespace

ByteView name_of(Permission permission) {
    constexpr ByteView kNames[] = {"anyone",         "user",          "monitor",
                                   "keyspace-admin", "cluster-admin", "node"};
    return kNames[std::to_underlying(permission)];
}

// Guards against DNS rebinding. A web site can make its own name resolve to this node, and the
// browser then lets the site's scripts read our answers. Only the Host header reveals that. IP
// addresses and localhost are safe, since no site can own them.
bool HttpCaller::is_own_host(const wire::HttpRequest& head) const {
    const ByteView said = wire::find_field(head.fields, "Host").value_or("");
    const std::string host = commands::lower_case(said.substr(0, said.find(':')));
    return !service_.own_hosts() || host.starts_with('[') ||
           host.find_first_not_of("0123456789.") == ByteView::npos || host == "localhost" ||
           std::ranges::any_of(*service_.own_hosts(),
                               [&host](ByteView own) { return wire::same_name(own, host); });
}

Task<Result<void>> HttpCaller::identify(ByteView authorization) {
    service::Logins& logins = service_.logins();
    const ByteView scheme = authorization.substr(0, authorization.find(' '));
    ByteView rest = authorization.substr(scheme.size());
    rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
    login_ = {};
    authorization_ = authorization;
    has_token_ = wire::same_name(scheme, "Bearer");
    if (authorization.empty()) {
        login_ =
            CO_TRY(logins.by_connection(stream_.certified_name(), peer_, stream_.certified_keys()));
    } else if (has_token_) {
        login_ = CO_TRY(logins.by_token(rest, peer_));
    } else {
        const std::string pair = wire::from_base64(rest).value_or("");
        const std::size_t colon = pair.find(':');
        if (!wire::same_name(scheme, "Basic") || colon == std::string::npos) {
            co_return fail(Errc::kNotFound,
                           "Authorization must be Basic, with the base64 of user:password, "
                           "or Bearer, with a token from POST /v1/login");
        }
        service::Logins::Credentials given{
            colon == 0 ? std::string(access::kDefaultUser) : pair.substr(0, colon),
            pair.substr(colon + 1)};
        login_ = CO_TRY(co_await logins.by_password(std::move(given), peer_, service_.budget()));
    }
    co_return Result<void>();
}

Task<std::optional<HttpReply>> HttpCaller::admit(const wire::HttpRequest& head,
                                                 const HttpRoute& route) {
    if (route.permission == Permission::kAnyone) {
        co_return std::nullopt;
    }
    if (route.permission != Permission::kNode) {
        const ByteView authorization = wire::find_field(head.fields, "Authorization").value_or("");
        service_.users().follow();
        // A token is checked each time, because it expires. A certificate may have been revoked.
        if (!login_ || !login_.is_valid() || has_token_ || authorization != authorization_ ||
            (login_.proof() == service::Account::kCertificate &&
             stream_.certified_name().empty())) {
            if (const Result<void> known = co_await identify(authorization); !known) {
                co_return known.error().code == Errc::kNotFound
                    ? ask_for_credentials(head, known.error().detail)
                    : http_problem(known.error(), false);
            }
        }
    }
    const bool needs_no_secret = route.permission == Permission::kNode
                                     ? service_.users().is_open()
                                     : login_.proof() == service::Account::kNoPassword;
    if (needs_no_secret && !is_own_host(head)) {
        service_.audit().note({AuditEntry::kRefusal, {}, peer_, "host", {}});
        co_return http_problem(Problem::kForeignHost,
                               "use an address or localhost, or add the name to listen.hosts");
    }
    const ByteView needed = command_for(route.permission);
    if (!needed.empty() && std::ranges::none_of(login_.user().rights, [needed](const auto& grant) {
            return grant.allows_command(needed, access::kAdminCategories);
        })) {
        co_return deny({Denial::Reason::kCommand, std::string(needed)});
    }
    co_return std::nullopt;
}

Task<std::optional<HttpReply>> HttpCaller::check_rate(std::uint64_t requests, Duration early_max) {
    const auto taken = login_.take_requests(requests, early_max);
    if (taken) {
        co_return std::nullopt;
    }
    HttpReply reply = http_problem(Problem::kTooManyRequests, login_.too_many_requests());
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(taken.error());
    reply.fields.push_back({"Retry-After", std::to_string(seconds.count())});
    co_await service_.world().sleep_for(kTooManyAnsweredAfter);
    co_return reply;
}

std::string HttpCaller::note_denial(const Denial& denial) {
    const std::string& user = login_.user().name;
    service_.audit().note(
        {AuditEntry::kRefusal, user, peer_, std::string(denial.reason_name()), denial.object});
    return "user " + user + " " + denial.text();
}

HttpReply HttpCaller::deny(const Denial& denial) {
    return http_problem(Problem::kForbidden, note_denial(denial));
}

std::optional<HttpReply> HttpCaller::check_command(ByteView keyspace, wire::RespArguments words) {
    const access::Rights& rights = login_.user().rights;
    if (std::ranges::none_of(rights, [&](const auto& grant) { return grant.covers(keyspace); })) {
        return deny({Denial::Reason::kKeyspace, std::string(keyspace)});
    }
    if (words.empty()) {
        return std::nullopt;
    }
    const auto& table =
        commands_of_nodes().find(words[0]) != nullptr ? commands_of_nodes() : commands::table();
    const commands::Command* const row = table.row_for(words);
    CHECK(row != nullptr && row->takes(words.size()));
    const auto denial = commands::Permit(rights, keyspace).check(table, *row, words);
    return denial ? std::optional(deny(*denial)) : std::nullopt;
}

Result<void> HttpCaller::check_keyspace(std::optional<ByteView> keyspace,
                                        std::optional<access::KeyUse> all_keys) {
    Denial denial{Denial::Reason::kKeyspace, std::string(keyspace.value_or("*"))};
    for (const access::Grant& grant : login_.user().rights) {
        if (grant.allows_command(access::kKeyspaceAdmin, access::kAdminCategories) &&
            (keyspace ? grant.covers(*keyspace) : grant.covers_all_keyspaces())) {
            if (!all_keys || grant.allows_all_keys(*all_keys)) {
                return {};
            }
            denial = {Denial::Reason::kKey, "*"};
        }
    }
    return fail(Errc::kInvalid, note_denial(denial));
}

bool HttpCaller::may_see(ByteView command, ByteView keyspace, ByteView key) const {
    const commands::Command* const row = commands_of_nodes().find(command);
    CHECK(row != nullptr);
    return commands::may_show(login_.user().rights, facts_of(*row), keyspace, key);
}

void HttpCaller::note_act(const wire::HttpRequest& request) {
    const ByteView body = request.body.starts_with('{') ? ByteView(request.body) : "";
    service_.audit().note({AuditEntry::kAct, login_.user().name, peer_,
                           fmt::format("{} {}", request.method, request.target.substr(0, 256)),
                           std::string(body.substr(0, service::AuditLog::kObjectBytesMax))});
}

namespace schema {

struct Token {
    std::string token;
    std::string user;
    std::string keyspace;
    std::int64_t expires_in_s = service::Logins::kTokenLasts / 1s;
    Fields fields() {
        return {{"token", token, "For Authorization: Bearer."},
                {"user", user},
                maybe({"keyspace", keyspace, "The user's own keyspace, or else default."}),
                {"expires_in_s", expires_in_s}};
    }
};

}  // namespace schema

HttpRoute login_route(service::Service& service) {
    const auto answer = [&service](const HttpTurn& turn) -> Task<HttpReply> {
        if (turn.caller->has_token()) {
            co_return ask_for_credentials(turn.request, "a token does not renew itself; use Basic");
        }
        const service::Login& login = turn.caller->login();
        const schema::Token token{service.logins().token_for(login), login.user().name,
                                  service::database_name(0, login.user())};
        co_return http_json(to_json(token));
    };
    return {{"logIn", "POST", "/v1/login", Permission::kUser,
             "Gives a bearer token that holds at every node for an hour."},
            {},
            {{200, {schema_of<schema::Token>}}},
            answer};
}

HttpRoute logout_route(service::Service& service) {
    const auto answer = [&service](const HttpTurn& turn) -> Task<HttpReply> {
        if (!turn.caller->has_token()) {
            co_return http_problem(
                Error{Errc::kInvalid, "send the token to end, as Authorization: Bearer TOKEN"},
                false);
        }
        const ByteView said = wire::find_field(turn.request.fields, "Authorization").value_or("");
        const Result<void> ended = co_await service.logins().log_out(
            std::string(said.substr(said.rfind(' ') + 1)), turn.budget);
        if (!ended) {
            co_return http_problem(ended.error(), true);
        }
        service.audit().note(
            {AuditEntry::kLogin, turn.caller->login().user().name, Bytes(turn.peer), "logout", {}});
        co_return HttpReply{.status = 204};
    };
    return {{"logOut", "POST", "/v1/logout", Permission::kUser,
             "Ends the bearer token that it is sent with, at every node."},
            {},
            {{204}},
            answer};
}

Task<bool> HttpCaller::hangs_up() {
    return service::hangs_up(stream_, early_);
}

}  // namespace distkv::http
