// The waterfall of a request, and the operation that lists those kept. See docs/guide/explain.md.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

// Why a node keeps a request.
enum class Kept : std::uint8_t { kAsked, kSlow, kSampled };
inline constexpr std::string_view kKeptNames[] = {"asked", "slow", "sampled"};
inline Choices choices_of(Kept /*tag*/) {
    return kKeptNames;
}

struct WaterfallStep {
    std::string layer;
    std::string decision;
    std::string reason = {};
    NodeId node = {};
    std::string region = {};
    std::uint64_t depth = 0;
    std::uint64_t start_us = 0;
    std::uint64_t took_us = 0;
    std::uint64_t own_us = 0;
    std::uint64_t light_us = 0;
    std::optional<std::string> stamp = {};
    Fields fields() {
        return {{"layer", layer},
                {"node", node},
                {"region", region},
                {"depth", depth, "A step lies within the last one before it of a lesser depth."},
                {"decision", decision},
                {"reason", reason},
                {"start_us", start_us, "Since the request began."},
                {"took_us", took_us},
                {"own_us", own_us, "Without the steps within it."},
                {"light_us", light_us, "The part of own_us that light needs in fibre."},
                {"stamp", stamp}};
    }
};

struct Waterfall {
    std::string id;
    std::string command;
    std::string keyspace;
    std::string region;
    NodeId node = {};
    std::string began = {};
    Kept kept = Kept::kAsked;
    std::optional<std::string> error = {};
    std::uint64_t total_us = 0;
    std::uint64_t light_us = 0;
    std::vector<WaterfallStep> steps = {};
    Fields fields() {
        return {{"id", id},
                {"command", command},
                {"keyspace", keyspace},
                {"region", region},
                {"node", node, "The node that the client has asked."},
                {"began", began},
                {"kept", kept},
                {"error", error},
                {"total_us", total_us},
                {"light_us", light_us},
                {"steps", steps}};
    }
};

struct ListRequests {
    static constexpr std::uint64_t kLimitMax = 200;

    std::optional<Kept> kept = {};
    std::optional<std::string> id = {};
    std::uint64_t limit = 50;
    Fields fields() {
        return {in_query({"kept", kept}, "slow"),
                in_query({"id", id, "The beginning of an id."}, "4bf92f35"),
                in_query({"limit", limit}, "50")};
    }
};
struct RequestList {
    std::vector<Waterfall> requests = {};
    std::vector<NodeId> unanswered = {};
    Fields fields() {
        return {{"requests", requests, "The newest first."},
                {"unanswered", unanswered, "The requests of these nodes' clients are missing."}};
    }
};
inline constexpr Operation<ListRequests, RequestList> kListRequests{
    {"listRequests", "GET", "/v1/requests", Permission::kMonitor,
     "Lists the latest slow, sampled and explained requests, without their keys and values."}};

// The operation that names the busiest partitions and keys. See docs/operate/hot.md.

struct ListHot {
    std::optional<std::string> keyspace = {};
    std::uint64_t limit = 10;
    Fields fields() {
        return {in_query({"keyspace", keyspace}, "default"), in_query({"limit", limit}, "10")};
    }
};

// A partition, or a key in it.
struct HotSpot {
    std::string keyspace;
    std::uint64_t first_slot = 0;
    std::uint64_t last_slot = 0;
    NodeId leader = {};
    std::optional<std::string> key = {};
    std::optional<std::string> key_base64 = {};
    std::uint64_t reads_per_s = 0;
    std::uint64_t writes_per_s = 0;
    std::vector<NodeId> via = {};
    Fields fields() {
        return {{"keyspace", keyspace},
                {"first_slot", first_slot},
                {"last_slot", last_slot},
                {"leader", leader, "The node that leads the home; 0 if none is known."},
                maybe({"key", key, "Its first 256 bytes."}),
                maybe({"key_base64", key_base64}),
                {"reads_per_s", reads_per_s},
                {"writes_per_s", writes_per_s},
                {"via", via, "The nodes whose clients use it."}};
    }
};

struct HotList {
    std::vector<HotSpot> partitions = {};
    std::vector<HotSpot> keys = {};
    std::vector<NodeId> unanswered = {};
    Fields fields() {
        return {{"partitions", partitions},
                {"keys", keys},
                {"unanswered", unanswered, "The requests of these nodes' clients are missing."}};
    }
};
inline constexpr Operation<ListHot, HotList> kListHot{
    {"listHot", "GET", "/v1/hot", Permission::kKeyspaceAdmin,
     "Lists the busiest partitions and keys of the last seconds, estimated from a sample."}};

}  // namespace distkv::admin
