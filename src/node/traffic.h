// GET /v1/traffic: how much clients ask of each node of the cluster.
//
//     {"nodes":[{"node":1,"region":"us-east","reads":1204,"writes":17}]}
//
// The counts are since the node started, over all protocols; null if it did not answer in time. Any
// node can be asked, and asks the others over HTTP (with ?here=true it answers only for itself).
#pragma once

#include "http/route.h"
#include "node/assembly.h"

namespace distkv::node {

// `running` must outlive the route.
http::HttpRoute traffic_route(Running& running);

}  // namespace distkv::node
