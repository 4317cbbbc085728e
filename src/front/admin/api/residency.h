// The operation that shows where the data of a keyspace is, and has gone. See docs/guide/places.md.
#pragma once

#include "admin/api/keyspaces.h"

namespace distkv::admin {

struct PinInfo {
    std::vector<std::string> allow;
    std::string since;
    std::optional<std::string> holds_since;
    Fields fields() {
        return {{"allow", allow, "Empty if the pin was lifted."},
                {"since", since},
                {"holds_since", holds_since, "When the last node confirmed it, if that is known."}};
    }
};

// The traffic of one keyspace between one node and one region.
struct LedgerLine {
    std::string keyspace;
    std::string way;
    std::string region;
    std::uint64_t calls = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t refused = 0;
    Fields fields() {
        return {{"keyspace", keyspace, "It may be a view or the list of orphans."},
                {"way", way},
                {"region", region, "Of the node that was called, or that was refused."},
                {"calls", calls},
                {"sent_bytes", sent_bytes},
                {"received_bytes", received_bytes},
                {"refused", refused}};
    }
};

struct NodeLedger {
    NodeId node;
    std::string region;
    bool inside = false;
    std::uint64_t replicas = 0;
    std::vector<LedgerLine> lines = {};
    std::optional<std::string> since = {};
    Fields fields() {
        return {{"node", node},     {"region", region},
                {"inside", inside}, {"replicas", replicas, "Those that it finds in its store."},
                {"lines", lines},   maybe({"since", since, "When it began to count."})};
    }
};

struct Residency {
    std::string name;
    std::string state;
    std::vector<NodeId> waits_for = {};
    std::vector<PinInfo> pins = {};
    std::vector<std::string> same_pin = {};
    std::vector<std::string> children = {};
    std::vector<NodeLedger> nodes = {};
    std::vector<NodeId> unanswered = {};
    Fields fields() {
        return {{"name", name},
                {"state", state, "pinned, pinning or not pinned."},
                {"waits_for", waits_for, "The nodes that have not confirmed the pin yet."},
                {"pins", pins, "The latest ones, oldest first."},
                {"same_pin", same_pin, "Its views, and its list of orphans."},
                {"children", children, "Each has a pin of its own, or none."},
                {"nodes", nodes},
                {"unanswered", unanswered}};
    }
};
inline constexpr Operation<KeyspaceRequest, Residency> kGetResidency{
    {"getResidency", "GET", "/v1/keyspaces/{name}/residency", Permission::kMonitor,
     "Shows the pin of a keyspace, its replicas, and what each node has sent and refused."}};

}  // namespace distkv::admin
