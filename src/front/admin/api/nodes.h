// The operations that say what each node uses, what it has served, and what has happened lately.
#pragma once

#include "admin/api/cluster.h"
#include "admin/api/operation.h"
#include "service/audit_log.h"

namespace distkv::admin {

// The figures that only the node itself knows. A simulated node has no process, and reports 0 for
// its CPU, memory and files.
struct NodeVitals {
    std::uint64_t up_s = 0;
    std::uint64_t threads = 0;
    double cpu_cores = 0;
    std::uint64_t memory_bytes = 0;
    std::uint64_t memory_limit_bytes = 0;
    std::uint64_t disk_used_bytes = 0;
    std::uint64_t disk_free_bytes = 0;
    std::uint64_t open_files = 0;
    std::uint64_t open_files_max = 0;
    std::uint64_t connections = 0;
    std::uint64_t connections_max = 0;
    std::optional<std::int64_t> certificate_expires_in_s = {};
    bool insecure = false;
    bool peer_tls = false;
    bool client_tls = false;
    Fields fields() {
        return {{"up_s", up_s},
                {"threads", threads, "Its event loop threads."},
                {"cpu_cores", cpu_cores, "How many cores it has kept busy in the last seconds."},
                {"memory_bytes", memory_bytes, "Resident."},
                {"memory_limit_bytes", memory_limit_bytes},
                {"disk_used_bytes", disk_used_bytes},
                {"disk_free_bytes", disk_free_bytes},
                {"open_files", open_files},
                {"open_files_max", open_files_max},
                {"connections", connections, "Of clients, over RESP and HTTP."},
                {"connections_max", connections_max, "For each port."},
                {"certificate_expires_in_s", certificate_expires_in_s, "Null without TLS."},
                {"insecure", insecure, "The setting of that name."},
                {"peer_tls", peer_tls},
                {"client_tls", client_tls}};
    }
};

struct NodeFacts {
    NodeId node = {};
    std::string region = {};
    std::string state = {};
    bool up = false;
    std::string version = {};
    std::uint64_t replicas = 0;
    std::uint64_t leaders = 0;
    std::optional<std::int64_t> clock_offset_us = {};
    bool clock_is_off = false;
    std::optional<NodeVitals> vitals = {};
    Fields fields() {
        return {{"node", node},
                {"region", region},
                {"state", state, "joining, active or draining."},
                {"up", up, "The answering node hears it."},
                {"version", version},
                {"replicas", replicas},
                {"leaders", leaders},
                {"clock_offset_us", clock_offset_us,
                 "About how far it is ahead of the answering node. Null if that is not known."},
                {"clock_is_off", clock_is_off, "It is provably further off than is tolerated."},
                {"vitals", vitals, "Null if it did not answer, or runs release 1.0."}};
    }
};

struct NodeList {
    NodeId answered_by = {};
    std::vector<NodeFacts> nodes = {};
    std::uint64_t users_without_password = 0;
    Fields fields() {
        return {{"answered_by", answered_by},
                {"nodes", nodes},
                {"users_without_password", users_without_password,
                 "How many users are on and need none."}};
    }
};
inline constexpr Operation<NoFields, NodeList> kListNodes{
    {"listNodes", "GET", "/v1/cluster/nodes", Permission::kMonitor,
     "Shows each node's version, CPU, memory, disk, files, replicas, clock and certificate."}};

struct ListSamples {
    NodeId node = {};
    std::uint64_t after_s = 0;
    Fields fields() {
        return {{"node", node, "The id of a node."},
                in_query({"after_s", after_s, "Only those with a later at_s."}, "1800000000")};
    }
};

// What one node has served in a period of ten seconds, and its state at the end of that period.
struct NodeSample {
    std::uint64_t at_s = 0;
    double requests_per_s = 0;
    double errors_per_s = 0;
    std::optional<std::int64_t> p50_us = {};
    std::optional<std::int64_t> p99_us = {};
    std::optional<std::int64_t> lag_us = {};
    std::uint64_t disk_free_bytes = 0;
    double cpu_cores = 0;
    Fields fields() {
        return {{"at_s", at_s, "Since 1970, by the node's clock. A multiple of 10."},
                {"requests_per_s", requests_per_s, "The reads and writes of its clients."},
                {"errors_per_s", errors_per_s, "Errors of commands, and statuses from 500 on."},
                {"p50_us", p50_us, "Up to a quarter too high. Null without requests."},
                {"p99_us", p99_us},
                {"lag_us", lag_us, "Of the oldest copy that it leads. Null if none is known."},
                {"disk_free_bytes", disk_free_bytes},
                {"cpu_cores", cpu_cores}};
    }
};

struct SampleList {
    std::vector<NodeSample> samples = {};
    Fields fields() { return {{"samples", samples, "Oldest first."}}; }
};
inline constexpr Operation<ListSamples, SampleList> kListSamples{
    {"listSamples", "GET", "/v1/cluster/nodes/{node}/samples", Permission::kMonitor,
     "Returns a node's requests, errors, latency, lag, disk and CPU of the last hour."}};

struct ClientInfo {
    std::uint64_t id = 0;
    std::string address = {};
    std::string name = {};
    std::string user = {};
    std::string keyspace = {};
    std::int64_t age_s = 0;
    std::int64_t idle_s = 0;
    std::string command = {};
    Fields fields() {
        return {{"id", id},
                {"address", address},
                {"name", name},
                {"user", user},
                {"keyspace", keyspace},
                {"age_s", age_s},
                {"idle_s", idle_s},
                {"command", command, "The name of its latest one."}};
    }
};

struct ClientList {
    std::vector<ClientInfo> clients = {};
    Fields fields() { return {{"clients", clients, "The newest 200 at most, newest first."}}; }
};
inline constexpr Operation<NodeRequest, ClientList> kListClients{
    {"listClients", "GET", "/v1/cluster/nodes/{node}/clients", Permission::kClusterAdmin,
     "Lists the Redis clients of any node."}};

struct CloseClient {
    NodeId node = {};
    std::uint64_t id = 0;
    Fields fields() { return {{"node", node, "The id of a node."}, {"id", id, "The client's."}}; }
};
inline constexpr Operation<CloseClient, Changed> kCloseClient{
    {"closeClient", "DELETE", "/v1/cluster/nodes/{node}/clients/{id}", Permission::kClusterAdmin,
     "Closes the connection of a Redis client."}};

// The values are the same as those of directory::EventKind.
enum class EventKind : std::uint8_t { kFailover, kSplit, kNode, kHealth, kChange };
inline constexpr std::string_view kEventKindNames[] = {"failover", "split", "node", "health",
                                                       "change"};
inline Choices choices_of(EventKind /*tag*/) {
    return kEventKindNames;
}

struct ListEvents {
    std::optional<EventKind> kind = {};
    std::uint64_t limit = 50;
    Fields fields() {
        return {in_query({"kind", kind}, "failover"), in_query({"limit", limit}, "50")};
    }
};

struct EventInfo {
    std::string time = {};
    EventKind kind = EventKind::kChange;
    std::string user = {};
    std::string text = {};
    Fields fields() {
        return {{"time", time},
                {"kind", kind},
                {"user", user, "Empty if the cluster has acted by itself."},
                {"text", text}};
    }
};

struct EventList {
    std::vector<EventInfo> events = {};
    std::optional<std::string> warning = {};
    Fields fields() {
        return {{"events", events, "Newest first."},
                maybe({"warning", warning, "Why some may be missing."})};
    }
};
inline constexpr Operation<ListEvents, EventList> kListEvents{
    {"listEvents", "GET", "/v1/cluster/events", Permission::kMonitor,
     "Lists the latest failovers, splits, troubles of nodes, and changes with their users."}};

// The audit log of one node (service/audit_log.h).

struct AuditInfo {
    std::string time;
    std::string kind;
    std::string user;
    std::string from;
    std::string what;
    std::string object;
    std::uint64_t count = 1;
    Fields fields() {
        return {{"time", time, "When it last happened."},
                {"kind", kind, "login, refusal or act."},
                {"user", user, "Empty if it is not known."},
                {"from", from},
                {"what", what, "How it logged in, why it was refused, or what it asked for."},
                {"object", object},
                {"count", count, "Logins and refusals that repeat within a minute are counted."}};
    }
};
AuditInfo audit_info(const service::AuditEntry& entry);

struct AuditList {
    std::vector<AuditInfo> entries;
    Fields fields() { return {{"entries", entries, "Oldest first."}}; }
};
inline constexpr Operation<NoFields, AuditList> kListAudit{
    {"listAudit", "GET", "/v1/audit", Permission::kClusterAdmin,
     "Lists the latest logins, refusals and administrative acts at this node."}};

}  // namespace distkv::admin
