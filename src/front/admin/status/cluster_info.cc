
#include "admin/keyspaces/history_text.h"
#include "admin/status/cluster_status.h"
#include "admin/status/region_info.h"
#include "control/reconcile/cluster_view.h"
#include "directory/global.h"
#include "directory/overview.h"
#include "directory/state.h"
#include "placement/leaders.h"

namespace distkv::admin {

namespace {

// Lists are cut short: a person reads the first few items, and a program reads the total.
constexpr std::size_t kChangesMax = 20;
constexpr std::size_t kMovesMax = 1000;

NodeInfo node_info(const ClusterStatus& status, const control::Probes& probes,
                   const directory::NodeOverview& node, std::uint64_t leads) {
    const directory::Member& member = *status.directory.find(node.node);
    const NodeStatus& seen = status.nodes.at(node.node);
    NodeInfo info{.node = node.node,
                  .state = std::string(directory::name_of(node.state)),
                  .up = probes.is_up(node.node),
                  .peer = member.info.endpoints.peer,
                  .resp = member.info.endpoints.resp,
                  .http = member.info.endpoints.http,
                  .region = status.directory.cluster().regions.at(member.region).name,
                  .rack = member.info.rack,
                  .weight = member.info.weight,
                  .software = member.info.software,
                  .feature_level = member.info.feature_level,
                  .replicas = node.replicas,
                  .coming = node.coming,
                  .leaving = node.leaving,
                  .leads = leads,
                  .directory_voter = status.directory_group.is_voter(member.directory_replica),
                  .disk_is_full = probes.conditions_of(node.node).has(control::Condition::kDiskLow),
                  .disk_hangs = seen.disk_hangs,
                  .clock_is_off = seen.clock_is_off};
    if (const auto offset = probes.clocks().offset_of(node.node)) {
        info.clock_ahead_us =
            std::vector<std::int64_t>{time::to_micros(offset->low), time::to_micros(offset->high)};
    }
    for (const auto& [other, its] : status.nodes) {
        if (its.hears.contains(node.node)) {
            info.heard_by.push_back(other);
        }
    }
    if (seen.heard_ago) {
        info.heard_ms_ago = *seen.heard_ago / 1ms;
    }
    if (seen.disk) {
        info.disk = DiskInfo{seen.disk->used_bytes, seen.disk->free_bytes, seen.disk->is_short};
    }
    if (std::string why = why_it_stays(status, node.node); !why.empty()) {
        info.stays_because = std::move(why);
    }
    return info;
}

KeyspaceHealth keyspace_health(const directory::State& directory,
                               const directory::KeyspaceOverview& overview) {
    const directory::Keyspace& keyspace = *directory.find(overview.keyspace);
    return {.keyspace = overview.keyspace,
            .name = keyspace.name,
            .state = std::string(directory::name_of(keyspace.state)),
            .partitions = overview.partitions,
            .replication = keyspace.replication_factor,
            .history = history_text(keyspace.history_ms),
            .level = std::string(model::name_of(keyspace.level)),
            .regions = region_names(directory, keyspace.places()),
            .changing = overview.changing,
            .short_of_replicas = overview.short_of,
            .lost_majority = overview.lost_majority};
}

// Each region is balanced by itself, and so are the keyspaces without regions.
std::vector<control::ClusterView> views_of(const directory::State& directory,
                                           const control::Probes& probes) {
    std::vector<control::ClusterView> views{{directory, probes}};
    for (const auto& [id, region] : directory.cluster().regions) {
        views.emplace_back(directory, probes, id);
    }
    return views;
}

void add_moves(const directory::State& directory, const control::ClusterView& view,
               RebalancePlan& plan) {
    const auto may_move = [&](const placement::PartitionName& name) {
        const directory::Branch& branch = *directory.find(view.group_of(name));
        return !directory::must_span(directory, branch) &&
               !directory::has_outliers(directory, branch);
    };
    for (const placement::Move& move : view.moves()) {
        if (plan.replicas.size() < kMovesMax && may_move(move.partition)) {
            plan.replicas.push_back({move.partition.keyspace, move.partition.partition.value,
                                     move.from, move.to, placement::reason_of(move)});
        }
    }
    for (const placement::Transfer& move : placement::plan_leaders(view.cluster())) {
        if (plan.leaders.size() < kMovesMax && may_move(move.partition)) {
            plan.leaders.push_back(
                {move.partition.keyspace, move.partition.partition.value, move.from, move.to});
        }
    }
}

}  // namespace

ClusterInfo cluster_info(const directory::State& directory, const control::Probes& probes) {
    const directory::Overview overview = directory::describe(directory, kChangesMax);
    const directory::Cluster& cluster = directory.cluster();
    const ClusterStatus status = gather_status(directory, probes);
    const Verdict verdict = verdict_on(status);
    ClusterInfo info{.healthy = verdict.healthy,
                     .verdict = verdict.text,
                     .cluster = {.id = to_string(cluster.id),
                                 .name = cluster.name,
                                 .feature_level = cluster.feature_level,
                                 .held_back_by = directory::holding_back(directory),
                                 .revision = cluster.revision,
                                 .leaderless = status.leaderless},
                     .changes_in_all = overview.changes_in_all,
                     .healing = HealingInfo{cluster.healing.after_s, cluster.healing.is_paused,
                                            notes_on_healing(status)},
                     .racks = notes_on_racks(directory),
                     .writable = verdict.healthy || takes_all_writes(status)};
    std::map<NodeId, std::uint64_t> leads;
    for (const auto& [group, branch] : directory.contents().branches) {
        ++leads[probes.leader_of(group)];
    }
    for (const directory::NodeOverview& node : overview.nodes) {
        info.nodes.push_back(node_info(status, probes, node, leads[node.node]));
    }
    for (const directory::KeyspaceOverview& keyspace : overview.keyspaces) {
        info.keyspaces.push_back(keyspace_health(directory, keyspace));
    }
    for (const control::ClusterView& view : views_of(directory, probes)) {
        for (const auto& hot : placement::hot_partitions(view.cluster())) {
            info.hot.push_back({directory.find(hot.partition.keyspace)->name,
                                hot.partition.partition.value, hot.requests_per_s});
        }
    }
    for (const directory::ChangeOverview& change : overview.changes) {
        info.changes.push_back({change.group, change.keyspace, change.slots.from.value,
                                change.coming.size(), change.leaving.size(), change.lost_majority});
    }
    return info;
}

RebalancePlan rebalance_plan(const directory::State& directory, const control::Probes& probes) {
    RebalancePlan plan;
    for (const control::ClusterView& view : views_of(directory, probes)) {
        add_moves(directory, view, plan);
    }
    return plan;
}

}  // namespace distkv::admin
