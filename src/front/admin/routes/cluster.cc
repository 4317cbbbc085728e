// Answers the operations of api/cluster.h.

#include "admin/routes/routes.h"
#include "admin/secrets/trust.h"
#include "admin/status/backups_due.h"
#include "admin/status/cluster_status.h"
#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "http/caller.h"
#include "placement/planner.h"
#include "world/scope.h"

namespace distkv::admin {

namespace {

// Adds the problems that wait for an operator although all nodes serve. They must not affect
// /health, or a load balancer would remove every node.
void add_chores(const Parts& parts, ClusterInfo& info) {
    std::string chores;
    if (std::ranges::any_of(info.nodes, [&parts](const NodeInfo& each) {
            return parts.probes.reports(each.node, control::Condition::kOpenOrphans);
        })) {
        chores += " Lost writes wait for your decision: distkv orphans list.";
    }
    const auto late =
        std::ranges::find(info.keyspaces, BackupState::kOverdue, &KeyspaceHealth::backup);
    if (late != info.keyspaces.end()) {
        chores += fmt::format(
            " The backup of keyspace '{}' is overdue: run `distkv backup run`, with --every if you "
            "make them less often.",
            late->name);
    }
    if (!chores.empty() && std::exchange(info.healthy, false)) {
        info.verdict.replace(0, info.verdict.find(':'), "Degraded");
    }
    info.verdict += chores;
}

Task<Result<ClusterInfo>> show_cluster(const Parts& parts, NoFields /*request*/, Call& call) {
    const bool is_left_behind =
        parts.state().exists() && parts.probes.is_left_behind(parts.state());
    // A node that is left behind still knows the present state of nodes and disks.
    if (!is_left_behind) {
        CO_TRY(check_ready(parts, call));
    }
    ClusterInfo info = cluster_info(parts.state(), parts.probes);
    info.verdict += is_left_behind ? " This node's view of keyspaces is out of date." : "";
    if (const std::string why = parts.why_closed(); !why.empty()) {
        // To a removed node all others seem silent.
        const bool has_more = !info.healthy && !parts.probes.is_removed();
        info.verdict = "Not healthy: " + why + "." + (has_more ? " " + info.verdict : "");
        info.healthy = false;
        info.writable = false;
    }
    for (KeyspaceHealth& each : info.keyspaces) {
        each.backup_age_s = backup_age_s(parts, each.keyspace);
        each.backup = backup_state(parts.service.cluster().settings(), each.keyspace,
                                   *parts.state().find(each.keyspace), parts.world.wall_now());
    }
    info.cluster.users = parts.service.users().all().size();
    info.cluster.is_open = parts.service.users().is_open();
    if (const auto process = parts.service.process()) {
        info.memory = {process->resident_bytes, process->limit_bytes};
    }
    info.certificate_expires_in_s = parts.tls.seconds_left(parts.world.wall_now());
    if (const std::string warning = parts.tls.warning(parts.world.wall_now()); !warning.empty()) {
        info.verdict += " A " + warning + ".";
    }
    for (const std::string& warning : secrets_warnings(parts.state(), parts.service, parts.tls)) {
        info.verdict += " " + warning;
    }
    if (info.healthy) {  // In an unhealthy cluster, these questions would wait for their timeouts.
        info.verdict += co_await verdict_on_parked(parts, call);
    }
    add_chores(parts, info);
    co_return info;
}

Task<Result<RebalancePlan>> show_rebalancing(const Parts& parts, NoFields /*request*/, Call& call) {
    CO_TRY(check_ready(parts, call));
    co_return rebalance_plan(parts.state(), parts.probes);
}

template <class Command>
Result<Commands> command_on_node(const Parts& /*parts*/, const NodeRequest& request) {
    return Commands{Command{request.node}};
}

Result<Commands> remove_node(const Parts& parts, const RemoveNode& request) {
    const auto [node, forced] = request;
    if (forced && parts.probes.is_up(node)) {
        return fail(Errc::kInvalid, "node {} is alive; drain it, or stop it first", node);
    }
    const directory::Member* const member = parts.state().find(node);
    const std::size_t holds = parts.state().branches_on(node).size();
    if (!forced && holds > 0 && member != nullptr &&
        member->state == directory::MemberState::kServing) {
        return fail(Errc::kInvalid,
                    "node {0} has replicas of {1} partitions: distkv cluster drain {0} moves "
                    "them away first; if it is lost for good, distkv cluster remove {0} --dead",
                    node, holds);
    }
    if (!forced && SecretsState(parts.state().contents().settings).holders(parts.state()) ==
                       std::vector{node}) {
        return fail(Errc::kInvalid,
                    "only node {} holds the key of the authority, and no node could "
                    "join without it; name another with `distkv secrets signers N`",
                    node);
    }
    return Commands{directory::Remove{.node = node, .forced = forced}};
}

Task<Result<Changed>> set_healing(const Parts& parts, SetHealing request, Call& call) {
    const Changed done = CO_TRY(co_await submit(parts, call, [&]() -> Result<Commands> {
        return Commands{directory::SetHealing{request.after_s, request.paused}};
    }));
    // The caller may ask this node for the status next.
    static_cast<void>(co_await parts.directory.catch_up(call.turn.budget));
    co_return done;
}

// Refuses a move after which the loss of one rack would stop the partition, in a region that has
// enough racks to avoid that. The planner would only take such a move back.
Result<void> check_racks(const directory::State& state, const directory::Branch& branch,
                         const MoveReplica& move) {
    const directory::Member* const target = state.find(move.to);
    const std::vector<NodeId> nodes = directory::wanted_nodes(branch);
    if (target == nullptr || std::ranges::contains(nodes, move.to) ||
        directory::must_span(state, branch)) {
        return {};  // The directory has its own rules for these.
    }
    std::set<std::string_view> racks;
    for (const auto& [node, member] : state.contents().members) {
        if (member.region == target->region && directory::takes_replicas(member)) {
            racks.insert(member.info.rack);
        }
    }
    std::map<std::string_view, std::size_t> replicas_in;
    for (const NodeId node : nodes) {
        ++replicas_in[state.find(node)->info.rack];
    }
    const std::string& from = state.find(move.from)->info.rack;
    const std::string& to = target->info.rack;
    const std::size_t afterwards = replicas_in[to] + 1;
    if (racks.size() < placement::kRacksEnough || nodes.size() < placement::kRacksEnough ||
        from == to || afterwards <= replicas_in[from] || 2 * afterwards < nodes.size()) {
        return {};
    }
    return fail(Errc::kInvalid,
                "rack '{}' would have {} of the partition's {} replicas, and its loss "
                "would stop the partition; choose a node in a rack that has fewer",
                to, afterwards, nodes.size());
}

Result<Commands> move_replica(const Parts& parts, const MoveReplica& request) {
    const auto groups =
        parts.state().branches_in(TRY(find_keyspace(parts.state(), request.keyspace)));
    if (request.partition >= groups.size()) {
        return fail(Errc::kInvalid, "'{}' has partitions 0 to {}", request.keyspace,
                    groups.size() - 1);
    }
    GroupId group = groups[request.partition];
    for (const GroupId other : parts.state().others_of(group)) {
        if (directory::wanted_on(*parts.state().find(other), request.from) != raft::kNobody) {
            group = other;
        }
    }
    const directory::Branch& branch = *parts.state().find(group);
    const raft::ReplicaId leaves = directory::wanted_on(branch, request.from);
    if (leaves == raft::kNobody) {
        return fail(Errc::kInvalid, "node {} has no replica of partition {}", request.from,
                    request.partition);
    }
    TRY(check_racks(parts.state(), branch, request));
    return Commands{directory::PlaceReplica{
        .group = group, .expected_change = branch.change, .add = request.to, .remove = leaves}};
}

std::uint64_t requests_in(const metrics::Histogram& times) {
    std::uint64_t all = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        all += times.count_in(bucket);
    }
    return all;
}

// Leaves `traffic` as it is unless the node answers in time.
Task<void> ask_for_traffic(World& world, HttpQuestion question, NodeTraffic& traffic) {
    constexpr Duration kTimeout = std::chrono::milliseconds(500);
    const auto said = co_await http_call(world, std::move(question), world.budget(kTimeout));
    if (const auto its = answer_in(kTraffic, said.value_or(HttpCallResult()));
        its && its->nodes.size() == 1) {
        traffic = its->nodes.front();
    }
}

Task<Result<Traffic>> show_traffic(const Parts& parts, TrafficRequest request, Call& call) {
    const std::vector<service::Counters> resp = co_await parts.service.counters_of_node();
    service::Counters all = parts.service.http_counters();
    for (const service::Counters& one : resp) {
        all.reads.add(one.reads);
        all.writes.add(one.writes);
    }
    std::map<NodeId, NodeTraffic> nodes;
    nodes[parts.world.node()] = {.reads = requests_in(all.reads),
                                 .writes = requests_in(all.writes)};
    const std::string token = parts.service.logins().token_for(call.turn.caller->login());
    world::Scope asking(parts.world.scheduler());
    for (const auto& [node, member] : parts.state().contents().members) {
        const std::string at = parts.tls.endpoint(member.info.endpoints.http);
        if (!request.here && !member.is_removed() && !nodes.contains(node) && !at.empty()) {
            HttpQuestion question = question_for(kTraffic, {.here = true}, at);
            question.fields.push_back({"Authorization", "Bearer " + token});
            asking.spawn("ask", ask_for_traffic(parts.world, std::move(question), nodes[node]));
        }
    }
    co_await asking.join();
    Traffic traffic;
    for (const auto& [node, its] : nodes) {
        traffic.nodes.push_back({.node = node, .reads = its.reads, .writes = its.writes});
        if (const directory::Member* const member = parts.state().find(node)) {
            traffic.nodes.back().region = parts.state().cluster().regions.at(member->region).name;
        }
    }
    co_return traffic;
}

}  // namespace

Routes cluster_routes(const Parts& parts) {
    return {route(kClusterStatus, parts, show_cluster),
            route(kRebalancePlan, parts, show_rebalancing),
            change_route(kDrainNode, parts, command_on_node<directory::Drain>),
            change_route(kUndrainNode, parts, command_on_node<directory::Undrain>),
            change_route(kRemoveNode, parts, remove_node),
            route(kSetHealing, parts, set_healing),
            change_route(kMoveReplica, parts, move_replica),
            route(kTraffic, parts, show_traffic)};
}

}  // namespace distkv::admin
