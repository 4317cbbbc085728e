// The operation that names the busiest partitions and keys. See docs/operate/hot.md.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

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
