// Who sends the requests of one HTTP connection, and what they may do. A request says it with
// "Authorization: Basic" or "Bearer"; without that, service::Logins::by_connection() decides.
// Each refusal is an answer, and is noted in the audit log.
#pragma once

#include "commands/permit.h"
#include "http/route.h"
#include "service/service.h"
#include "world/stream.h"

namespace distkv::http {

// Returns how OpenAPI and errors name it: "monitor", "cluster-admin".
ByteView name_of(Permission permission);

class HttpCaller {
public:
    // The arguments must outlive the caller.
    HttpCaller(service::Service& service, world::Stream& stream)
        : service_(service), stream_(stream), peer_(stream.peer()) {}

    // Every request passes here before its body is read.
    Task<std::optional<HttpReply>> admit(const wire::HttpRequest& head, const HttpRoute& route);

    // The rest is for a request that was admitted to a route that needs a user.
    [[nodiscard]] service::Login& login() { return login_; }
    [[nodiscard]] bool has_token() const { return has_token_; }

    // Charges requests to the user's maxrequests. Returns the refusal if they would have to wait
    // longer than `early_max`.
    Task<std::optional<HttpReply>> check_rate(std::uint64_t requests, Duration early_max);

    // Checks the caller's rights as if the request were that Redis command. With no words it checks
    // only that some rule of the user covers the keyspace.
    std::optional<HttpReply> check_command(ByteView keyspace, wire::RespArguments words);
    // For Permission::kKeyspaceAdmin. nullopt stands for all keyspaces. The same grant must allow
    // that use of all keys, if one is given. An error has the detail for kForbidden.
    Result<void> check_keyspace(std::optional<ByteView> keyspace,
                                std::optional<access::KeyUse> all_keys = {});
    // As commands::may_show(), for "scan", "feed", "trace" or access::kKeyspaceAdmin.
    [[nodiscard]] bool may_see(ByteView command, ByteView keyspace, ByteView key) const;

    // Notes a request that changes the cluster.
    void note_act(const wire::HttpRequest& request);

    // For a request that waits: returns true when the client has gone. Returns false if it has sent
    // too much meanwhile. take_early() has those bytes.
    Task<bool> hangs_up();
    Bytes take_early() { return std::exchange(early_, {}); }

private:
    Task<Result<void>> identify(ByteView authorization);
    [[nodiscard]] bool is_own_host(const wire::HttpRequest& head) const;
    std::string note_denial(const commands::Denial& denial);
    HttpReply deny(const commands::Denial& denial);

    service::Service& service_;
    world::Stream& stream_;
    const std::string peer_;
    service::Login login_;
    std::string authorization_;  // What `login_` was made of.
    bool has_token_ = false;
    Bytes early_;
};

// POST /v1/login gives a bearer token.
HttpRoute login_route(service::Service& service);
// POST /v1/logout ends the one that it is sent with.
HttpRoute logout_route(service::Service& service);

}  // namespace distkv::http
