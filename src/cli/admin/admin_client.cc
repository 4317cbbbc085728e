#include "cli/admin/admin_client.h"

#include "wire/base64.h"

namespace distkv::cli {

namespace {

constexpr Duration kAnswersWithin = 10s;

Task<Result<admin::HttpCallResult>> call_as(World& world, const Login& login,
                                            admin::HttpQuestion question) {
    question.endpoint = login.endpoint(question.endpoint);
    if (login.password) {
        question.fields.push_back(
            {"Authorization", "Basic " + wire::to_base64(login.user + ":" + *login.password)});
    }
    auto said = co_await admin::http_call(world, std::move(question), world.budget(kAnswersWithin));
    if (!said && (said.error().code != Errc::kInvalid || login.tls)) {
        said.error().detail = login.unreachable(said.error().detail);
    }
    co_return said;
}

Result<ServerUrl> http_url(const std::string& at) {
    const std::string given = or_variable(at, "DISTKV_AT");
    ServerUrl url = TRY(parse_server_url(given.empty() ? "localhost:8009" : given));
    if (url.is_redis()) {
        return fail(Errc::kInvalid,
                    "{} is a URL for Redis clients; this verb needs the node's "
                    "HTTP port, like https://HOST:8009",
                    at.empty() ? "DISTKV_AT" : "--at");
    }
    return url;
}

// A process has one set of trusted authorities for all its connections. So a verb that also calls a
// second server with TLS, as `distkv import` does, cannot have a separate file for that one.
Result<std::unique_ptr<os::Node>> node_for(const Login& login, const LoginOptions& options) {
    const auto& other = options.other_tls;
    if (login.tls && other && !other->ca_file.empty() && other->ca_file != login.tls->ca_file) {
        return fail(Errc::kInvalid,
                    "both servers use TLS; put both authorities into the file of --ca");
    }
    return calling_node({.tls = login.tls ? login.tls : other});
}

}  // namespace

Task<Result<admin::HttpCallResult>> AdminClient::send(admin::HttpQuestion question) const {
    Login nobody;
    Login& login = login_ == nullptr ? nobody : *login_;
    admin::HttpCallResult said = CO_TRY(co_await call_as(world_, login, question));
    // A node does nothing for a request that it answers with 401, so that may be sent again.
    if (said.status == 401 && !login.password && terminal_ != nullptr &&
        login.ask_for_password(*terminal_)) {
        said = CO_TRY(co_await call_as(world_, login, std::move(question)));
    }
    if (said.status == 401) {
        co_return fail(Errc::kInvalid, login.refused());
    }
    if (said.is_problem(http::Problem::kForbidden)) {
        co_return fail(
            Errc::kInvalid,
            said.problem() + "; --user names another user, and ACL SETUSER grants rights");
    }
    co_return said;
}

std::string AdminClient::url() const {
    return at_ == address_of(at_) ? at_ : "https://" + address_of(at_);
}

Result<Exit> converse(const std::string& at, const LoginOptions& options, const Output& output,
                      const Conversation& talk) {
    const ServerUrl url = TRY(http_url(at));
    Login login = TRY(settle_login(url, options, output));
    const auto node = TRY(node_for(login, options));
    Result<void> outcome;
    Exit code = Exit::kFine;
    node->start([&](World& world) -> Task<void> {
        const AdminClient client(world, url.address, login, output);
        outcome = co_await talk(client, output);
        code = client.exit_code();
    });
    node->join();
    return outcome ? code : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
