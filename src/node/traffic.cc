#include "node/traffic.h"

#include <map>
#include <utility>

#include "node/http_call.h"
#include "wire/json.h"
#include "world/scope.h"

namespace distkv::node {

using base::NodeId;
using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

// A node that does not answer within this time is listed with null counts.
constexpr time::Duration kAnswersWithin = 500ms;

std::uint64_t count(const metrics::Histogram& times) {
    std::uint64_t all = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        all += times.count_in(bucket);
    }
    return all;
}

struct Traffic {
    Json reads;
    Json writes;
};

Traffic of_this_node(resp::RespService& service) {
    const service::Counters& resp = service.counters();
    const service::Counters& http = service.http_counters();
    return {.reads = count(resp.reads) + count(http.reads),
            .writes = count(resp.writes) + count(http.writes)};
}

Task<void> ask(world::World& world, std::string endpoint, Traffic& traffic) {
    const auto said = co_await http_call(
        world, {.endpoint = std::move(endpoint), .target = "/v1/traffic?here=true"},
        time::Budget::starting(world.mono_now(), kAnswersWithin));
    const auto json = wire::parse_json(said ? said->body : base::Bytes());
    const Json* const nodes = json ? json->find("nodes") : nullptr;
    if (nodes != nullptr && nodes->items() != nullptr && nodes->items()->size() == 1) {
        const auto number = [&node = nodes->items()->front()](std::string_view name) {
            const Json* const found = node.find(name);
            const auto whole = found == nullptr ? std::nullopt : found->number();
            return whole ? Json(*whole) : Json();
        };
        traffic = {.reads = number("reads"), .writes = number("writes")};
    }
}

Task<HttpReply> tell(Running& running, bool here) {
    const directory::State& directory = running.directory.state();
    std::map<NodeId, Traffic> traffic{{running.world.node(), of_this_node(running.service)}};
    world::Scope asking(running.world.scheduler());
    for (const auto& [node, member] : directory.contents().members) {
        const std::string& endpoint = member.info.endpoints.http;
        if (!here && !member.is_removed() && !traffic.contains(node) && !endpoint.empty()) {
            asking.spawn("ask", ask(running.world, endpoint, traffic[node]));
        }
    }
    co_await asking.join();
    Json::Array nodes;
    for (const auto& [node, its] : traffic) {
        const directory::Member* const member = directory.find(node);
        nodes.emplace_back(Json::Object{
            {"node", node.value},
            {"region", member == nullptr
                           ? Json()
                           : Json(directory.cluster().regions.at(member->region).name)},
            {"reads", its.reads},
            {"writes", its.writes}});
    }
    co_return http::http_json(Json(Json::Object{{"nodes", std::move(nodes)}}).line() + "\n");
}

}  // namespace

http::HttpRoute traffic_route(Running& running) {
    return {.method = "GET",
            .path = "/v1/traffic",
            .what = "Counts the reads and writes that each node has answered to clients.",
            .answer = [&running](const HttpTurn& turn) {
                return tell(running, turn.target.find("here") == "true");
            }};
}

}  // namespace distkv::node
