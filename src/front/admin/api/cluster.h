// The operations on the cluster and its nodes.
#pragma once

#include "admin/api/operation.h"
#include "model/key_name.h"

namespace distkv::admin {

struct DiskInfo {
    std::uint64_t used_bytes = 0;
    std::uint64_t free_bytes = 0;
    bool is_short = false;
    Fields fields() {
        return {{"disk_used_bytes", used_bytes},
                {"disk_free_bytes", free_bytes},
                {"disk_is_short", is_short}};
    }
};

struct NodeInfo {
    NodeId node;
    std::string state;
    bool up = false;
    std::string peer;
    std::string resp;
    std::string http;
    std::string region;
    std::string rack;
    std::uint64_t weight = 0;
    std::string software;
    std::uint64_t feature_level = 0;
    std::uint64_t replicas = 0;
    std::uint64_t coming = 0;
    std::uint64_t leaving = 0;
    std::uint64_t leads = 0;
    bool directory_voter = false;
    bool disk_is_full = false;
    bool disk_hangs = false;
    bool clock_is_off = false;
    std::optional<std::vector<std::int64_t>> clock_ahead_us = {};
    std::vector<NodeId> heard_by;
    std::optional<std::uint64_t> heard_ms_ago = {};
    std::optional<DiskInfo> disk;
    std::optional<std::string> stays_because = {};
    Fields fields() {
        return {{"node", node},
                {"state", state, "joining, active or draining."},
                {"up", up, "The answering node hears it."},
                {"peer", peer},
                {"resp", resp},
                {"http", http},
                {"region", region},
                {"rack", rack},
                {"weight", weight},
                {"software", software},
                {"feature_level", feature_level},
                {"replicas", replicas},
                {"coming", coming},
                {"leaving", leaving},
                {"leads", leads},
                {"directory_voter", directory_voter},
                {"disk_is_full", disk_is_full},
                {"disk_hangs", disk_hangs},
                {"clock_is_off", clock_is_off},
                maybe({"clock_ahead_us", clock_ahead_us, "The lower and upper bound."}),
                {"heard_by", heard_by},
                maybe({"heard_ms_ago", heard_ms_ago}),
                inlined({"disk_used_bytes", disk}),
                maybe({"stays_because", stays_because, "Why it cannot be drained."})};
    }
};

enum class BackupState : std::uint8_t { kNever, kCurrent, kOverdue, kUnplanned };
inline constexpr std::string_view kBackupStateNames[] = {"never", "current", "overdue",
                                                         "unplanned"};
inline Choices choices_of(BackupState /*tag*/) {
    return kBackupStateNames;
}

struct KeyspaceHealth {
    KeyspaceId keyspace;
    std::string name;
    std::string state;
    std::uint64_t partitions = 0;
    std::uint64_t replication = 0;
    std::string history;
    std::string level;
    std::vector<std::string> regions;
    std::uint64_t changing = 0;
    std::uint64_t short_of_replicas = 0;
    std::uint64_t lost_majority = 0;
    std::optional<std::uint64_t> backup_age_s = {};
    std::optional<BackupState> backup = {};
    Fields fields() {
        return {{"keyspace", keyspace},
                {"name", name},
                {"state", state},
                {"partitions", partitions},
                {"replication", replication},
                {"history", history},
                {"level", level},
                {"regions", regions},
                {"changing", changing},
                {"short_of_replicas", short_of_replicas},
                {"lost_majority", lost_majority},
                {"backup_age_s", backup_age_s, "Null if it has never been backed up."},
                maybe({"backup", backup, "Left out if backups leave the keyspace out."})};
    }
};

struct HotPartition {
    std::string keyspace;
    std::uint64_t partition = 0;
    std::uint64_t requests_per_s = 0;
    Fields fields() {
        return {
            {"keyspace", keyspace}, {"partition", partition}, {"requests_per_s", requests_per_s}};
    }
};

struct ReplicaChange {
    GroupId group;
    KeyspaceId keyspace;
    std::uint64_t slots_from = 0;
    std::uint64_t coming = 0;
    std::uint64_t leaving = 0;
    bool lost_majority = false;
    Fields fields() {
        return {{"group", group},   {"keyspace", keyspace}, {"slots_from", slots_from},
                {"coming", coming}, {"leaving", leaving},   {"lost_majority", lost_majority}};
    }
};

struct ClusterSummary {
    std::string id;
    std::string name;
    std::uint64_t feature_level = 0;
    std::vector<NodeId> held_back_by;
    std::uint64_t revision = 0;
    std::uint64_t leaderless = 0;
    std::uint64_t users = 0;
    bool is_open = false;
    Fields fields() {
        return {{"id", id},
                {"name", name},
                {"feature_level", feature_level},
                {"held_back_by", held_back_by, "The nodes that know no higher feature level."},
                {"revision", revision},
                {"leaderless", leaderless},
                {"users", users},
                {"open", is_open, "Whether clients need no credentials."}};
    }
};

struct MemoryInfo {
    std::uint64_t resident_bytes = 0;
    std::uint64_t limit_bytes = 0;
    Fields fields() { return {{"resident_bytes", resident_bytes}, {"limit_bytes", limit_bytes}}; }
};

struct HealingInfo {
    std::uint64_t after_s = 0;
    bool paused = false;
    std::vector<std::string> notes;
    Fields fields() {
        return {{"after_s", after_s, "The silence after which a node's replicas are made again."},
                {"paused", paused},
                {"notes", notes, "What it does about silent nodes, or why it does nothing."}};
    }
};

struct ClusterInfo {
    bool healthy = false;
    std::string verdict;
    ClusterSummary cluster;
    std::vector<NodeInfo> nodes;
    std::vector<KeyspaceHealth> keyspaces;
    std::vector<HotPartition> hot;
    std::vector<ReplicaChange> changes;
    std::uint64_t changes_in_all = 0;
    std::optional<std::int64_t> certificate_expires_in_s = {};
    std::optional<MemoryInfo> memory = {};
    std::optional<HealingInfo> healing = {};
    std::vector<std::string> racks = {};
    std::optional<bool> writable = {};
    Fields fields() {
        return {{"healthy", healthy},
                {"verdict", verdict, "What is wrong, and what to do."},
                maybe({"writable", writable, "False if some keys cannot be written."}),
                {"cluster", cluster},
                {"nodes", nodes},
                {"keyspaces", keyspaces},
                {"hot", hot},
                {"changes", changes, "The first few."},
                {"changes_in_all", changes_in_all},
                maybe({"certificate_expires_in_s", certificate_expires_in_s,
                       "The first of the answering node's TLS certificates."}),
                maybe({"memory", memory, "Of the answering node."}),
                maybe({"healing", healing}),
                maybe({"racks", racks, "Where the loss of one rack may stop partitions."})};
    }
};
inline constexpr Operation<NoFields, ClusterInfo> kClusterStatus{
    {"getCluster", "GET", "/v1/cluster", Permission::kMonitor,
     "Shows the health of the cluster, its nodes and keyspaces, and changes in progress."}};

struct PlannedMove {
    KeyspaceId keyspace;
    std::uint64_t partition = 0;
    std::optional<NodeId> from;
    std::optional<NodeId> to;
    std::optional<std::string> why = {};
    Fields fields() {
        return {{"keyspace", keyspace},
                {"partition", partition},
                {"from", from},
                {"to", to},
                maybe({"why", why})};
    }
};

struct RebalancePlan {
    std::vector<PlannedMove> replicas;
    std::vector<PlannedMove> leaders;
    Fields fields() { return {{"replicas", replicas}, {"leaders", leaders}}; }
};
inline constexpr Operation<NoFields, RebalancePlan> kRebalancePlan{
    {"planRebalance", "GET", "/v1/cluster/plan", Permission::kMonitor,
     "Shows which replicas and leaders the cluster would move, and why."}};

inline constexpr std::uint64_t kTokenSecondsMax = std::uint64_t{7} * 24 * 3600;

struct InviteNode {
    std::uint64_t seconds = 3600;
    std::optional<std::uint64_t> uses = {};
    Fields fields() {
        return {{"seconds", seconds, "Until the token expires; at most a week."},
                maybe({"uses", uses, "How many nodes it admits. Default: 1."})};
    }
};

struct Invitation {
    std::string token;
    std::vector<std::string> join;
    bool tls = false;
    bool needs_certificate = false;
    std::string verify;
    std::optional<std::string> id = {};
    Fields fields() {
        return {{"token", token, "For cluster.token."},
                {"join", join, "For cluster.join."},
                {"tls", tls, "The ports for clients speak TLS."},
                {"needs_certificate", needs_certificate, "The new node needs files in [tls]."},
                {"verify", verify, "For client_tls.verify."},
                maybe({"id", id, "Below feature level 2 it has none, and admits any number."})};
    }
};
inline constexpr Operation<InviteNode, Invitation> kInviteNode{
    {"inviteNode", "POST", "/v1/cluster/tokens", Permission::kClusterAdmin,
     "Makes a token with which a new node can join.", R"({"seconds":3600})"}};

struct NodeRequest {
    NodeId node;
    Fields fields() { return {{"node", node, "The id of a node."}}; }
};
inline constexpr Operation<NodeRequest, Changed> kDrainNode{
    {"drainNode", "POST", "/v1/cluster/nodes/{node}/drain", Permission::kClusterAdmin,
     "Moves all replicas off a node, so that it can be removed."}};
inline constexpr Operation<NodeRequest, Changed> kUndrainNode{
    {"undrainNode", "POST", "/v1/cluster/nodes/{node}/undrain", Permission::kClusterAdmin,
     "Stops draining a node."}};

struct RemoveNode {
    NodeId node;
    bool forced = false;
    Fields fields() {
        return {{"node", node, "The id of a node."},
                in_query({"forced", forced, "It is dead, and will never return."}, "true")};
    }
};
inline constexpr Operation<RemoveNode, Changed> kRemoveNode{
    {"removeNode", "DELETE", "/v1/cluster/nodes/{node}", Permission::kClusterAdmin,
     "Removes a drained node, or with ?forced=true a dead one."}};

struct SetHealing {
    std::optional<std::uint64_t> after_s = {};
    std::optional<bool> paused = {};
    Fields fields() {
        return {maybe({"after_s", after_s, "From one second to 30 days."}),
                maybe({"paused", paused})};
    }
};
inline constexpr Operation<SetHealing, Changed> kSetHealing{
    {"setHealing", "PUT", "/v1/cluster/healing", Permission::kClusterAdmin,
     "Sets when the replicas of a silent node are made again elsewhere, or pauses that.",
     R"({"after_s":600,"paused":false})"}};

struct MoveReplica {
    std::string keyspace;
    std::uint64_t partition = 0;
    NodeId from;
    NodeId to;
    Fields fields() {
        return {{"keyspace", keyspace}, {"partition", partition}, {"from", from}, {"to", to}};
    }
};
inline constexpr Operation<MoveReplica, Changed> kMoveReplica{
    {"moveReplica", "POST", "/v1/cluster/moves", Permission::kClusterAdmin, "Moves a replica.",
     R"({"keyspace":"default","partition":7,"from":1,"to":4})"}};

struct TrafficRequest {
    bool here = false;
    Fields fields() { return {in_query({"here", here, "Ask no other node."}, "true")}; }
};

struct NodeTraffic {
    NodeId node;
    std::optional<std::string> region;
    std::optional<std::uint64_t> reads;
    std::optional<std::uint64_t> writes;
    Fields fields() {
        return {{"node", node},
                {"region", region},
                {"reads", reads, "Since the node started. Null if it did not answer."},
                {"writes", writes}};
    }
};

struct Traffic {
    std::vector<NodeTraffic> nodes;
    Fields fields() { return {{"nodes", nodes}}; }
};
inline constexpr Operation<TrafficRequest, Traffic> kTraffic{
    {"getTraffic", "GET", "/v1/traffic", Permission::kMonitor,
     "Counts the reads and writes that each node has served."}};

// The operation that says what is still missing until the last changes are in force everywhere.

struct ListPending {
    std::optional<std::string> keyspace = {};
    std::optional<std::uint64_t> age_ms_max = {};
    Fields fields() {
        return {
            in_query({"keyspace", keyspace, "Default: all keyspaces."}, "default"),
            in_query({"age_ms_max", age_ms_max, "A copy that may be older is not ready."}, "2000")};
    }
};

struct Pending {
    std::string what;
    std::uint64_t count = 1;
    Fields fields() {
        return {{"what", what, "For a person to read."},
                {"count", count, "The partitions or nodes that it is about."}};
    }
};

struct PendingList {
    std::vector<Pending> pending;
    Fields fields() { return {{"pending", pending, "Empty if nothing is missing."}}; }
};
inline constexpr Operation<ListPending, PendingList> kListPending{
    {"listPending", "GET", "/v1/pending", Permission::kMonitor,
     "Lists what is missing until every region serves the keyspaces as they are set."}};

}  // namespace distkv::admin
