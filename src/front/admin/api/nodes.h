// The operations that say what each node uses, what it has served, and what has happened lately.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

// What only the node itself knows. A simulated node has no process, and says 0 for that.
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
    base::NodeId node = {};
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
    base::NodeId answered_by = {};
    std::vector<NodeFacts> nodes = {};
    Fields fields() { return {{"answered_by", answered_by}, {"nodes", nodes}}; }
};
inline constexpr Operation<NoFields, NodeList> kListNodes{
    {"listNodes", "GET", "/v1/cluster/nodes", Permission::kMonitor,
     "Shows each node's version, CPU, memory, disk, files, replicas, clock and certificate."}};

}  // namespace distkv::admin
