// POST /v1/commands/{keyspace} runs Redis commands. Each request gets a RESP session of its own,
// over a stream in memory, so its commands pass the same gate as those of any Redis client.
#pragma once

#include "http/route.h"
#include "resp/server.h"

namespace distkv::node {

// The service must outlive the route.
http::HttpRoute commands_route(resp::RespService& service);

}  // namespace distkv::node
