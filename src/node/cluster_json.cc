#include "node/cluster_json.h"

#include <map>
#include <utility>

#include "control/reconcile/cluster_view.h"
#include "directory/feature_level.h"
#include "directory/overview.h"
#include "node/cluster_status.h"
#include "node/history_text.h"
#include "placement/hot.h"

namespace distkv::node {

using base::NodeId;
using wire::Json;
using namespace std::chrono_literals;

namespace {

// Lists are cut short: a person reads the first few items, and a program reads the total.
constexpr std::size_t kChangesMax = 20;
constexpr std::size_t kMovesMax = 1000;

// Adds the facts about a node that only other nodes can report.
void add_status(const ClusterStatus& status, NodeId node, Json::Object& json) {
    const NodeStatus& seen = status.nodes.at(node);
    Json::Array heard_by;
    for (const auto& [other, its] : status.nodes) {
        if (its.hears.contains(node)) {
            heard_by.emplace_back(other.value);
        }
    }
    json.emplace_back("heard_by", std::move(heard_by));
    if (seen.heard_ago) {
        json.emplace_back("heard_ms_ago", static_cast<std::uint64_t>(*seen.heard_ago / 1ms));
    }
    if (seen.disk) {
        json.emplace_back("disk_used_bytes", seen.disk->used_bytes);
        json.emplace_back("disk_free_bytes", seen.disk->free_bytes);
        json.emplace_back("disk_is_short", seen.disk->is_short);
    }
    if (std::string why = why_it_stays(status, node); !why.empty()) {
        json.emplace_back("stays_because", std::move(why));
    }
}

std::map<NodeId, std::uint64_t> leads_by_node(const directory::State& directory,
                                              const control::Probes& probes) {
    std::map<NodeId, std::uint64_t> leads;
    for (const auto& [group, branch] : directory.contents().branches) {
        ++leads[probes.leader_of(group)];
    }
    return leads;
}

Json node_json(const ClusterStatus& status, const control::Probes& probes,
               const directory::NodeOverview& node, std::uint64_t leads) {
    const directory::State& directory = status.directory;
    const directory::Member& member = *directory.find(node.node);
    const directory::MemberInfo& info = member.info;
    Json::Object json{
        {"node", node.node.value},
        {"state", directory::name_of(node.state)},
        {"up", probes.is_up(node.node)},
        {"peer", info.endpoints.peer},
        {"resp", info.endpoints.resp},
        {"http", info.endpoints.http},
        {"region", directory.cluster().regions.at(member.region).name},
        {"rack", info.rack},
        {"weight", info.weight},
        {"software", info.software},
        {"feature_level", info.feature_level},
        {"replicas", std::uint64_t{node.replicas}},
        {"coming", std::uint64_t{node.coming}},
        {"leaving", std::uint64_t{node.leaving}},
        {"leads", leads},
        {"directory_voter", status.directory_group.is_voter(member.directory_replica)},
        {"disk_is_full", probes.conditions_of(node.node).has(control::Condition::kDiskLow)},
        {"disk_hangs", probes.reports(node.node, control::Condition::kDiskHangs)},
        {"clock_is_off", probes.clocks().off().contains(node.node)}};
    if (const auto offset = probes.clocks().offset_of(node.node)) {
        json.emplace_back("clock_ahead_us",
                          Json::Array{time::to_micros(offset->low), time::to_micros(offset->high)});
    }
    add_status(status, node.node, json);
    return json;
}

Json keyspace_json(const directory::State& directory, const directory::KeyspaceOverview& keyspace) {
    Json::Array regions;
    for (const directory::RegionId region : directory.find(keyspace.keyspace)->regions) {
        regions.emplace_back(directory.cluster().regions.at(region).name);
    }
    return Json::Object{{"keyspace", keyspace.keyspace.value},
                        {"name", keyspace.name},
                        {"state", directory::name_of(keyspace.state)},
                        {"partitions", std::uint64_t{keyspace.partitions}},
                        {"replication", keyspace.replication_factor},
                        {"history", history_text(directory.find(keyspace.keyspace)->history_ms)},
                        {"level", model::name_of(directory.find(keyspace.keyspace)->level)},
                        {"regions", std::move(regions)},
                        {"changing", std::uint64_t{keyspace.changing}},
                        {"short_of_replicas", std::uint64_t{keyspace.short_of}},
                        {"lost_majority", std::uint64_t{keyspace.lost_majority}}};
}

Json change_json(const directory::ChangeOverview& change) {
    return Json::Object{{"group", change.group.value},
                        {"keyspace", change.keyspace.value},
                        {"slots_from", change.slots.from.value},
                        {"coming", std::uint64_t{change.coming.size()}},
                        {"leaving", std::uint64_t{change.leaving.size()}},
                        {"lost_majority", change.lost_majority}};
}

}  // namespace

Json cluster_json(const directory::State& directory, const control::Probes& probes) {
    const directory::Overview overview = directory::describe(directory, kChangesMax);
    const directory::Cluster& cluster = directory.cluster();
    std::map<NodeId, std::uint64_t> leads = leads_by_node(directory, probes);
    const ClusterStatus status = look(directory, probes);
    const Verdict verdict = judge(status);
    Json::Array nodes;
    for (const directory::NodeOverview& node : overview.nodes) {
        nodes.push_back(node_json(status, probes, node, leads[node.node]));
    }
    Json::Array keyspaces;
    for (const directory::KeyspaceOverview& keyspace : overview.keyspaces) {
        keyspaces.push_back(keyspace_json(directory, keyspace));
    }
    Json::Array held_back_by;
    for (const NodeId node : directory::holding_back(directory)) {
        held_back_by.emplace_back(node.value);
    }
    Json::Array hot;
    for (const auto& each :
         placement::hot_partitions(control::ClusterView(directory, probes).cluster())) {
        hot.emplace_back(Json::Object{{"keyspace", each.partition.keyspace.value},
                                      {"partition", each.partition.partition.value},
                                      {"requests_per_s", each.requests_per_s}});
    }
    Json::Array changes;
    for (const directory::ChangeOverview& change : overview.changes) {
        changes.push_back(change_json(change));
    }
    return Json::Object{{"healthy", verdict.healthy},
                        {"verdict", verdict.text},
                        {"cluster", Json::Object{{"id", to_string(cluster.id)},
                                                 {"name", cluster.name},
                                                 {"feature_level", cluster.feature_level},
                                                 {"held_back_by", std::move(held_back_by)},
                                                 {"revision", cluster.revision},
                                                 {"leaderless", std::uint64_t{status.leaderless}}}},
                        {"nodes", std::move(nodes)},
                        {"keyspaces", std::move(keyspaces)},
                        {"hot", std::move(hot)},
                        {"changes", std::move(changes)},
                        {"changes_in_all", std::uint64_t{overview.changes_in_all}}};
}

Json plan_json(const directory::State& directory, const control::Probes& probes) {
    const control::ClusterView view(directory, probes);
    const auto node_of = [](const std::optional<NodeId>& node) {
        return node ? Json(node->value) : Json();
    };
    Json::Array replicas;
    for (const placement::Move& move : placement::plan(view.cluster())) {
        if (replicas.size() < kMovesMax) {
            replicas.emplace_back(Json::Object{{"keyspace", move.partition.keyspace.value},
                                               {"partition", move.partition.partition.value},
                                               {"from", node_of(move.from)},
                                               {"to", node_of(move.to)},
                                               {"why", placement::reason_of(move)}});
        }
    }
    Json::Array leaders;
    for (const placement::Transfer& transfer : placement::plan_leaders(view.cluster())) {
        if (leaders.size() < kMovesMax) {
            leaders.emplace_back(Json::Object{{"keyspace", transfer.partition.keyspace.value},
                                              {"partition", transfer.partition.partition.value},
                                              {"from", transfer.from.value},
                                              {"to", transfer.to.value}});
        }
    }
    return Json::Object{{"replicas", std::move(replicas)}, {"leaders", std::move(leaders)}};
}

}  // namespace distkv::node
