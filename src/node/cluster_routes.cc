#include "node/cluster_routes.h"

#include <charconv>
#include <utility>

#include "directory/branch.h"
#include "http/problem.h"
#include "node/cluster_json.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::NodeId;
using base::Result;
using directory::Command;
using directory::State;
using http::HttpReply;
using http::HttpRoute;
using http::HttpTurn;
using wire::Json;
using world::Task;

namespace {

constexpr std::size_t kNodeSegment = 3;  // /v1/cluster/nodes/{node}

Result<NodeId> node_in(const HttpTurn& turn) {
    const base::Bytes& text = turn.target.segments.at(kNodeSegment);
    NodeId node;
    if (text.empty() || std::from_chars(text.data(), text.data() + text.size(), node.value).ptr !=
                            text.data() + text.size()) {
        return fail(Errc::kInvalid, "'" + text.substr(0, 40) +
                                        "' is no number of a node; GET /v1/cluster has them");
    }
    return node;
}

// {"keyspace":"default","partition":7,"from":1,"to":4}
Result<Command> move(const State& state, const Json& body) {
    const std::string name = TRY(text_in(body, "keyspace"));
    const std::uint64_t partition = TRY(number_in(body, "partition", std::nullopt));
    const NodeId from{TRY(number_in(body, "from", std::nullopt))};
    const NodeId to{TRY(number_in(body, "to", std::nullopt))};
    const auto groups = state.branches_in(TRY(find_keyspace(state, name)));
    if (partition >= groups.size()) {
        return fail(Errc::kInvalid,
                    "'" + name + "' has partitions 0 to " + std::to_string(groups.size() - 1));
    }
    const directory::Branch& found = *state.find(groups[partition]);
    const raft::ReplicaId leaves = directory::wanted_on(found, from);
    if (leaves == raft::kNobody) {
        return fail(Errc::kInvalid, "node " + to_string(from) + " has no replica of partition " +
                                        std::to_string(partition));
    }
    return directory::Place{
        .group = groups[partition], .expected_change = found.change, .add = to, .remove = leaves};
}

// Removes a node only if no data is lost by it; ?forced=true gives up a dead node.
Result<Command> remove(const State& state, const control::Probes& probes, const HttpTurn& turn) {
    const NodeId node = TRY(node_in(turn));
    const bool forced = turn.target.find("forced") == "true";
    const std::string name = "node " + to_string(node);
    if (forced && probes.is_up(node)) {
        return fail(Errc::kInvalid,
                    name +
                        " is alive: only what is dead can be given up; drain it, or stop it "
                        "first");
    }
    const directory::Member* const member = state.find(node);
    const std::size_t holds = state.branches_on(node).size();
    if (!forced && holds > 0 && member != nullptr &&
        member->state == directory::MemberState::kActive) {
        return fail(Errc::kInvalid,
                    name + " has replicas of " + std::to_string(holds) +
                        " partitions: distkv cluster drain " + to_string(node) +
                        " moves them away first; if it is dead for ever, distkv cluster remove " +
                        to_string(node) + " --dead");
    }
    return directory::Remove{.node = node, .forced = forced};
}

HttpRoute told(base::Bytes path, base::Bytes what, const control::DirectoryClient& directory,
               const control::Probes& probes, Json (*tell)(const State&, const control::Probes&)) {
    return {.method = "GET",
            .path = std::move(path),
            .what = std::move(what),
            .answer = [&directory, &probes, tell](const HttpTurn&) -> Task<HttpReply> {
                if (!directory.state().exists()) {
                    co_return http::http_problem(http::Problem::kNotReady,
                                                 "this node does not know its cluster yet");
                }
                co_return http::http_json(tell(directory.state(), probes).line() + "\n");
            }};
}

// One command about the node that the path names.
template <class Make>
std::function<Task<HttpReply>(const HttpTurn&)> about_node(const ClusterChange& change, Make make) {
    return change.as_named([make](const HttpTurn& turn) -> Result<ClusterChange::Commands> {
        return ClusterChange::Commands{TRY(make(turn))};
    });
}

}  // namespace

std::vector<HttpRoute> cluster_routes(const ClusterChange& change,
                                      control::DirectoryClient& directory,
                                      const control::Probes& probes) {
    const auto drain = [](const HttpTurn& turn) -> Result<Command> {
        return directory::Drain{TRY(node_in(turn))};
    };
    const auto undrain = [](const HttpTurn& turn) -> Result<Command> {
        return directory::Undrain{TRY(node_in(turn))};
    };
    return {told("/v1/cluster", "Tells how the cluster is: nodes, keyspaces, what is under way.",
                 directory, probes, cluster_json),
            told("/v1/cluster/plan", "Tells what the cluster would move, and why.", directory,
                 probes, plan_json),
            {.method = "POST",
             .path = "/v1/cluster/nodes/{node}/drain",
             .what = "Moves everything away from a node, so that it can be removed.",
             .answer = about_node(change, drain)},
            {.method = "POST",
             .path = "/v1/cluster/nodes/{node}/undrain",
             .what = "Lets a node that drains stay.",
             .answer = about_node(change, undrain)},
            {.method = "DELETE",
             .path = "/v1/cluster/nodes/{node}",
             .what = "Removes a drained node; ?forced=true one that is dead, for ever.",
             .answer = about_node(change,
                                  [change, &probes](const HttpTurn& turn) {
                                      return remove(change.state(), probes, turn);
                                  }),
             .query = {{"forced", "true"}}},
            {.method = "POST",
             .path = "/v1/cluster/moves",
             .what = "Moves a replica.",
             .answer = change.handler_for([change](const HttpTurn&, const Json& body) {
                 return move(change.state(), body);
             }),
             .body_bytes_max = kChangeBytesMax,
             .json = R"({"keyspace":"default","partition":7,"from":1,"to":4})"}};
}

}  // namespace distkv::node
