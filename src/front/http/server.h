// Serves HTTP at one endpoint: the keys of all keyspaces, the state of this node, and any routes
// that the caller adds.
//
//     HttpServer http(service, {.endpoint = "0.0.0.0:8009"},
//                     {.waits_for = [&] { return reconciler.waits_for(); },
//                      .add_metrics = [&](metrics::MetricsText& text) { return write(text); }},
//                     cluster_routes());
#pragma once

#include "http/route_table.h"
#include "metrics/metrics_text.h"
#include "service/server.h"
#include "time/instant.h"
#include "wire/http/http_writer.h"

namespace distkv::http {

// What the server cannot know about its node. Any member may be null.
struct NodeHooks {
    // Says what is missing before clients can be served; empty if nothing.
    std::function<std::string()> waits_for = nullptr;
    // Says what operators should look at although the node serves; empty if nothing.
    std::function<std::string()> warning = nullptr;
    // Adds families to those of the server.
    std::function<Task<void>(metrics::MetricsText& text)> add_metrics = nullptr;
};

class HttpServer {
public:
    // The service must outlive the server.
    HttpServer(service::Service& service, service::Server::Options options, NodeHooks node,
               std::vector<HttpRoute> more_routes = {});

    // See Server.
    Task<Result<void>> start() { return server_.start(); }
    Task<void> stop() { return server_.stop(); }
    void set_connections_max(std::size_t most) { server_.set_connections_max(most); }
    [[nodiscard]] std::uint16_t port() const { return server_.port(); }
    [[nodiscard]] std::size_t connections() const { return server_.connections(); }

private:
    HttpRoutes routes_;  // Sessions refer to it, so it is declared before the server.
    service::Server server_;
};

// Appends an answer of this server, dated `now`.
// With a stream, it writes only the head.
void append_http_reply(Bytes& out, const HttpReply& reply, const wire::HttpManner& manner,
                       WallTime now, wire::HttpStreamWriter* stream = nullptr);

// The answer to a connection for which there is no room.
Bytes too_many_clients(World& world);

// "Sun, 06 Nov 1994 08:49:37 GMT": a moment as HTTP writes it (RFC 9110 5.6.7).
Bytes http_date(WallTime wall);

}  // namespace distkv::http
