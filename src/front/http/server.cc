#include "gateway/http_server.h"

#include <iterator>
#include <utility>

#include "gateway/browser_page.h"
#include "gateway/http_keys.h"
#include "gateway/http_kv.h"
#include "gateway/http_problem.h"
#include "gateway/http_session.h"

namespace distkv::gateway {
namespace {

std::vector<HttpRoute> all_routes(Service& service, NodeTold node, std::vector<HttpRoute> more) {
    std::vector<HttpRoute> all = node_routes(service, std::move(node));
    all.push_back(page_files_route());
    all.push_back(keys_route(service));
    for (auto& routes : {kv_routes(service), std::move(more)}) {
        all.insert(all.end(), routes.begin(), routes.end());
    }
    return all;
}

base::Bytes refusal(world::World& world) {
    base::Bytes out;
    append_http_reply(out, http_problem(Problem::kTooManyClients, {}), {.keep_alive = false},
                      world.wall_now());
    return out;
}

}  // namespace

HttpServer::HttpServer(Service& service, Server::Options options, NodeTold node,
                       std::vector<HttpRoute> more_routes)
    : routes_(all_routes(service, std::move(node), std::move(more_routes))),
      server_(service.world(), std::move(options),
              {.name = "http",
               .counters = service.http_counters(),
               .refusal = [&service] { return refusal(service.world()); },
               .begin =
                   [this, &service](world::Stream& stream, std::uint64_t /*id*/) {
                       return std::make_unique<HttpSession>(service, routes_, stream);
                   }}) {}

}  // namespace distkv::gateway
