// Lets the members of a cluster find each other again after their addresses have changed. They use
// HTTP, because the setting `join` gives a node HTTP endpoints even when it knows no valid address
// of a peer. The request POST /v1/cluster/meet and its answer each list the addresses that the
// sender knows. The exchange does not need the directory, which may have no majority just then.
#pragma once

#include "admin/api/operation.h"
#include "control/directory_client.h"
#include "http/route.h"

namespace distkv::node {

// A control::Seat as JSON. `said` is a string: many JSON readers keep only 53 bits of a number.
struct SeatInfo {
    NodeId node;
    raft::ReplicaId replica;
    std::string endpoint;
    std::optional<std::string> said;  // Left out if it is unknown.
    admin::Fields fields() {
        return {{"node", node},
                admin::maybe({"replica", replica}),
                {"endpoint", endpoint},
                admin::maybe({"said", said})};
    }
};
std::vector<SeatInfo> seat_infos(const std::vector<control::Seat>& seats);
Result<std::vector<control::Seat>> seats_of(const std::vector<SeatInfo>& infos);

class SecretsKeeper;

struct Meeting {
    base::ClusterId cluster;
    std::vector<std::string> endpoints;  // The nodes to ask; may be empty.
};

// The caller must present the cluster's secret. The keeper holds it, and must outlive the route.
http::HttpRoute meet_route(Meeting meeting, const SecretsKeeper& keeper);

// Keeps asking the endpoints until this node has caught up with the directory.
Task<void> find_others(const SecretsKeeper& keeper, Meeting meeting);

}  // namespace distkv::node
