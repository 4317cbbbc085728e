// The operation that says what is still missing until the last changes are in force everywhere.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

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
