// Interactive transactions over HTTP. Between two requests, a transaction is kept here, with its
// session. Each request lends both to a RESP session (commands_route.h), as if it were one
// connection.
//
// A transaction belongs to one reactor, user and keyspace, and serves one request at a time. It
// ends with its commit, its rollback, its first error, or when it has been idle for too long.
#pragma once

#include "gateway/commands_route.h"
#include "metrics/metrics_text.h"

namespace distkv::gateway {

class HttpTransactions {
public:
    // Their memory counts as bytes in flight, which have limits for each user and for the node.
    static constexpr std::size_t kOpenMax = 4096;
    static constexpr std::size_t kOpenOfUserMax = 1024;
    static constexpr Duration kIdleMax = std::chrono::seconds(30);

    // Returns the HTTP address of a node, which may be empty; nullopt if it is no member.
    using AddressOf = std::function<std::optional<std::string>(NodeId)>;

    // The service must outlive this, and this its routes.
    HttpTransactions(resp::RespService& service, AddressOf address_of);

    std::vector<http::HttpRoute> routes();
    void write_metrics(metrics::MetricsText& text) const;

private:
    struct Open {
        service::Login login;
        std::uint64_t rights_version = 0;
        std::string keyspace;
        KeyspaceId keyspace_id;
        std::optional<resp::OpenSnapshot> snapshot = {};
        model::SessionToken session = {};
        std::optional<MonoTime> lapses = {};  // nullopt while it serves a request.
    };
    using Table = std::map<std::string, Open, std::less<>>;
    class Use;

    Task<http::OrProblem<http::HttpReply>> begin(const http::HttpTurn& turn);
    // Without a command, it runs those of the body.
    Task<http::OrProblem<http::HttpReply>> resume(const http::HttpTurn& turn, ByteView command);
    Task<http::HttpReply> run(const http::HttpTurn& turn, http::HttpContext& context, Use& use,
                              BatchRun batch);

    [[nodiscard]] Result<void> check_room(const service::Login& login) const;
    [[nodiscard]] std::string id_prefix() const;
    std::string new_id();
    http::OrProblem<Table::iterator> find(const http::HttpTurn& turn);
    Task<void> end_idle_ones();

    resp::RespService& service_;
    AddressOf address_of_;
    Table open_;
    std::uint64_t lapsed_ = 0;
    world::Scope ending_;
};

}  // namespace distkv::gateway
